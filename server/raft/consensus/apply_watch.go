package consensus

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"todod/server/nodeerr"
)

// applyStall is how long one call of Apply may take before the node is not ready. By then requests have timed out.
const applyStall = 5 * time.Second

// applyWatch times the state machine and notices when it makes no progress. Raft does not: the node still votes and appends.
type applyWatch struct {
	raft.BatchingFSM
	took  prometheus.Observer
	began atomic.Pointer[time.Time] // of the running call, nil if there is none
}

func (w *applyWatch) ApplyBatch(logs []*raft.Log) []any {
	began := time.Now()
	w.began.Store(&began)
	defer w.began.Store(nil)
	defer func() { w.took.Observe(time.Since(began).Seconds()) }()
	return w.BatchingFSM.ApplyBatch(logs)
}

// stuck returns how long the running call has taken, or 0 if that is less than applyStall.
func (w *applyWatch) stuck() time.Duration {
	if began := w.began.Load(); began != nil && time.Since(*began) >= applyStall {
		return time.Since(*began).Round(time.Second)
	}
	return 0
}

// check returns an error while the state machine is stuck.
func (w *applyWatch) check() error {
	if d := w.stuck(); d > 0 {
		return nodeerr.Refuse(nodeerr.Behind, "this node has been applying the same log entries for %v: ask another node", d)
	}
	return nil
}
