//go:build house

package e2e_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"todod/deploy/need"
)

const (
	// maxDelay is how much longer than usual a client may take when a machine loses power.
	maxDelay = 3 * time.Second
	// testIP is the address of this process, which runs the browsers and the admin's reminder target.
	testIP = "10.77.0.100"
)

// household is three nodes with one address, and the clients that use it.
type household struct {
	t             *testing.T
	nodes         []*machine
	laptop        *machine
	url, trust    string
	at            string // the IP address of url
	token, titles string
	tab, idle     context.Context // one writes, the other only shows changes
	alerts        sync.Map        // the messages that the admin got
}

// Each machine loses power in turn, while it leads and holds the shared address. Every client starts one write at that moment, and
// the test repeats it only after a 502 from Caddy. 'make plug-test' runs this in a network namespace without a way out.
func TestPullThePlug(t *testing.T) {
	enterPlugTest(t)
	for _, kind := range []string{"keepalived", "caddy", "nginx"} {
		t.Run(kind, func(t *testing.T) {
			h := newHousehold(t, kind, func(*machine) {})
			h.writeAll("warm")
			for i, m := range h.nodes {
				id := fmt.Sprint("n", i+1)
				h.putInCharge(m, id)
				usual := h.writeAll("before-" + id)
				m.powerOff()
				took := h.writeAll("without-" + id)
				for _, client := range slices.Sorted(maps.Keys(took)) {
					t.Logf("without %s: %-10s %.2f s, usually %.2f s", id, client, took[client].Seconds(), usual[client].Seconds())
					if took[client] > usual[client]+maxDelay {
						t.Errorf("%s was delayed by more than %s", client, maxDelay)
					}
				}
				h.awaitAlert(id, false)
				m.powerOn(id)
				h.awaitAlert(id, true)
			}
			if kind == "keepalived" {
				h.disturbTheHolder()
			}
			h.wantAllTitles()
		})
	}
}

// enterPlugTest skips a test outside `make plug-test`, and checks that it has a network namespace of its own.
func enterPlugTest(t *testing.T) {
	if os.Getenv("PLUG") == "" {
		t.Skip("run 'make plug-test'")
	}
	wantEmptyNetwork(t, "plug-test")
	need.Programs(t, "keepalived", "caddy", "nginx", "openssl", "curl", "vdirsyncer", "chromium", "certutil")
	runIP(t, "link set lo up")

	// An interface gets its IPv6 address up to two seconds late. Chromium then aborts its requests with ERR_NETWORK_CHANGED.
	err := os.WriteFile("/proc/sys/net/ipv6/conf/default/disable_ipv6", []byte("1"), 0)
	if !errors.Is(err, os.ErrNotExist) {
		must(t, err)
	}
}

func runIP(t *testing.T, line string) {
	t.Helper()
	if out, err := exec.Command("ip", strings.Fields(line)...).CombinedOutput(); err != nil {
		t.Fatalf("ip %s: %v\n%s", line, err, out)
	}
}

// powerOff drops all packets of the machine before its programs end, so that nobody is told.
func (m *machine) powerOff() {
	runIP(m.t, "link set "+m.port+" nomaster")
	m.node.Signal(syscall.SIGKILL)
	m.keepalived.Signal(syscall.SIGKILL)
}

func (m *machine) powerOn(id string) {
	if m.holds() {
		m.run("ip addr del "+sharedIP+"/32 dev eth0", "")
	}
	runIP(m.t, "link set "+m.port+" master "+m.bridge)
	m.start(id)
	if m.keepalived != nil {
		m.startKeepalived()
	}
}

// newHousehold calls prepare for each machine before its node starts.
func newHousehold(t *testing.T, kind string, prepare func(*machine)) *household {
	m := newMachines(t, 5, "10.77.0")
	h := &household{t: t, nodes: m[:3], laptop: m[3], at: m[4].ip, url: "https://" + siteName}
	runIP(t, "addr add "+testIP+"/24 dev "+m[0].bridge)
	runIP(t, "link set "+m[0].bridge+" address 02:00:00:00:00:01") // or it would change with the machines on the bridge
	for _, at := range m {
		at.env = []string{"TODOD_PRIVATE_TARGETS=true"}
		at.writeHosts(h.at + " " + siteName + "\n")
		prepare(at)
	}
	var link, printed string
	if kind == "keepalived" {
		link, _ = formCluster(t, h.nodes, installed(t), "--shared-address "+sharedIP)
		for _, at := range h.nodes {
			at.startKeepalived()
		}
		h.url, h.trust = "https://"+sharedIP, filepath.Join(h.laptop.dir, "ca.pem")
		h.laptop.await("curl -sSfk -m 1 -O "+h.url+"/ca.pem", "")
	} else {
		link, printed = formCluster(t, h.nodes, "todod", "--proxy "+h.at+" "+siteName)
		_, h.trust = m[4].startProxy(kind, printed)
	}
	h.laptop.env = []string{"SSL_CERT_FILE=" + h.trust, "TODO_SERVER=" + h.url}
	h.laptop.run("todo login "+link, "signed in")
	h.laptop.run("todo add home Milk", "Milk")
	h.addPhone()
	h.addBrowsers()
	h.addTarget()
	return h
}

