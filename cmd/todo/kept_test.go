package main

import (
	"io"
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
	"sync/atomic"
	"testing"
	"time"

	"github.com/creack/pty"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
)

var enter = []string{""}

// link is the network between a household's computer and its node. The test can cut it, or lose the answers to writes.
type link struct {
	node   atomic.Value // the address of the node; "" while the link is cut
	stored atomic.Pointer[func()]
}

// throughLink sends the household's requests through a link.
func (h *household) throughLink() *link {
	l := &link{}
	l.node.Store(h.node.HTTP)
	server := httptest.NewServer(l)
	h.t.Cleanup(server.Close)
	h.env["TODO_SERVER"] = server.URL
	return l
}

func (l *link) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	proxy := httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: l.node.Load().(string)})
	}}
	switch stored := l.stored.Load(); {
	case l.node.Load() == "":
		panic(http.ErrAbortHandler)
	case stored != nil && r.Method == http.MethodPost:
		proxy.ServeHTTP(httptest.NewRecorder(), r)
		(*stored)()
		panic(http.ErrAbortHandler)
	}
	proxy.ServeHTTP(w, r)
}

// keep types lines of 'todo add' while the link is cut, and keeps them.
func (h *household) keep(l *link, lines ...string) {
	h.t.Helper()
	defer l.node.Store(l.node.Swap(""))
	for _, line := range lines {
		h.want("TODO_TIMEOUT=50ms "+line, enter, 5, "kept: ")
	}
}

func (h *household) wantTodos(want ...string) {
	h.t.Helper()
	if got := h.todos(); !slices.Equal(got, want) {
		h.t.Errorf("the to-dos are %q, want %q", got, want)
	}
}

func TestAddingAwayFromHome(t *testing.T) {
	h := newHousehold(t, "add work report")
	h.node.Kill()
	h.want("add call mum friday", enter, 5, "kept: call mum friday")
	h.env["TODO_TIMEOUT"] = "50ms"
	h.want("add work invoice --due tomorrow --priority 1", enter, 5)
	h.want("add 'buy stamps'", enter, 5)
	h.want("add --literal work plan friday", enter, 5)
	h.want("TODO_LIST=work TODO_LANG=de add Bericht morgen", enter, 5)
	h.want("add mistake", enter, 5)
	h.want("TODO_TIMEOUT=1m add unwanted", []string{"n"}, 5, "nothing was stored: nothing answers") // a short timeout could end the dial
	h.want("add unwanted", []string{endOfInput}, 5)
	h.want("add unwanted --priority 10", nil, 2)
	h.want("add home unwanted --yes", nil, 5)
	h.want("done work 1", nil, 5)
	if out, code := h.try("add home unwanted"); code != 5 {
		t.Errorf("a script exits with %d: %s", code, out)
	}
	h.want("", nil, 5, "call mum friday", "6 ", "!unwanted")
	h.want("kept discard 6 7", nil, 3)
	h.want("kept discard 6", nil, 0, "discarded: mistake")
	h.want("ls", nil, 5, "buy stamps", "!mistake")
	if file, err := os.Stat(filepath.Join(h.env["HOME"], ".local/state/todo/kept.json")); err != nil || file.Mode().Perm() != 0o600 {
		t.Errorf("the file is %v, %v", file, err)
	}

	h.start()
	h.env["TODO_TIMEOUT"], h.env["TODO_NOW"] = "1m", inMarch(20, 12, 0)
	h.script("add work last")
	h.want("ls | cat", nil, 0)
	h.wantTodos("work: last", "work: report")
	h.want("ls", nil, 0, "sent a kept line: added home 1: call mum (Fri 9 Mar 2131)", "home 1 [ ]", "!Kept on")
	h.want("undo", nil, 0, "undid: add last", "!sent")
	h.wantTodos("home: buy stamps", "home: call mum 2131-03-09", "work: Bericht 2131-03-08", "work: invoice 2131-03-08 p1",
		"work: plan friday", "work: report")
}

