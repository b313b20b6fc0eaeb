package browser_test

import (
	"bufio"
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/server"
)

const (
	clientSecret = "s3cret-of-the-client"
	returnPath   = "/v1/session/oidc/return"
)

// startProvider starts npm's oidc-provider, and returns its issuer.
func startProvider(t *testing.T, redirect string) (issuer string, stop func()) {
	t.Helper()
	dir := t.TempDir()
	need.NPM(t, dir, "oidc-provider@9.18.0")
	script, err := os.ReadFile("testdata/provider.mjs")
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "provider.mjs"), script, 0o600))
	node := exec.Command("node", filepath.Join(dir, "provider.mjs"))
	node.Env = append(os.Environ(), "REDIRECT="+redirect, "CLIENT_SECRET="+clientSecret)
	in, err := node.StdinPipe()
	must(t, err)
	out, err := node.StdoutPipe()
	must(t, err)
	must(t, node.Start())
	stop = func() { in.Close(); _ = node.Wait() } // the second call fails
	t.Cleanup(stop)
	issuer, err = bufio.NewReader(out).ReadString('\n')
	must(t, err)
	return strings.TrimSpace(issuer), stop
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// setAddress stores the cluster's address. 'todod setup' would open ports to the network, so this runs the node in the test.
func setAddress(t *testing.T, node *localnode.Node, address string) {
	t.Helper()
	node.Kill()
	n, err := server.Open(server.Config{ID: node.ID, Data: node.Data, Raft: node.Raft, AdvertiseHTTP: node.HTTP})
	must(t, err)
	waitFor(t, "<nil>", func() string {
		return fmt.Sprint(n.SetClusterAddress(t.Context(), server.ClusterAddress{URL: address}))
	})
	must(t, n.Close())
	must(t, node.Start())
	must(t, node.Ready(t.Context()))
}

// providerHome is a cluster whose address sends the provider's answers to the second node, and all else to the first.
type providerHome struct {
	t            *testing.T
	nodes        []*localnode.Node
	address      string
	issuer       string
	stopProvider func()
	answer       atomic.Pointer[http.Request] // the last one of the provider
	printed      bytes.Buffer                 // by todod's commands
}

func newProviderHome(t *testing.T) *providerHome {
	h := &providerHome{t: t}
	proxy := httptest.NewUnstartedServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", h.nodes[0].HTTP
			if r.In.URL.Path == returnPath {
				r.Out.URL.Host = h.nodes[1].HTTP
				h.answer.Store(r.In.Clone(t.Context()))
			}
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	})
	t.Cleanup(func() { proxy.CloseClientConnections(); proxy.Close() })
	h.address = "http://" + proxy.Listener.Addr().String()
	h.issuer, h.stopProvider = startProvider(t, h.address+returnPath)
	h.nodes = start(t, 3, func(n *localnode.Node) { n.Args = append(n.Args, "--private-targets") })
	proxy.Start()
	setAddress(t, h.nodes[2], h.address)
	return h
}