func (h *household) addPhone() {
	var account struct{ Server, User, Password string }
	must(h.t, json.Unmarshal([]byte(h.laptop.run("todo token --phone -o json", h.url+"/dav/")), &account))
	h.token = account.Password
	h.laptop.run("mkdir phone", "")
	h.laptop.write("vdirsyncer.conf", fmt.Sprintf(`[general]
status_path = "%[1]s/status"
[pair p]
a = "phone"
b = "todod"
collections = null
[storage phone]
type = "filesystem"
path = "%[1]s/phone"
fileext = ".ics"
[storage todod]
type = "caldav"
url = "%[2]sme/home/"
username = %[3]q
password = %[4]q
verify = %[5]q
`, h.laptop.dir, account.Server, account.User, account.Password, h.trust))
	h.laptop.run("vdirsyncer -c vdirsyncer.conf discover", "")
}

// addBrowsers signs in three times: in two tabs that stay open, and in a browser that is closed again.
func (h *household) addBrowsers() {
	h.laptop.run("mkdir -p .pki/nssdb", "")
	h.laptop.run("certutil -d sql:.pki/nssdb -N --empty-password", "")
	h.laptop.run("certutil -d sql:.pki/nssdb -A -t CP,, -n test -i "+h.trust, "")
	for _, profile := range []string{"closed", "idle", "open"} {
		tab, err := h.startBrowser(profile)
		must(h.t, err)
		must(h.t, typeInto(tab, "#name", "ann"))
		must(h.t, typeInto(tab, "#password", "correct horse battery staple"+kb.Enter))
		must(h.t, typeInto(tab, "input.draft", ""))
		if profile == "closed" {
			must(h.t, chromedp.Cancel(tab))
			continue
		}
		h.idle, h.tab = h.tab, tab
		h.t.Cleanup(func() { _ = chromedp.Cancel(tab) }) // a killed browser would still write to its profile
	}
}

// startBrowser starts Chromium and opens the bookmark of the list.
func (h *household) startBrowser(profile string) (context.Context, error) {
	allocator, stop := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath("chromium"), chromedp.NoSandbox,
		chromedp.UserDataDir(filepath.Join(h.laptop.dir, profile)), chromedp.Env("HOME="+h.laptop.dir), chromedp.WSURLReadTimeout(time.Minute),
		chromedp.Flag("no-proxy-server", true), chromedp.Flag("host-resolver-rules", "MAP "+siteName+" "+h.at))...)
	tab, _ := chromedp.NewContext(allocator)
	h.t.Cleanup(stop)
	return tab, chromedp.Do(tab, chromedp.Navigate(h.url+"/list/home"))
}

func typeInto(tab context.Context, selector, keys string) error {
	return errors.Join(poll(waitTimeout, func() error {
		_, err := chromedp.Run(tab, chromedp.Evaluate[bool](fmt.Sprintf("document.querySelector(%q).focus(), true", selector)))
		return err
	}), chromedp.Do(tab, chromedp.KeyEvent(keys)))
}

func (h *household) addTarget() {
	l, err := net.Listen("tcp", testIP+":0")
	must(h.t, err)
	h.t.Cleanup(func() { l.Close() })
	go http.Serve(l, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var message struct{ Data struct{ Alert alertOf } }
		if body, _ := io.ReadAll(r.Body); json.Unmarshal(body, &message) == nil {
			h.alerts.Store(message.Data.Alert, true)
		}
	}))
	h.laptop.run("todo remind-to --alerts http://"+l.Addr().String(), "")
	h.nodes[0].run("todod settings alert_after 3s", "3s")
}

type alertOf struct {
	Node string
	Over bool
}

func (h *household) awaitAlert(id string, over bool) {
	h.t.Helper()
	waitFor(h.t, fmt.Sprintf("the alert %+v", alertOf{id, over}), func() error {
		if _, ok := h.alerts.Load(alertOf{id, over}); !ok {
			return errors.New("it has not come")
		}
		return nil
	})
}

// putInCharge makes a node the leader and the holder of the shared address.
func (h *household) putInCharge(m *machine, id string) {
	m.await("todod status --check", "can lose 1")
	m.await("todod transfer "+id, id+" leads")
	if m.keepalived == nil {
		return
	}
	others := slices.DeleteFunc(slices.Clone(h.nodes), func(other *machine) bool { return other == m })
	for _, other := range others {
		other.stopKeepalived()
	}
	m.await("ip -br addr", sharedIP)
	m.await("todod status", "leads only to "+id)
	for _, other := range others {
		other.startKeepalived()
	}
	m.await("todod status", "is shared by n1, n2, n3")
}

func (h *household) curl(args string) (string, error) {
	return h.laptop.try("curl -sSf -m 20 --cacert " + h.trust + " --oauth2-bearer " + h.token + " " + h.url + "/v1/lists/home/entries" + args)
}

