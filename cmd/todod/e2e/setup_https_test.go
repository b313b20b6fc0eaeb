package e2e_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
)

// nonLoopbackAddr returns a non-loopback address of this machine with a free port.
func nonLoopbackAddr(t *testing.T) string {
	t.Helper()
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(freeAddr(t)) // the kernel could give an ephemeral port away again
	for _, a := range addrs {
		if ip, ok := a.(*net.IPNet); ok && ip.IP.IsGlobalUnicast() {
			l, err := net.Listen("tcp", net.JoinHostPort(ip.IP.String(), port))
			if err == nil {
				l.Close()
				return l.Addr().String()
			}
		}
	}
	need.Skip(t, need.Other("an address besides loopback", "connect this machine to a network"))
	return ""
}

// fetch returns the status and the body of an answer. It trusts every certificate.
func fetch(url string, header ...string) (int, string, error) {
	client := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	req, err := http.NewRequest("GET", url, nil)
	if err != nil {
		return 0, "", err
	}
	for _, line := range header {
		if name, value, ok := strings.Cut(line, ": "); ok {
			req.Header.Set(name, value)
		}
	}
	resp, err := client.Do(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(body), err
}

// Each address of a node accepts only the intended protocols and clients.
func TestE2EAddresses_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	public, open, behind := nonLoopbackAddr(t), nonLoopbackAddr(t), nonLoopbackAddr(t)
	n := newNode(t, "n1", "--https", public)
	n.start()
	m := newNode(t, "n2", "--https", open, "--insecure")
	m.start()
	host, _, _ := net.SplitHostPort(behind) // this test is the proxy, and calls from the same address
	p := newNode(t, "n3", "--https", behind, "--proxy", host)
	p.start()
	(&group{t: t}).waitReady(n, m, p)
	wantResponses(t, []responseCase{
		{"http://" + n.HTTP + "/v1/lists", "", 200, "lists"},
		{"https://" + n.HTTP + "/v1/lists", "", 200, "lists"},
		{"http://" + n.HTTP + "/v1/lists", "X-Forwarded-For: 192.0.2.1", 421, "--allow-host"},
		{"http://" + public + "/v1/lists", "", 400, "use https://" + public},
		{"http://" + public + "/livez", "", 400, "use https://" + public},
		{"https://" + public + "/livez", "", 200, "OK"},
		{"https://" + public + "/readyz", "", 200, "OK"},
		{"https://" + public + "/v1/lists", "", 403, "run 'todod setup'"},
		{"https://" + public + "/", "", 403, "run 'todod setup'"},
		{"http://" + open + "/v1/lists", "", 200, "lists"},
		{"https://" + open + "/v1/lists", "", 200, "lists"},
		{"http://" + behind + "/v1/lists", "X-Forwarded-For: 198.51.100.1", 403, "run 'todod setup'"},
	})
	waitFor(t, "the authority", func() error {
		if status, body, err := fetch("https://" + n.HTTP + "/ca.pem"); status != 200 || !strings.HasPrefix(body, "-----BEGIN CERTIFICATE-----") {
			return fmt.Errorf("%d %q, %w", status, body, err)
		}
		return nil
	})
	if c, err := n.cluster(); err != nil || c.Members[0].HTTP != "https://"+public {
		t.Errorf("it advertises %+v, %v", c.Members, err)
	}

	// Unknown host names get the default certificate. No certificate is ordered or stored for them.
	before, err := n.cluster()
	must(t, err)
	serials := map[string]bool{}
	for i := range 1000 {
		conn, err := tls.Dial("tcp", public, &tls.Config{InsecureSkipVerify: true, ServerName: fmt.Sprintf("n%d.example.org", i)})
		must(t, err)
		serials[conn.ConnectionState().PeerCertificates[0].SerialNumber.String()] = true
		conn.Close()
	}
	if after, err := n.cluster(); err != nil || len(serials) != 1 || after.Commit > before.Commit+1 { // allow for one hash mark
		t.Errorf("%d certificates, log entry %d, before %d, %v", len(serials), after.Commit, before.Commit, err)
	}

	// With accounts, every client must authenticate, even on loopback, and --insecure has no effect.
	for _, at := range []*node{n, m, p} {
		wantCommand(t, 0, "user", "add", "ann", "--socket", at.socket())
	}
	wantResponses(t, []responseCase{
		{"http://" + n.HTTP + "/v1/lists", "", 401, "sign in first"},
		{"https://" + n.HTTP + "/v1/lists", "", 401, "sign in first"},
		{"http://" + n.HTTP + "/v1/lists", "X-Forwarded-For: 198.51.100.1", 403, "--proxy 127.0.0.1"},
		{"http://" + public + "/v1/lists", "", 400, "use https://" + public},
		{"https://" + public + "/v1/lists", "", 401, "sign in first"},
		{"https://" + public + "/signin", "", 200, "<html"},
		{"https://" + public + "/v1/lists", "Via: 1.1 proxy", 403, "--proxy " + host},
		{"http://" + open + "/v1/lists", "", 400, "use https://" + open},
		{"https://" + open + "/v1/lists", "", 401, "sign in first"},
		{"http://" + behind + "/v1/lists", "X-Forwarded-For: 198.51.100.1", 401, "sign in first"},
	})
	m.terminate() // flushes the log, which a node writes asynchronously
	if log := m.LastLines(100); strings.Count(log, "ignoring --insecure") != 1 {
		t.Errorf("the log does not say once that --insecure is ignored:\n%s", log)
	}
}

// responseCase is a request with its expected response.
type responseCase struct {
	url    string
	header string
	status int
	says   string
}

func wantResponses(t *testing.T, all []responseCase) {
	t.Helper()
	for _, c := range all {
		status, body, err := fetch(c.url, c.header)
		if status != c.status || !strings.Contains(body, c.says) || err != nil {
			t.Errorf("%s %s: %d %q, %v, want %d %q", c.url, c.header, status, body, err, c.status, c.says)
		}
	}
}
