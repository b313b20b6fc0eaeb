package api

import (
	"sync/atomic"
	"time"
)

// On a fast link, compressing an answer takes longer than sending it. Only the client can tell, because a node behind a
// proxy or a tunnel sees a fast link to everybody. So the client asks for gzip unless long answers have arrived fast.

const (
	// fastLink is the speed in bytes a second at which gzip costs about as much time as it saves.
	fastLink = 32 << 20
	// longAnswer is the least size in bytes that shows a speed. A shorter body may arrive together with its header.
	longAnswer = 32 << 10
	// maxLead bounds linkSpeed.lead in both directions, so that a change of the link shows soon.
	maxLead = 100 * time.Millisecond
)

// linkSpeed estimates whether the link to the nodes is faster than fastLink. It may be used concurrently.
type linkSpeed struct {
	lead atomic.Int64 // how much earlier the bodies have arrived than at fastLink
}

func (s *linkSpeed) isFast() bool { return s.lead.Load() > 0 }

// record counts a body of size bytes after decompression, and the time from its header to its end.
func (s *linkSpeed) record(size int, took time.Duration, wasCompressed bool) {
	if size < longAnswer {
		return
	}
	gain := time.Duration(size)*time.Second/fastLink - took
	if wasCompressed { // it overstates the speed, so one slow plain answer must outweigh many
		gain /= 16
	}
	lead := time.Duration(s.lead.Load()) + gain // a lost update does no harm
	s.lead.Store(int64(min(max(lead, -maxLead), maxLead)))
}
