package server

// Report is what a member says about itself in each pong, for the checks of the other members. The JSON names are short and never
// change. An older member sends no report, so the zero value of each field must mean "unknown or in order".
type Report struct {
	// NotReady says why the member has not been ready for a while, although the cluster has a leader.
	NotReady string `json:"unready,omitempty"`
}

// report returns this node's report. It must not block.
func (g *group) report() (r Report) {
	r.NotReady = g.readiness.lastingFailure()
	return r
}
