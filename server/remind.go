package server

import (
	"time"

	"todod/fsm"
	"todod/server/pipeline"
	"todod/server/reminders"
	"todod/server/reminders/deliver"
)

// remind fires and delivers reminders while this node leads.
func (l *leadership) remind() {
	n := l.g.node
	courier := deliver.New(n.cfg.PrivateTargets, n.cfg.Now, l.g.replica)
	courier.Address = n.URL
	if key := courier.NewPushKey(); key != nil {
		_, _ = l.propose(l.ctx, fsm.TypeSecret, key.Command().Payload) // the next leader tries again
	}
	reminders.Run(l.ctx, reminders.Leader{
		Replica: l.g.replica, Send: courier.Send, Log: n.log, Metrics: n.metrics.reminders,
		Now: func() (time.Time, error) { return n.cfg.Now(), l.g.clockError() },
		Propose: func(typ fsm.Type, list string, payload []byte, done func(fsm.Result, error)) {
			l.accept(&pipeline.Request{Cmd: fsm.Command{Type: typ, Version: 1, Payload: payload}, List: list, Done: done})
		},
	})
}
