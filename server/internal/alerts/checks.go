package server

import (
	"time"

	"todod/fsm"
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

// check finds one kind of problem. Every node runs all checks each second for the alerts, and for each request of the status.
type check struct {
	kind string // webhooks and programs receive this name
	// find returns at most one problem for each member, and one for the cluster. It must not block. A member that is down has an
	// empty Report.
	find func(g *group, members []Member) []Problem
	// needsLeader skips the check while this node knows no leader. Its open alerts then stay as they are.
	needsLeader bool
	alert       alertKind
}

// checks lists the checks. Describe each kind in deploy/docs/alerts.md.
func checks() []check {
	return []check{
		readinessCheck(),
		clockCheck(),
		clusterTimeCheck(),
		renewerCheck(),
		replacedCheck(), oldClusterCheck(),
		addressCheckFor(AddressDown), addressCheckFor(AddressConflict), addressCheckFor(AddressOutside),
	}
}

// run returns the problems of this kind. judged is false if the check was skipped.
func (c check) run(g *group, members []Member) (found []Problem, judged bool) {
	if c.needsLeader && g.leaderID() == "" {
		return nil, false
	}
	found = c.find(g, members)
	for i := range found {
		found[i].Kind = c.kind
	}
	return found, true
}

// Diagnosis is what a node knows about the cluster's health, beside the state of the members.
type Diagnosis struct {
	Problems []Problem // Detail includes the advice

	AlertTargets   int // how many targets get alerts
	FailingTargets int // how many of those did not receive their last message
}

// Diagnose runs the checks. It asks no other node. It returns nil if the node belongs to no cluster.
func (n *Node) Diagnose() *Diagnosis {
	g := n.group()
	if g == nil {
		return nil
	}
	d, members := &Diagnosis{}, g.members()
	for _, c := range checks() {
		found, _ := c.run(g, members)
		for _, p := range found {
			p.Detail = c.alert.text(p.Node, p.Detail)
			d.Problems = append(d.Problems, p)
		}
	}
	_ = g.replica.Read(func(v *fsm.View) { d.countTargets(v, n.Now()) }) // an error has already stopped the node
	return d
}

func (d *Diagnosis) countTargets(v *fsm.View, now time.Time) {
	if v.Version() < alertVersion {
		return
	}
	for _, t := range v.AlertTargets(now) {
		if d.AlertTargets++; t.Error != "" {
			d.FailingTargets++
		}
	}
}
