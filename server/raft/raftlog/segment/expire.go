package segment

import (
	"cmp"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// maxAge limits how long a segment is written to, and how long it is kept after that. So an entry leaves the disk within a day,
// with everything in it that was deleted since. Ages come from the leader's time in the entries, so restarts do not affect them.
const maxAge = 11 * time.Hour

// timeOf returns the leader's time in an entry, Unix ms, or 0 if it has none.
func timeOf(e *raft.Log) int64 {
	if e.Type != raft.LogCommand {
		return 0
	}
	return machine.LogEntryTime(e.Data)
}

// exceedsMaxAge reports whether two times are known and more than maxAge apart. The time of a cluster can go back.
func exceedsMaxAge(a, b int64) bool { return a != 0 && b != 0 && max(a-b, b-a) > maxAge.Milliseconds() }

// noteTime records the time of an entry that was added to the segment.
func (s *segment) noteTime(e *raft.Log) {
	if t := timeOf(e); t != 0 {
		s.oldest, s.newest = cmp.Or(s.oldest, t), t
	}
}

// Expired returns the first index after the segments that have expired, or 0 if none has. A segment expires when the log has an
// entry that is more than maxAge newer than the segment's last one. Deleting the entries before that index removes their files.
func (l *Log) Expired() uint64 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	now := l.segments[len(l.segments)-1].newest
	for i := len(l.segments) - 1; i > 0; i-- {
		if exceedsMaxAge(l.segments[i-1].newest, now) {
			return l.segments[i].first
		}
	}
	return 0
}
