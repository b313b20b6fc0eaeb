package setup

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
)

const labPassword = "correct horse battery staple"

// proxyLab is a cluster with accounts, and two relays to its first node that stand in for the upstreams of nginx.
type proxyLab struct {
	t       *testing.T
	ctx     context.Context
	dir     string
	nginx   string // the program
	first   *localnode.Node
	node    string // address of the first node
	second  string // address of another node
	session string // of the admin ann
	client  *http.Client

	sound, lossy string // addresses of the relays; lossy closes the connection instead of passing the answer on
	mu           sync.Mutex
	answers      []int // the statuses that the node gave to the relays
}

type proxiedRequest struct {
	method, path, body string
	header             map[string]string
}

func (l *proxyLab) check(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// buildTodod returns the path of the program.
func buildTodod(t *testing.T) string {
	dir := t.TempDir()
	if err := localnode.Build(dir); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "todod")
}

func newProxyLab(t *testing.T, todod string) *proxyLab {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	l := &proxyLab{t: t, ctx: ctx, dir: t.TempDir()}

	nodes, err := localnode.StartCluster(ctx, todod, l.dir, 3, func(n *localnode.Node) {
		n.Args = append(n.Args, "--proxy", "127.0.0.1")
	})
	for _, n := range nodes {
		t.Cleanup(n.Kill)
	}
	l.check(err)
	l.check(localnode.Until(ctx, func() error { return hasKeys(ctx, nodes[0]) }))
	l.first, l.node, l.second = nodes[0], nodes[0].HTTP, nodes[1].HTTP

	link, err := nodes[0].Client().AddPerson(ctx, api.NewPerson{Name: "ann"})
	l.check(err)
	_, code, _ := strings.Cut(link.Link, "#")
	_, l.session, err = nodes[0].Client().Welcome(ctx, api.Welcome{Code: code, Password: labPassword})
	l.check(err)

	l.makeCertificate()
	l.sound = l.relay(false)
	l.lossy = l.relay(true)
	return l
}

// hasKeys fails until the cluster's version allows writes by key.
func hasKeys(ctx context.Context, n *localnode.Node) error {
	version, err := n.Client().ClusterVersion(ctx)
	if err == nil && version < 5 {
		return fmt.Errorf("the cluster has version %d", version)
	}
	return err
}

func (l *proxyLab) makeCertificate() {
	need.Programs(l.t, "openssl")
	cmd := exec.Command("openssl", strings.Fields("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "+
		"-keyout privkey.pem -out fullchain.pem -subj /CN=proxy -addext subjectAltName=IP:127.0.0.1")...)
	cmd.Dir = l.dir
	l.check(cmd.Run())

	pem, err := os.ReadFile(filepath.Join(l.dir, "fullchain.pem"))
	l.check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	l.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
}

func (l *proxyLab) relay(losesAnswers bool) string {
	server := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: l.node})
			r.Out.Host = r.In.Host
			r.Out.Header["X-Forwarded-For"] = r.In.Header["X-Forwarded-For"]
			r.Out.Header["X-Forwarded-Proto"] = r.In.Header["X-Forwarded-Proto"]
		},
		ModifyResponse: func(res *http.Response) error {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.answers = append(l.answers, res.StatusCode)
			if losesAnswers {
				panic(http.ErrAbortHandler)
			}
			return nil
		},
	})
	l.t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// printedFor returns what setup prints for a proxy at addr with two upstreams.
func printedFor(addr, first, second string) string {
	return proxyText(&api.Cluster{
		Address: &api.ClusterAddress{URL: "https://" + addr, Proxies: []string{"127.0.0.1"}},
		Members: []api.Member{{HTTP: first}, {HTTP: second}},
	})
}

// debianNginx returns an nginx from before 1.29.7, which changed the defaults for connections to upstreams.
func debianNginx(t *testing.T) string { return need.Program(t, "nginx") }

// currentNginx returns an nginx from after that change.
func currentNginx(t *testing.T) string {
	program := os.Getenv("CURRENT_NGINX")
	if program == "" {
		need.Skip(t, need.Other("nginx 1.30 or later", "install it from conda-forge, and set CURRENT_NGINX to its sbin/nginx"))
	}
	return program
}

// startNginx runs nginx with the printed configuration. Its first request goes to the first upstream.
func (l *proxyLab) startNginx(first, second string) (addr string, stop func()) {
	addr, err := localnode.FreeAddr()
	l.check(err)
	printed := printedFor(addr, first, second)
	text := strings.NewReplacer(
		"/etc/letsencrypt/live/127.0.0.1", l.dir,
		"listen "+portOf(addr), "listen "+addr,
		"listen [::]", "# listen [::]",
	).Replace(printed[strings.Index(printed, "  upstream todod"):])

	head := "daemon off; master_process off; pid nginx.pid; events {}\nhttp { access_log off;\n" + nginxCompression
	if os.Geteuid() == 0 { // the default group of conda-forge's build is missing on Debian
		head = "user root; " + head
	}
	for _, name := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		head += name + "_temp_path " + name + ";\n"
	}
	l.check(os.WriteFile(filepath.Join(l.dir, "nginx.conf"), []byte(head+text+"}\n"), 0o600))

	return addr, l.startProxy(addr, exec.Command(l.nginx, "-e", "stderr", "-c", "nginx.conf", "-p", l.dir))
}

// startProxy starts a program, and waits until it listens at addr.
func (l *proxyLab) startProxy(addr string, cmd *exec.Cmd) (stop func()) {
	var log strings.Builder
	cmd.Stderr = &log
	p, err := localnode.StartProcess(cmd, nil)
	l.check(err)
	l.check(localnode.Until(l.ctx, func() error {
		if !p.Running() {
			l.t.Fatalf("the proxy has exited: %s", &log)
		}
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			return err
		}
		return conn.Close()
	}))
	return p.Kill
}

