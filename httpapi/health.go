package httpapi

import (
	"net/http"
	"net/netip"

	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
)

var healthRoutes = []route{
	{http.MethodGet, "/livez", live, nil, about{id: "live", who: anyone, does: "Check that the process responds", gives: text("OK")}},
	{http.MethodGet, "/readyz", ready, []string{"for"}, about{
		id:    "ready",
		who:   anyone,
		does:  "Check that the node can serve requests",
		how:   forwarded,
		gives: text("OK"),
	}},
	{http.MethodGet, "/ca.pem", getAuthority, nil, about{
		id:   "getAuthority",
		who:  anyone,
		does: "Read the certificate of the cluster's own authority",
		more: "Devices that trust it trust this cluster at its private names and addresses. " +
			"Its name constraints forbid all others, but some clients ignore them.",
		gives: formats{"application/x-x509-ca-cert": ""},
		fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodGet, "/metrics", serveMetrics, nil, about{
		id:    "metrics",
		who:   admin,
		does:  "Read the metrics for Prometheus",
		gives: text(""),
	}},
}

// live serves the liveness probe.
func live(req *request) error { return req.send(http.StatusOK, textPlain, plainOK) }

// ready serves the readiness probe.
func ready(req *request) error {
	if err := req.readiness(); err != nil {
		f := *problem.From(err)
		if api.Statuses[f.Code] != http.StatusServiceUnavailable {
			f.Code = api.CodeNoLeader // probes expect only 200 or 503
		}
		return &f
	}
	return req.send(http.StatusOK, textPlain, plainOK)
}

// getAuthority sends the certificate. Browsers and phones offer to install it because of its type.
func getAuthority(req *request) error {
	certificate, _ := req.s.cfg.Authority()
	if certificate == "" {
		return problem.New(api.CodeNotFound, "the cluster has no certificate authority of its own")
	}
	return req.send(http.StatusOK, []string{"application/x-x509-ca-cert"}, []byte(certificate))
}

// serveMetrics serves the Prometheus metrics.
func serveMetrics(req *request) error {
	req.s.metrics.handler.ServeHTTP(&req.w, req.r)
	return nil
}

// readiness returns why the node is not ready, or nil. The parameter "for" of /readyz says who asks: "proxy", or
// keepalived with "priority" or with the IP address that the machines share.
// "priority" asks whether this machine should be preferred for the shared address. The others ask whether the node should
// get requests.
func (req *request) readiness() error {
	checker := req.query.text("for")
	if checker == "" || req.s.cfg.ShouldServe == nil {
		return req.s.node.Ready()
	}

	local := isLoopback(req.r) && !isProxied(req.r.Header)
	if checker == "priority" && local && req.s.cfg.ShouldBePreferred != nil {
		return req.s.cfg.ShouldBePreferred()
	}
	if _, err := netip.ParseAddr(checker); err != nil || !local {
		checker = "" // answer as for a proxy: only keepalived on this machine may name the shared address
	}
	return req.s.cfg.ShouldServe(req.r.Context(), checker)
}
