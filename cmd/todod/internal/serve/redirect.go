package serve

import (
	"log/slog"
	"net/http"
	"strings"
	"time"

	"golang.org/x/net/netutil"
)

const (
	// maxRedirects limits the open connections of --redirect, so that they cannot use up the node's file descriptors.
	maxRedirects    = 64
	redirectTimeout = 5 * time.Second
)

// serveRedirect sends the browsers that arrive at addr to the cluster's address. A taken port does not stop the node.
func serveRedirect(addr string, clusterURL func() string, log *slog.Logger) {
	if addr == "" || addr == "off" {
		return
	}
	l, err := listen("--redirect", addr)
	if err != nil {
		log.Warn("plain HTTP is not redirected", "err", err)
		return
	}
	s := &http.Server{ReadTimeout: redirectTimeout, WriteTimeout: redirectTimeout, MaxHeaderBytes: 16 << 10,
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
			if !isRead || r.Header["Authorization"] != nil {
				// After a redirect, a program would keep sending secrets in the clear.
				http.Error(w, "use "+clusterURL(), http.StatusBadRequest)
				return
			}
			http.Redirect(w, r, clusterURL()+"/"+strings.TrimPrefix(r.URL.RequestURI(), "/"), http.StatusFound)
		})}
	s.SetKeepAlivesEnabled(false)
	go func() { log.Debug("stopped redirecting", "err", s.Serve(netutil.LimitListener(l, maxRedirects))) }()
}
