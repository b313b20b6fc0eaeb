package alerts

import (
	"cmp"
	"slices"
	"time"

	"todod/fsm"
	"todod/server/raft/consensus"
)

// Problem is a reason why the cluster is not healthy.
type Problem struct {
	Kind string // the check that found it; also the kind of its alert
	Node string // the member that has it, "" for the whole cluster
	// Text is a short clause for the first line of 'todod status', such as "n3 is not ready". It names the member, and has no comma.
	Text   string
	Detail string // optional sentences for 'todod status' and the alert; the check's advice follows them

	Unfit       bool // the member cannot help a majority to accept writes, so it does not count for "can lose"
	StopsWrites bool // writes are refused
}

// Check finds one kind of problem. Every node runs all checks each second for the alerts, and for each request of the status.
type Check struct {
	Kind string // webhooks and programs receive this name
	// Find returns at most one problem for each member, and one for the cluster. It must not block. A member that is down has an
	// empty Report.
	Find func(members []consensus.Member) []Problem
	// NeedsLeader skips the check while this node knows no leader. Its open alerts then stay as they are.
	NeedsLeader bool
	Alert       Wording
}

// run returns the problems of this kind. judged is false if the check was skipped.
func (c Check) run(g *consensus.Group, members []consensus.Member) (found []Problem, judged bool) {
	if c.NeedsLeader && g.LeaderID() == "" {
		return nil, false
	}
	found = c.Find(members)
	for i := range found {
		found[i].Kind = c.Kind
	}
	return found, true
}

// Diagnosis is what a node knows about the cluster's health, beside the state of the members.
type Diagnosis struct {
	Problems []Problem // Detail includes the advice

	AlertTargets   int // how many targets get alerts
	FailingTargets int // how many of those did not receive their last message

	Heartbeat bool   // the address of an outside monitor is set
	LastBeat  int64  // the present leader's last good beat, in Unix ms; 0 if none is known
	BeatError string // why its last beat failed
}

// Diagnose runs the checks. It asks no other node, and may be called concurrently.
func (a *Alerter) Diagnose() *Diagnosis {
	g := a.group
	d := &Diagnosis{}
	members := g.Members()
	if self := g.Self(); !slices.ContainsFunc(members, func(m consensus.Member) bool { return m.ID == self.ID }) {
		members = append(members, self) // it has joined, and has not received that entry yet
	}
	for _, c := range a.cfg.Checks {
		found, _ := c.run(g, members)
		for _, p := range found {
			p.Detail = c.Alert.text(p.Node, p.Detail)
			d.Problems = append(d.Problems, p)
		}
	}
	_ = g.Replica().Read(func(v *fsm.View) { d.countTargets(v, g.Now()) }) // an error has already stopped the node
	return d
}

func (d *Diagnosis) countTargets(v *fsm.View, now time.Time) {
	for _, t := range v.AlertTargets(now) {
		d.AlertTargets++
		if t.Error != "" {
			d.FailingTargets++
		}
	}
}

// ReadinessCheck finds the members that answer pings and still cannot serve.
func ReadinessCheck() Check {
	return Check{Kind: "node_not_ready", NeedsLeader: true,
		Alert: Wording{
			End:    10 * time.Second,
			Title:  "node NODE is not ready",
			Advice: "If this lasts, check its disk and its network, also with large packets.",
			Over:   "node NODE is ready again",
		},
		Find: func(members []consensus.Member) (found []Problem) {
			for _, m := range members {
				if why := m.Report.NotReady; why != "" {
					found = append(found, Problem{
						Node:   m.ID,
						Text:   m.ID + " " + cmp.Or(m.Report.Progress, "not ready"),
						Detail: why,
						Unfit:  true,
					})
				}
			}
			return found
		},
	}
}
