package logtable

import (
	"fmt"

	"todod/httpapi/api"
)

// Entries names a range of log entries: "entry 4" or "entries 4 to 6".
func Entries(first, last uint64) string {
	if first == last {
		return fmt.Sprintf("entry %d", first)
	}
	return fmt.Sprintf("entries %d to %d", first, last)
}

// SnapshotSentences says what a snapshot on request has done, and which members will need it.
func SnapshotSentences(s api.Snapshot) []string {
	deleted := "no entry"
	if s.Deleted > 0 {
		deleted = Entries(s.FirstIndex-s.Deleted, s.FirstIndex-1)
	}
	sentences := []string{fmt.Sprintf("%s took a snapshot up to entry %d, and deleted %s from its log.", s.ID, s.Index, deleted)}
	if len(s.Behind) == 0 {
		return append(sentences, "No member needs the snapshot.")
	}

	for _, m := range s.Behind {
		reason := fmt.Sprintf("its log ends at entry %d", m.LastIndex)
		if !m.Answers {
			reason = fmt.Sprintf("it does not answer, and its log last ended at entry %d", m.LastIndex)
		}
		if !m.Answers && m.LastIndex == 0 {
			reason = "it has not answered since " + s.ID + " started"
		}
		verb := "will"
		if !m.Answers {
			verb = "will probably" // it may have received entries after its last report
		}
		sentences = append(sentences, fmt.Sprintf("%s %s need the snapshot to catch up from %s: %s.", m.ID, verb, s.ID, reason))
	}
	return sentences
}
