package httpapi

import (
	"context"
	"hash/crc32"
	"runtime"
	"sync"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/problem"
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

// enter takes a slot for a person, unless they have their fair share already. After a success, call leave once.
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
		s.held[person]--
		if s.held[person] == 0 {
			delete(s.held, person)
		}
	}, true
}

// beginTransfer takes a slot for an import, an export or an upload. It asks who the caller is, so strangers get none.
func (req *request) beginTransfer() (end func(), err error) {
	view, err := req.openView(req.r.Context(), server.ReadOptions{Level: server.Stale})
	if err != nil {
		return nil, err
	}
	person, _ := view.Who()
	view.Close()
	end, ok := req.s.transfers.enter(person.ID)
	if !ok {
		return nil, errTooManyTransfers
	}
	return end, nil
}

// scanSlot limits how many requests scan many rows at once, so that the node can still do everything else. A person's
// scans wait for each other in a lane. Scans of different lanes take turns at the slots.
type scanSlot struct {
	ctx         context.Context // of the request, with its deadline
	slots, lane chan struct{}
	inLane      bool
	taken       bool
	turns       int // begun so far
	rows        int // scanned since the last turn began
}

// scanLanes is the number of lanes. People who share one also wait for each other.
const scanLanes = 256

func (s *Server) makeScanSlots() {
	s.scanTokens = make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))
	for i := range s.lanes {
		s.lanes[i] = make(chan struct{}, cap(s.scanTokens))
	}
}

// scanSlot returns the slot for a scan of a view. The caller must leave it.
func (s *Server) scanSlot(ctx context.Context, v *fsm.View) *scanSlot {
	who, _ := v.Who()
	return &scanSlot{ctx: ctx, slots: s.scanTokens, lane: s.lanes[crc32.ChecksumIEEE([]byte(who.Name))%scanLanes]}
}

// scanCost returns the cost of scanning an entry, in plain rows.
func scanCost(e *todo.Entry) int { return max(1, e.Size()/rowBytes) }

// spend counts scanned rows, and begins a new turn after every slotRows.
func (s *scanSlot) spend(rows int) error {
	s.rows += rows
	if s.rows < slotRows {
		return nil
	}
	s.rows = 0
	return s.nextTurn()
}

// nextTurn waits for the next turn. It fails when the request has run out of time or the client has left.
func (s *scanSlot) nextTurn() error {
	if s.taken {
		<-s.slots // goes to the scan that has waited longest
	}
	s.inLane = s.inLane || s.enter(s.lane)
	s.taken = s.inLane && s.enter(s.slots)
	if s.ctx.Err() != nil {
		return problem.ErrTooMuch
	}
	s.turns++
	return nil
}

func (s *scanSlot) enter(tokens chan struct{}) bool {
	select {
	case tokens <- struct{}{}:
		return true
	case <-s.ctx.Done():
		return false
	}
}

func (s *scanSlot) leave() {
	if s.taken {
		<-s.slots
	}
	if s.inLane {
		<-s.lane
	}
}
