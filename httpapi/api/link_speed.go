package api

import (
	"sync"
	"sync/atomic"
	"time"
)

// On a fast link, compressing an answer takes longer than sending it. Only the client can tell, because a node behind a
// proxy or a tunnel sees a fast link to everybody. So the client times long answers with and without gzip, and asks for the
// faster form. A fixed threshold would not do, because a slow processor makes compressed answers look like a slow link.

const (
	// longAnswer is the least size in bytes that shows a speed. A shorter body may arrive together with its header.
	longAnswer = 32 << 10
	// slowLink is the speed in bytes a second below which gzip always gains, because any processor compresses faster.
	slowLink = 8 << 20
	// retryEvery is the number of long answers after which the slower form is tried again, since the link may have changed.
	retryEvery = 64
)

// linkSpeed estimates whether long answers arrive sooner without gzip. It may be used concurrently.
type linkSpeed struct {
	wantsPlain atomic.Bool

	mu          sync.Mutex
	plain, gzip float64 // the last speed of each form, in bytes a second after decompression; 0 if unknown
	answers     int
}

func (s *linkSpeed) isFast() bool { return s.wantsPlain.Load() }

// record counts a body of size bytes after decompression, and the time from its header to its end.
func (s *linkSpeed) record(size int, took time.Duration, wasCompressed bool) {
	if size < longAnswer {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()

	speed := float64(size) / max(took, time.Microsecond).Seconds()
	if wasCompressed {
		s.gzip = speed
	} else {
		s.plain = speed
	}
	s.answers++

	plainIsFaster := s.plain > max(s.gzip, slowLink)
	retryIsDue := s.answers%retryEvery == 0
	switch {
	case plainIsFaster:
		s.wantsPlain.Store(!retryIsDue)
	case s.plain == 0 || retryIsDue:
		s.wantsPlain.Store(s.gzip > slowLink)
	default:
		s.wantsPlain.Store(false)
	}
}
