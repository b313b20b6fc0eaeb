package httpapi

import (
	"sync"

	"todod/fsm"
	"todod/server"
)

// slots limits how many requests of a kind run at once. People share them by fsm.FairShare.
type slots struct {
	limit uint64

	mu    sync.Mutex
	total uint64
	held  map[string]uint64 // by the ID of a person, "" without accounts
}

func newSlots(limit uint64) *slots { return &slots{limit: limit, held: map[string]uint64{}} }

// enter takes a slot for a person. If that succeeds, the caller must call leave once.
func (s *slots) enter(person string) (leave func(), ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !fsm.FairShare(s.held[person], s.total, s.limit, len(s.held)) {
		return nil, false
	}
	s.total++
	s.held[person]++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.total--
		if s.held[person]--; s.held[person] == 0 {
			delete(s.held, person)
		}
	}, true
}

// beginTransfer takes a slot for an import or export. It asks who the caller is, so strangers get none.
func (req *request) beginTransfer() (end func(), err error) {
	r, err := req.open(req.r.Context(), server.ReadOptions{Level: server.Stale})
	if err != nil {
		return nil, err
	}
	who, _ := r.Who()
	r.Close()
	end, ok := req.s.transfers.enter(who.ID)
	if !ok {
		return nil, errTransfers
	}
	return end, nil
}