// admin runs a command of todod on the admin socket, and returns its output if it succeeds as wanted.
func (h *providerHome) admin(succeeds bool, input string, args ...string) string {
	h.t.Helper()
	cmd := exec.Command(todod, append(args, "--socket", filepath.Join(h.nodes[0].Data, "n1", "admin.sock"))...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	h.printed.Write(out)
	if (err == nil) != succeeds {
		h.t.Fatalf("todod %q: %v\n%s", args, err, out)
	}
	return string(out)
}

// invitation makes an account and returns the path of its link.
func (h *providerHome) invitation(name string) string {
	h.t.Helper()
	_, code, _ := strings.Cut(h.admin(true, "", "user", "add", name), "#")
	return "/welcome#" + strings.TrimSpace(code)
}

// atProvider fills in the provider's forms, until it sends the browser back.
func (b *tab) atProvider(login string) {
	b.t.Helper()
	b.wait(`document.querySelector("[name=login]") && document.readyState === "complete"`)
	b.eval(fmt.Sprintf(`Object.assign(document.forms[0].login, {value: %q}).form.password.value = "any"`, login))
	b.wait(`location.hostname !== "localhost" || (window.sent ||= document.readyState === "complete" && !document.forms[0].submit(), false)`)
}

// linkAtProvider signs in at the provider, and confirms that the account is one's own.
func (b *tab) linkAtProvider(login string) {
	b.t.Helper()
	b.atProvider(login)
	b.waitText("h1", "Is "+login+" your account?")
	b.click("#send")
}

func (b *tab) waitSignedInAs(name string) {
	b.t.Helper()
	b.wait(`document.querySelector(".side")`)
	waitFor(b.t, name, func() string {
		return b.eval(`fetch("/v1/session").then((r) => r.json()).then(({person}) => person.display_name ?? person.name)`)
	})
}

// submitPassword types into a password field of the account screen.
func (b *tab) submitPassword(selector string) {
	b.t.Helper()
	b.click(selector)
	b.write(password)
	b.keys(kb.Enter)
}

func TestSignInThroughProvider(t *testing.T) {
	t.Parallel()
	h, axe := newProviderHome(t), axeCore(t)
	ann := openIn(t, browser, h.address, h.invitation("ann"))
	ann.wait(`document.activeElement.id === "password"`)
	ann.keys(password + kb.Enter)
	ann.waitSignedInAs("ann")
	if out := h.admin(false, clientSecret+"x", "oidc", h.issuer, "--client-id", "todod"); !strings.Contains(out, "refuses the client ID or the client secret") {
		t.Errorf("a wrong secret gives %s", out)
	}
	if out := h.admin(true, clientSecret+"\n", "oidc", h.issuer, "--client-id", "todod", "--label", "Home <ID>"); !strings.Contains(out, h.address+returnPath) {
		t.Errorf("the redirect URI is missing in %s", out)
	}
	tom := h.joinThroughProvider(axe)
	h.replayAnswer()

	// Tom has no password, so he cannot unlink. He sets one after another sign-in.
	tom.visit("/account")
	tom.waitText(".provider", "Set a password before you unlink")
	tom.checkPhone(axe, "no-password", ".account form")
	tom.submitPassword(`[autocomplete="new-password"]`)
	tom.atProvider("t-1")
	tom.waitText(".provider form button", "Unlink")
	call(t, h.nodes[2], "POST", "/v1/session", map[string]string{"name": "tom", "password": password})

	h.linkAndUnlink(ann, axe)
	h.stopProvider()
	ann.click("#provider")
	ann.waitText("#problem", "The sign-in service does not answer")
	ann.click("#name")
	ann.keys("ann" + kb.Tab + password + kb.Enter)
	ann.waitSignedInAs("ann")
	h.wantNoSecret(ann)
}

// joinThroughProvider lets Tom use his invitation. He opens it at a node's own address, and has it open in a second browser too.
func (h *providerHome) joinThroughProvider(axe string) *tab {
	link := h.invitation("tom")
	late := openIn(h.t, browser, h.address, link)
	late.click("#provider")
	tom := open(h.t, h.nodes[2], link).asPhone()
	tom.click("#provider")
	tom.waitText("#problem", "only at this address")
	tom.url = h.address
	tom.waitText("#provider", "Join with Home <ID>")
	tom.eval(`document.querySelector("#display-name").value = "Ann"`)
	tom.click("#provider")
	tom.waitText("#problem", "Somebody else has that name")
	tom.write("Tommy")
	tom.checkPhone(axe, "invitation", "main")
	tom.click("#provider")
	tom.linkAtProvider("t-1")
	tom.waitText("dialog.install", "Step 2 of 3")
	tom.tapOn(".install .btn.plain")
	tom.waitText(".welcome", "Welcome, Tommy")

	late.linkAtProvider("t-2")
	late.waitText("#intro", "This link was used already")
	late.visit("/list/home")
	late.click("#provider") // the provider remembers t-2
	late.waitText("#problem", "not linked")
	late.checkPhone(axe, "sign-in", "main")
	late.end()

	again := openIn(h.t, browser, h.address, "/upcoming")
	again.click("#provider")
	again.atProvider("t-1")
	again.waitSignedInAs("Tommy")
	again.wait(`location.pathname === "/upcoming"`)
	again.end()
	return tom
}

// replayAnswer sends the provider's last answer again, without its cookie and with it.
func (h *providerHome) replayAnswer() {
	answer := h.answer.Load()
	for cookie, want := range map[string]string{"": "expired", answer.Header.Get("Cookie"): "failed"} {
		req, err := http.NewRequest("GET", h.address+answer.RequestURI, nil)
		must(h.t, err)
		req.Header.Set("Cookie", cookie)
		res, err := http.DefaultTransport.RoundTrip(req)
		must(h.t, err)
		res.Body.Close()
		to, err := url.Parse(res.Header.Get("Location"))
		if err != nil || to.Query().Get("oidc") != want || len(res.Cookies()) > 1 {
			h.t.Errorf("a replay gives %v, want the outcome %s and no session", res.Header, want)
		}
	}
}

// linkAndUnlink links Ann's account and unlinks it. A backup from in between does not link it again. She ends on the sign-in page.
func (h *providerHome) linkAndUnlink(ann *tab, axe string) {
	ann.asPhone().visit("/account")
	ann.submitPassword(".provider [type=password]")
	ann.linkAtProvider("t-1")
	ann.waitText(".provider", "Somebody else has linked")
	ann.checkPhone(axe, "taken", ".provider")
	ann.send("POST", "/v1/lists/home/entries", `{"title":"Milk"}`)
	ann.url = h.issuer // the provider would ask to confirm a change of account
	ann.visit("/session/end")
	ann.click(`[value="yes"]`)
	ann.wait(`location.pathname.endsWith("/success")`)
	ann.url = h.address
	ann.visit("/account")
	ann.submitPassword(".provider [type=password]")
	ann.linkAtProvider("a-1")
	ann.waitText(".provider form button", "Unlink")
	file := filepath.Join(h.nodes[0].Data, "linked.backup")
	h.admin(true, "", "backup", file)
	ann.click(".provider form button")
	ann.waitText(".provider", "Link your account")
	h.admin(true, "", "restore", file, "--yes")
	ann.endSession()
	ann.visit("/signin")
	ann.click("#provider")
	ann.waitText("#problem", "not linked")
}

// deliveredAlert kills the third node, and returns the alert about it as a webhook of Ann's gets it.
func (h *providerHome) deliveredAlert(ann *tab) string {
	var got atomic.Pointer[string]
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if request, _ := httputil.DumpRequest(r, true); bytes.Contains(request, []byte(`"node_down"`)) {
			got.Store(new(string(request)))
		}
	}))
	defer hook.Close()
	ann.send("POST", "/v1/reminders/targets", fmt.Sprintf(`{"kind":"webhook","address":%q}`, hook.URL))
	id := ann.eval(`fetch("/v1/reminders").then((r) => r.json()).then(({targets}) => targets[0].id)`)
	ann.send("PUT", "/v1/reminders/targets/"+id+"/alerts", "")
	h.admin(true, "", "settings", "alert_after", "1s")
	h.nodes[2].Kill()
	waitFor(h.t, "true", func() string { return fmt.Sprint(got.Load() != nil) })
	return *got.Load()
}

// wantNoSecret searches for the client secret.
func (h *providerHome) wantNoSecret(ann *tab) {
	for _, command := range []string{"oidc", "audit", "settings", "members"} {
		h.admin(true, "", command, "--output", "json")
	}
	places := map[string]string{"the output of todod": h.printed.String()}
	for _, path := range []string{"/v1/cluster", "/v1/cluster/oidc", "/v1/session/oidc", "/v1/reminders", "/v1/export", "/metrics", "/signin"} {
		places[path] = ann.eval(fmt.Sprintf(`fetch(%q).then((r) => r.ok ? r.text() : Promise.reject(r.status))`, path))
	}
	files := []string{filepath.Join(h.nodes[0].Data, "linked.backup")}
	for _, node := range h.nodes {
		files = append(files, node.Log)
		process, _ := filepath.Glob(fmt.Sprintf("/proc/%d/cmdline", node.PID())) // only Linux has it
		files = append(files, process...)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		must(h.t, err)
		places[file] = string(text)
	}
	places["an alert"] = h.deliveredAlert(ann)
	for place, text := range places {
		if strings.Contains(text, clientSecret) {
			h.t.Errorf("%s has the client secret", place)
		}
	}
}
