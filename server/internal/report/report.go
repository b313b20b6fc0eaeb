package server

import (
	"strings"

	"todod/server/datadir"
)

// Report is what a member says about itself in each pong, for the checks of the other members. The JSON names are short and never
// change. An older member sends no report, so the zero value of each field must mean "unknown or in order".
type Report struct {
	// NotReady says why the member has not been ready for a while, although the cluster has a leader.
	NotReady string `json:"unready,omitempty"`
	// Machine says whether the member's machine has the shared address.
	Machine MachineReport `json:"machine,omitzero"`
	// Successor is a recovered cluster that the member has met. OldNodes are the IDs of the nodes of a predecessor that call the
	// member, with spaces between them. A slice would keep programs from comparing two Members.
	Successor *datadir.Successor `json:"successor,omitempty"`
	OldNodes  string             `json:"old,omitempty"`
	// DNSCommand says that the member runs with --dns-command.
	DNSCommand bool `json:"dns,omitempty"`
}

// report returns this node's report. It must not block.
func (g *group) report() (r Report) {
	r.NotReady = g.readiness.lastingFailure()
	r.DNSCommand = g.node.cfg.HasDNSCommand
	r.Successor, r.OldNodes = g.succession.met.Load(), strings.Join(g.node.oldNodes.recent(), " ")
	if m := g.node.machine.Load(); m != nil {
		r.Machine = *m
	}
	return r
}