// addInTab types a to-do, and waits until the page has the cluster's answer.
func addInTab(tab context.Context, title string) error {
	_, err := chromedp.Run(tab, chromedp.Evaluate[bool](`window.title = "`+title+`", window.realFetch ??= fetch, window.stored = new Promise((done) => {
		window.fetch = (url, opt) => realFetch(url, opt).then((res) => (res.ok && opt?.headers?.["Idempotency-Key"] && opt.body.includes(title) && done(true), res));
	}), true`))
	if err = errors.Join(err, typeInto(tab, "input.draft", title+kb.Enter)); err != nil {
		return err
	}
	tab, cancel := context.WithTimeout(tab, waitTimeout)
	defer cancel()
	_, err = chromedp.Run(tab, chromedp.Evaluate[bool]("stored", chromedp.EvalAwaitPromise))
	return err
}

// awaitText waits until a tab shows a text.
func awaitText(tab context.Context, text string) error {
	return poll(waitTimeout, func() error {
		shown, err := chromedp.Run(tab, chromedp.Evaluate[string]("document.body.textContent"))
		if err == nil && !strings.Contains(shown, text) {
			err = fmt.Errorf("the tab does not show %s", text)
		}
		return err
	})
}

// writeAll lets all clients add a to-do at once, and returns the time that each took. The idle tab waits for the to-do of curl.
func (h *household) writeAll(round string) map[string]time.Duration {
	var restarted context.Context
	failure := func(_ string, err error) error { return err }
	clients := map[string]func(title string) error{
		"curl":     func(title string) error { return failure(h.curl(` --json {"title":"` + title + `"}`)) },
		"todo":     func(title string) error { return failure(h.laptop.try("todo add home " + title)) },
		"tab":      func(title string) error { return addInTab(h.tab, title) },
		"idle tab": func(string) error { return awaitText(h.idle, "curl-"+round) },
		"vdirsyncer": func(title string) error {
			h.laptop.write("phone/"+title+".ics", "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:test\r\nBEGIN:VTODO\r\nUID:"+title+"\r\nSUMMARY:"+title+"\r\nEND:VTODO\r\nEND:VCALENDAR\r\n")
			return failure(h.laptop.try("vdirsyncer -c vdirsyncer.conf sync"))
		},
		"browser": func(title string) (err error) {
			if restarted, err = h.startBrowser("closed"); err != nil {
				return err
			}
			return addInTab(restarted, title)
		},
	}
	began, took := time.Now(), map[string]time.Duration{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for name, add := range clients {
		if name != "idle tab" {
			h.titles += " " + name + "-" + round
		}
		all.Go(func() {
			err := add(name + "-" + round)
			// Debian's Caddy cannot pass a request with a body on after a failed dial (caddyserver/caddy#7546).
			for err != nil && strings.Contains(h.trust, "caddy") && strings.Contains(err.Error(), "502") && time.Since(began) < waitTimeout {
				err = add(name + "-" + round)
			}
			if err != nil {
				h.t.Errorf("the write of %s in the round %s failed: %v", name, round, err)
			}
			mu.Lock()
			defer mu.Unlock()
			took[name] = time.Since(began)
		})
	}
	all.Wait()
	must(h.t, chromedp.Cancel(restarted))
	return took
}

// disturbTheHolder cuts off the running holder of the shared address and connects it again. Then all machines get new addresses
// at once, and find each other through the shared one.
func (h *household) disturbTheHolder() {
	m := h.nodes[0]
	settle := func(round string) {
		m.await("todod status --check", "is shared by n1, n2, n3")
		waitFor(h.t, "one holder", func() error {
			if n := len(slices.DeleteFunc(slices.Clone(h.nodes), func(m *machine) bool { return !m.holds() })); n != 1 {
				return fmt.Errorf("there are %d", n)
			}
			return nil
		})
		h.writeAll(round)
	}
	h.putInCharge(m, "n1")
	runIP(h.t, "link set "+m.port+" nomaster")
	h.writeAll("cut")
	runIP(h.t, "link set "+m.port+" master "+m.bridge)
	settle("mended")
	for i, at := range h.nodes {
		at.moveTo(fmt.Sprint("10.77.0.2", i))
	}
	for _, at := range h.nodes {
		m.await("todod status --check", at.ip+":7454")
	}
	settle("moved")
}

// wantAllTitles cuts the power of two machines, and checks that the third serves every to-do exactly once at the address.
func (h *household) wantAllTitles() {
	// A follower learns of a commit a little later than the client. A linearizable read waits for that.
	h.nodes[2].await("curl -sSf --oauth2-bearer "+h.token+" http://127.0.0.1:5454/v1/lists/home?consistency=linearizable", "home")
	h.nodes[0].powerOff()
	h.nodes[1].powerOff()

	h.nodes[2].await("curl -s http://127.0.0.1:5454/readyz", "no leader")
	var out string
	waitFor(h.t, "a stale read", func() (err error) {
		out, err = h.curl("?consistency=stale&limit=1000")
		return err
	})
	for title := range strings.FieldsSeq(h.titles) {
		if n := strings.Count(out, `"title":"`+title+`"`); n != 1 {
			h.t.Errorf("%s is stored %d times", title, n)
		}
	}
}
