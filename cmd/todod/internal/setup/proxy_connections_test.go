package setup

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// proxyStarter runs a proxy with the printed configuration for two upstreams.
type proxyStarter func(first, second string) (addr string, stop func())

// startCaddy is startNginx for Caddy.
func (l *proxyLab) startCaddy(first, second string) (addr string, stop func()) {
	addr, err := localnode.FreeAddr()
	l.check(err)
	_, site, _ := strings.Cut(printedFor(addr, first, second), "Caddyfile:")
	site, _, _ = strings.Cut(site, "For nginx")
	site = strings.Replace(site, "{\n", "{\nbind 127.0.0.1\ntls fullchain.pem privkey.pem\n"+caddyCompression, 1)
	const options = "{\nadmin off\nauto_https off\nservers {\nprotocols h1 h2\n}\n}\n" // FreeAddr holds the UDP port of HTTP/3
	l.check(os.WriteFile(filepath.Join(l.dir, "Caddyfile"), []byte(options+site), 0o600))

	cmd := exec.Command("caddy", "run")
	cmd.Dir, cmd.Env = l.dir, []string{"HOME=" + l.dir}
	return addr, l.startProxy(addr, cmd)
}

func TestProxyConnections_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	l := newProxyLab(t, buildTodod(t))
	browser := l.client.Transport.(*http.Transport)
	browser.DisableKeepAlives, browser.ForceAttemptHTTP2 = false, true

	check := func(t *testing.T, start proxyStarter) {
		l.t = t
		l.checkRefusedUploads(start)
		l.checkNewConnections(start)
		l.checkConditionalWrites(start)
		l.checkEveryCall(start)
		l.checkOldTries(start)
	}
	t.Run("Debian's nginx", func(t *testing.T) {
		l.nginx = debianNginx(t)
		check(t, l.startNginx)
	})
	t.Run("current nginx", func(t *testing.T) {
		l.nginx = currentNginx(t)
		check(t, l.startNginx)
	})
	t.Run("Caddy", func(t *testing.T) {
		need.Programs(t, "caddy")
		check(t, l.startCaddy)
	})
}

// checkRefusedUploads checks that a node's refusal of a large body reaches the client, and takes no node out of service.
func (l *proxyLab) checkRefusedUploads(start proxyStarter) {
	addr, stop := start(l.node, l.second)
	defer stop()

	oldToken := map[string]string{"Authorization": "Bearer tdd_old", "Content-Type": "text/csv"}
	for want, r := range map[int]proxiedRequest{
		http.StatusUnauthorized: {"POST", "/v1/lists/home/import", strings.Repeat("Milk\n", 200_000), oldToken},
		http.StatusNotFound:     {"POST", "/v1/nowhere", strings.Repeat("Milk\n", 12_000), oldToken},
	} {
		for range 20 {
			if status, _ := l.send("https://"+addr, r); status != want {
				l.t.Errorf("POST %s: got %d, want %d", r.path, status, want)
			}
			if status, _ := l.send("https://"+addr, proxiedRequest{method: "GET", path: "/v1/lists"}); status != http.StatusOK {
				l.t.Errorf("a read after POST %s: got %d", r.path, status)
			}
		}
	}
}

// checkNewConnections checks that no request uses an earlier connection. Only a new one notices quickly that a machine has
// lost power.
func (l *proxyLab) checkNewConnections(start proxyStarter) {
	type usedKey struct{}
	var reused atomic.Int32
	upstream := func() *httptest.Server {
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.Context().Value(usedKey{}).(*atomic.Bool).Swap(true) {
				reused.Add(1)
			}
		}))
		s.Config.ConnContext = func(ctx context.Context, _ net.Conn) context.Context {
			return context.WithValue(ctx, usedKey{}, new(atomic.Bool))
		}
		s.Start()
		l.t.Cleanup(s.Close)
		return s
	}
	addr, stop := start(upstream().Listener.Addr().String(), upstream().Listener.Addr().String())
	defer stop()

	for method := range strings.FieldsSeq("GET GET GET POST POST POST PUT PUT PUT") {
		if status, _ := l.send("https://"+addr, proxiedRequest{method: method, path: "/v1/lists"}); status != http.StatusOK {
			l.t.Errorf("%s: got %d", method, status)
		}
	}
	if n := reused.Load(); n > 0 {
		l.t.Errorf("%d requests used an earlier connection", n)
	}
}