// The household's timeout is a minute, so a command that waited for it would say that it is still trying.
func TestOfferComesAtOnceIfAllAddressesRefuse(t *testing.T) {
	h := newHousehold(t)
	for _, id := range []string{"n2", "n3"} {
		stopped, err := localnode.New(h.node.Program, t.TempDir(), id)
		must(t, err)
		h.env["TODO_SERVER"] += "," + stopped.HTTP
	}
	h.want("add -l home milk", nil, 0, "added home 1")
	h.node.Kill()
	h.want("add read RFC", enter, 5, "kept: read RFC", "!still trying")
	h.want("add home tea", enter, 5, "kept: home tea", "!still trying")
	h.want("ls", nil, 5, "nothing answers at "+h.node.HTTP+", ", "!still trying")
	h.want("TODO_TIMEOUT=2s add home jam --yes", nil, 5, "still trying")
}

func TestLineIsKeptWithoutAMajority_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	h := newHousehold(t, "add home milk")
	second := &household{t: t}
	var err error
	second.node, err = localnode.New(h.node.Program, t.TempDir(), "n2", "--join", h.node.HTTP)
	must(t, err)
	second.start()
	defer second.node.Kill()

	c := h.node.Client()
	defer c.Close()
	await := func(holds func(api.Cluster) bool) {
		for range time.Tick(20 * time.Millisecond) {
			cluster, err := c.Cluster(t.Context())
			must(t, err)
			if holds(cluster) {
				return
			}
		}
	}
	await(func(cluster api.Cluster) bool { return len(cluster.Members) == 2 && !cluster.Members[1].NonVoter })
	second.node.Kill()
	await(func(cluster api.Cluster) bool { return cluster.Leader == "" })

	h.want("add home tea", enter, 5, "no leader", "kept: home tea")
	h.want("TODO_LIST=home add buy jam", enter, 5, "kept: buy jam")
	h.want("add home unwanted --yes", nil, 5, "nothing was stored")
	second.start()
	h.script("add home last")
	h.want("lists", nil, 0, "sent a kept line")
	h.wantTodos("home: buy jam", "home: last", "home: milk", "home: tea")
}

// Traefik answers 404 while the node's container restarts. That is neither a missing to-do nor a refusal of the line.
func TestProxy404IsAnUnreachableNode_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	h := newHousehold(t, "add home milk")
	l := h.throughLink()
	var refusals atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if refusals.Add(-1) >= 0 {
			http.NotFound(w, r)
			return
		}
		l.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	h.env["TODO_SERVER"] = proxy.URL

	refusals.Store(3)
	h.want("done home 1", nil, 0, "a proxy", "still trying", "done home 1: milk")

	refusals.Store(1 << 30)
	h.want("TODO_TIMEOUT=1s show home 1", nil, 5, "a proxy", "check the address")
	h.want("TODO_TIMEOUT=1s add home tea", enter, 5, "a proxy", "kept: home tea")
	refusals.Store(0)
	h.want("ls home", nil, 0, "sent a kept line")
}

func TestKeptLineShowsItsFlags(t *testing.T) {
	h := newHousehold(t, "add work report")
	h.node.Kill()
	h.env["TODO_TIMEOUT"] = "50ms"
	const shown = "-l work Standup --date 'next monday' --tag team,daily"
	h.want("add -l work Standup --due 'next monday' --tag team,daily", enter, 5, "kept: "+shown+"\n")
	for _, flag := range []string{"--date", "--time", "--start", "--remind"} {
		h.want("add bad "+flag+" nonsense", nil, 2, flag+" nonsense was not kept")
	}
	h.want("add good --time 9am --start monday --remind 1h --date friday", enter, 5, "kept: good")
	h.want("kept", nil, 0, shown, "!bad")
}

func TestRefusedLineStays(t *testing.T) {
	h := newHousehold(t)
	l := h.throughLink()
	h.script("add home first")
	h.keep(l, "add home lid --parent 3", "add -l garden mow", "add home second")
	h.want("lists", []string{"n"}, 0, `"home lid --parent 3" stays`, "added home 2: second")
	h.want("ls", nil, 0, "not sent: ", "there is no list garden", "!stays")
	h.script("add home pot")
	h.want("kept send", []string{"y"}, 0, "added home 4: lid below 3", "added garden 1: mow", "no kept lines")
	h.keep(l, "add home third")
	h.want("watch home --since 0 --limit 1", nil, 0, "sent a kept line")
}

