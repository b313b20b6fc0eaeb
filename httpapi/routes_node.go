package httpapi

import (
	"net/http"

	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
)

// pageRoutes are the addresses of the web page. All send the same document, with the rows that belong to the address.
var pageRoutes = []route{
	{http.MethodGet, "/", getHome, nil, about{
		id: "getHome", who: anyone, does: "The web page: what is due today", more: "Clients that do not ask for text/html get a short text.", gives: formats{"text/html": "", "text/plain": homeText},
	}},
	{http.MethodGet, "/upcoming", getPage, nil, about{id: "getUpcomingPage", who: anyone, does: "The web page: what is due later", gives: webPage}},
	{http.MethodGet, "/mine", getPage, nil, about{id: "getMinePage", who: anyone, does: "The web page: what is assigned to you", gives: webPage}},
	{http.MethodGet, "/lists", getPage, nil, about{id: "getListsPage", who: anyone, does: "The web page: all lists", gives: webPage}},
	{http.MethodGet, "/list/{list}", getPage, nil, about{id: "getListPage", who: anyone, does: "The web page: a list", gives: webPage}},
	{http.MethodGet, "/list/{list}/{id}", getPage, nil, about{id: "getEntryPage", who: anyone, does: "The web page: a to-do beside its list", gives: webPage}},
	{http.MethodGet, "/search", getPage, nil, about{id: "getSearchPage", who: anyone, does: "The web page: search", gives: webPage}},
	{http.MethodGet, "/filter", getPage, nil, about{id: "getFilterPage", who: anyone, does: "The web page: filters", gives: webPage}},
	{http.MethodGet, "/trash", getPage, nil, about{id: "getTrashPage", who: anyone, does: "The web page: what was deleted", gives: webPage}},
	{http.MethodGet, "/group", getPage, nil, about{id: "getGroupPage", who: anyone, does: "The web page: the nodes", gives: webPage}},
	{http.MethodGet, "/account", getPage, nil, about{id: "getAccountPage", who: anyone, does: "The web page: your account", gives: webPage}},
	{http.MethodGet, "/settings/{screen}", getPage, nil, about{
		id: "getSettingsPage", who: anyone, does: "The web page: a screen for settings", gives: webPage,
		words: openapi.Words{"screen": {Description: "The name of the screen.", MinLength: 1, Examples: []any{"reminders"}}},
	}},
	{http.MethodGet, "/screens.js", getScreens, []string{"v"}, about{
		id: "getScreens", who: anyone, does: "The script with the rarely used screens of the web page", how: fixed, gives: formats{"text/javascript": ""},
		words: openapi.Words{"v": {Description: "The version of the script. A node with another version answers 404."}}, fails: []api.Code{api.CodeNotFound},
	}},
	qrRoute,
	{http.MethodGet, "/phone.svg", getPhoneCode, nil, about{id: "getPhoneCode", who: anyone, does: "The address at which phones find your to-dos, as a QR code", gives: formats{"image/svg+xml": ""}}},
	{http.MethodGet, "/shell", getShell, nil, about{id: "getShell", who: anyone, does: "The web page without data, for a start without a connection", gives: webPage}},
	{http.MethodGet, "/sw.js", pageFile("sw.js", "text/javascript"), nil, about{id: "getServiceWorker", who: anyone, does: "The service worker of the web page", how: fixed, gives: formats{"text/javascript": ""}}},
	{http.MethodGet, "/icon.svg", pageFile("icon.svg", "image/svg+xml"), nil, about{id: "getIcon", who: anyone, does: "The icon of the web page", how: fixed, gives: formats{"image/svg+xml": ""}}},
	{http.MethodGet, "/manifest.webmanifest", pageFile("manifest.webmanifest", "application/manifest+json"), nil, about{
		id: "getManifest", who: anyone, does: "What browsers need to install the web page", how: fixed, gives: formats{"application/manifest+json": ""},
	}},
}

var webPage = formats{"text/html": ""}

var nodeRoutes = []route{
	{http.MethodGet, "/livez", live, nil, about{id: "live", who: anyone, does: "Check that the process responds", gives: text("OK")}},
	{http.MethodGet, "/readyz", ready, []string{"for"}, about{id: "ready", who: anyone, does: "Check that the node can serve requests", how: forwarded, gives: text("OK")}},
	{http.MethodGet, "/ca.pem", getAuthority, nil, about{
		id: "getAuthority", who: anyone, does: "Read the certificate of the cluster's own authority", more: "Devices that trust it trust this cluster at its private names and addresses. Its name constraints forbid all others, but some clients ignore them.",
		gives: formats{"application/x-x509-ca-cert": ""}, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodGet, "/openapi.json", getDescription, nil, about{
		id: "getDescription", who: anyone, does: "Read this description", how: fixed, gives: formats{"application/json": ""},
	}},
	{http.MethodGet, "/docs", getDocs, nil, about{
		id: "getDocs", who: anyone, does: "Read this description as a web page", how: fixed, gives: formats{"text/html": ""},
	}},
	{http.MethodGet, "/metrics", serveMetrics, nil, about{id: "metrics", who: admin, does: "Read the metrics for Prometheus", gives: text("")}},
}

// plainOK is the plain-text body of a successful response.
var plainOK = []byte("OK")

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