func (l *proxyLab) send(base string, r proxiedRequest) (status int, body []byte) {
	req, err := http.NewRequestWithContext(l.ctx, r.method, base+r.path, strings.NewReader(r.body))
	l.check(err)
	req.Header.Set("Authorization", "Bearer "+l.session)
	req.Header.Set("Content-Type", "application/json")
	for name, value := range r.header {
		req.Header.Set(name, value)
	}

	res, err := l.client.Do(req)
	l.check(err)
	defer res.Body.Close()
	body, err = io.ReadAll(res.Body)
	l.check(err)
	return res.StatusCode, body
}

// create sends a POST to the node, and returns the id in its answer.
func (l *proxyLab) create(path, body string) string {
	status, answer := l.send("http://"+l.node, proxiedRequest{method: "POST", path: path, body: body})
	var made struct{ ID, Person string }
	if err := json.Unmarshal(answer, &made); err != nil || status >= 300 {
		l.t.Fatalf("POST %s: %d %s", path, status, answer)
	}
	return cmp.Or(made.ID, made.Person)
}

// through sends a request through a new nginx. It returns the client's status, and those that the node gave.
func (l *proxyLab) through(first string, r proxiedRequest) (status int, answers []int) {
	addr, stop := l.startNginx(first, l.sound)
	defer stop()
	status, _ = l.send("https://"+addr, r)

	l.mu.Lock()
	defer l.mu.Unlock()
	answers, l.answers = l.answers, nil
	return status, answers
}

// writes returns a write of each method to each kind of thing. They succeed in this order.
func (l *proxyLab) writes(list, member string) []proxiedRequest {
	key, dav := "/v1/lists/"+list+"/keys/a%2Fb", "/dav/me/"+list
	token := l.create("/v1/tokens", `{"name":"`+list+`"}`)
	person := l.create("/v1/people", `{"name":"guest-`+list+`"}`)
	xml := map[string]string{"Content-Type": "application/xml"}
	const vtodo = "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:test\r\nBEGIN:VTODO\r\nUID:u\r\nSUMMARY:Milk\r\n" +
		"END:VTODO\r\nEND:VCALENDAR\r\n"
	const rename = `<propertyupdate xmlns="DAV:"><set><prop><displayname>Other</displayname></prop></set></propertyupdate>`

	return []proxiedRequest{
		{"POST", "/v1/lists/" + list + "/entries", `{"title":"Milk"}`, nil},
		{"PUT", key, `{"title":"Lock"}` + strings.Repeat(" ", 900_000), map[string]string{"If-None-Match": "*"}},
		{"PUT", key, `{"title":"Small"}`, nil},
		{"PATCH", key, `{"done":true}`, nil},
		{"DELETE", key + "?purge=true", "", nil},
		{"PUT", "/v1/lists/" + list + "/shares/" + person, `{"may":"read"}`, nil},
		{"POST", "/v1/tokens", `{"name":"another"}`, nil},
		{"DELETE", "/v1/tokens/" + token, "", nil},
		{"PUT", "/v1/session/name", `{"display_name":"Ann ` + list + `"}`, nil},
		{"DELETE", "/v1/people/" + person, "", nil},
		{"DELETE", "/v1/cluster/members/" + member, "", nil},
		{"MKCALENDAR", dav + "-a/", "", xml},
		{"MKCOL", dav + "-b/", "", xml},
		{"PUT", dav + "/u.ics", vtodo, map[string]string{"Content-Type": "text/calendar", "If-None-Match": "*"}},
		{"MOVE", dav + "/u.ics", "", map[string]string{"Destination": dav + "-a/u.ics"}},
		{"DELETE", dav + "-a/u.ics", "", nil},
		{"PROPPATCH", dav + "-b/", strings.Replace(rename, "Other", "Other "+list, 1), xml},
	}
}

// nginx takes PUT and DELETE for safe to repeat (RFC 9110, section 9.2.2), but a second try can get another answer or another result.
func TestNginxSendsEachWriteOnce_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	todod := buildTodod(t)
	t.Run("Debian", func(t *testing.T) { sendsEachWriteOnce(t, todod, debianNginx(t)) })
	t.Run("current", func(t *testing.T) { sendsEachWriteOnce(t, todod, currentNginx(t)) })
}

func sendsEachWriteOnce(t *testing.T, todod, nginx string) {
	l := newProxyLab(t, todod)
	l.nginx = nginx
	dead, err := localnode.FreeAddr()
	l.check(err)

	for _, r := range l.writes("lost", "n3") {
		status, answers := l.through(l.lossy, r)
		if status != http.StatusBadGateway || len(answers) != 1 || answers[0] >= 300 {
			t.Errorf("%s %s with a lost answer: the client got %d, and the node answered %v", r.method, r.path, status, answers)
		}
	}

	for _, r := range l.writes("dead", "n2") {
		status, answers := l.through(dead, r)
		if status >= 300 || !slices.Equal(answers, []int{status}) {
			t.Errorf("%s %s after a dead node: the client got %d, and the node answered %v", r.method, r.path, status, answers)
		}
	}

	for _, r := range []proxiedRequest{
		{"GET", "/v1/lists/lost/entries", "", nil},
		{"PROPFIND", "/dav/me/lost/", "", map[string]string{"Depth": "0"}},
	} {
		status, answers := l.through(l.lossy, r)
		if status >= 300 || !slices.Equal(answers, []int{status, status}) {
			t.Errorf("%s %s with a lost answer: the client got %d, and the node answered %v", r.method, r.path, status, answers)
		}
	}
}