func TestKeptLineIsForOneCluster(t *testing.T) {
	h := newHousehold(t)
	l := h.throughLink()
	l.node.Store("")
	h.want("TODO_TIMEOUT=50ms add home never seen", nil, 5)
	l.node.Store(h.node.HTTP)
	h.want("lists", nil, 0)
	h.keep(l, "add home milk")

	other := &household{t: t}
	var err error
	other.node, err = localnode.New(h.node.Program, t.TempDir(), "n1")
	must(t, err)
	other.start()
	defer other.node.Kill()
	l.node.Store(other.node.HTTP)
	h.want("ls", nil, 0, "waits for another cluster or person")
	other.wantTodos()
	l.node.Store(h.node.HTTP)
	h.want("ls", nil, 0, "added home 1: milk")
}

func TestKeptLineIsForOnePerson(t *testing.T) {
	ann := newHousehold(t)
	eve := ann.invite("ann", "eve")
	ann.script("add shop tea", "share shop eve")
	ann.node.Kill()
	eve.want("add shop oat milk", enter, 5, "kept: ")
	eve.want("TODO_TIMEOUT=50ms logout", nil, 5, "shop oat milk")
	eve.want("TODO_TIMEOUT=50ms TODO_TOKEN=unknown add shop jam", nil, 5)
	ann.start()

	token := strings.Fields(ann.script("token laptop -o table"))
	secret := token[slices.IndexFunc(token, func(word string) bool { return strings.HasPrefix(word, "tdd_") })]
	eve.want("TODO_TOKEN="+secret+" ls", nil, 0, "waits for another cluster or person", "!sent a")
	eve.want("ls", nil, 0, "added ann/shop 2: oat milk")
}

func TestKeptLineArrivesOnce(t *testing.T) {
	h := newHousehold(t)
	l := h.throughLink()
	h.script("add home first")

	// Several terminals send at once.
	h.keep(l, "add a", "add b", "add c")
	var terminals sync.WaitGroup
	var said atomic.Int32
	for range 4 {
		terminals.Go(func() {
			screen, _ := h.typed("lists", func() string { return endOfInput })
			said.Add(int32(strings.Count(screen, "sent a kept line")))
		})
	}
	terminals.Wait()
	if said.Load() != 3 {
		t.Errorf("the terminals reported %d lines, want 3", said.Load())
	}

	// The process is killed before the answer arrives. Meanwhile the first word becomes a list, and the to-do moves.
	h.keep(l, "add garden mow")
	h.killWhileSending(l)
	h.script("mv home 5 garden")
	h.want("lists", nil, 0, "sent a kept line")

	// Over a day later, the user decides.
	h.keep(l, "add late")
	h.killWhileSending(l)
	h.env["TODO_NOW"] = inMarch(8, 12, 1)
	h.want("lists", []string{"n"}, 0, "It may have arrived")
	h.want("ls", nil, 0, "you chose not to")
	h.want("kept send", []string{"y"}, 0, "had arrived already")
	h.wantTodos("garden: garden mow", "home: a", "home: b", "home: c", "home: first", "home: late")
}

// killWhileSending runs todo at a terminal, and kills it when the node has stored its first write.
func (h *household) killWhileSending(l *link) {
	h.t.Helper()
	cmd := exec.Command(filepath.Join(programs, "todo"), "lists")
	for name, value := range h.env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	started := make(chan *os.Process, 1)
	l.stored.Store(new(sync.OnceFunc(func() { _ = (<-started).Kill() })))
	defer l.stored.Store(nil)
	terminal, err := pty.Start(cmd)
	must(h.t, err)
	defer terminal.Close()
	started <- cmd.Process
	screen, _ := io.ReadAll(terminal) // ends with an error when the program does
	if cmd.Wait() == nil {
		h.t.Fatalf("todo sent nothing: %s", screen)
	}
}

// A write whose answer was lost may have arrived, so its line is not kept.
func TestSentLineIsNotKept(t *testing.T) {
	h := newHousehold(t)
	l := h.throughLink()
	h.script("add home first")
	l.stored.Store(new(func() {}))
	screen, code := h.typed("TODO_TIMEOUT=1s add home milk", func() string { return endOfInput })
	if stored := slices.Contains(h.todos(), "home: milk"); code != 5 || stored && strings.Contains(screen, "Keep the line") {
		t.Errorf("exit code %d:\n%s", code, screen)
	}
}
