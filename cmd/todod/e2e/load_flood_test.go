package e2e_test

import (
	"bufio"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/deploy/testseed"
)

// resourceUsage is the resource usage of a process. It must return to normal after a flood.
type resourceUsage struct{ files, goroutines, heap float64 }

func (n *node) usage() (u resourceUsage) {
	n.t.Helper()
	if n.pprof != "" {
		res, err := http.Get("http://" + n.pprof + "/debug/pprof/heap?gc=1")
		if err != nil {
			n.t.Fatal(err)
		}
		res.Body.Close()
	}
	a := n.must(200, "GET", "/metrics", "")
	for name, to := range map[string]*float64{
		"process_open_fds": &u.files, "go_goroutines": &u.goroutines, "go_memstats_heap_alloc_bytes": &u.heap,
	} {
		_, rest, ok := strings.Cut(a.body, "\n"+name+" ")
		text, _, _ := strings.Cut(rest, "\n")
		var err error
		if *to, err = strconv.ParseFloat(text, 64); !ok || err != nil {
			n.t.Fatalf("the metric %s is %q", name, text)
		}
	}
	return u
}

// withForcedGC makes usage force a garbage collection on the node. Otherwise the node collects only every two minutes, or when its
// heap reaches three times the live size.
func withForcedGC(n *node) {
	n.pprof = freeAddr(n.t)
	n.Args = append(n.Args, "--pprof", n.pprof)
}

// waitUsage waits until a node's resource usage is back to before. It allows for the test's own connections, and for garbage
// unless withForcedGC was called.
func (n *node) waitUsage(before resourceUsage) {
	n.t.Helper()
	waitFor(n.t, n.ID+" to release its resources", func() error {
		now := n.usage()
		if now.files > before.files+80 || now.goroutines > before.goroutines+200 || now.heap > before.heap+64<<20 {
			return fmt.Errorf("before %+v, now %+v", before, now)
		}
		return nil
	})
}

// openStalledConns opens n connections to addr. Each sends some data and then goes silent.
func openStalledConns(t *testing.T, addr string, n int, says func(i int) string) (conns []net.Conn) {
	t.Helper()
	t.Cleanup(func() {
		for _, c := range conns {
			c.Close()
		}
	})
	for i := range n {
		c, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatalf("after %d connections: %v", i, err)
		}
		conns = append(conns, c)
		c.SetWriteDeadline(time.Now().Add(time.Second))
		_, _ = io.WriteString(c, says(i)) // the node may close the connection
	}
	return conns
}

// maxConns returns how many connections a test may open. Each uses one file descriptor here and one in the node.
func maxConns(t *testing.T) int {
	t.Helper()
	needLinux(t) // other systems allow far fewer files and connections
	const want, spare = 10_000, 1000
	var lim syscall.Rlimit
	must(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &lim))
	if lim.Cur < lim.Max {
		lim.Cur = lim.Max
		must(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &lim))
	}
	if lim.Cur < want+spare {
		t.Logf("%d file handles are allowed here: %d connections instead of %d", lim.Cur, lim.Cur-spare, want)
	}
	return int(min(want, lim.Cur-spare))
}

// A node gets 10,000 connections that are silent, stall in mid-request or do not read their responses. The node and the cluster
// keep working, and the node frees the resources afterwards.
func TestE2ETenThousandConnections_Timed(t *testing.T) {
	need.Target(t, "slow-test")
	many := rounds(maxConns(t), 2000)
	g := startGroup(t, 3, withForcedGC)
	n := g.nodes[0]
	big := strings.Repeat(`{"op":"add","list":"big","title":"`+strings.Repeat("x", 900)+`"},`, 999)
	n.must(200, "POST", "/v1/batch", `{"commands":[`+strings.TrimSuffix(big, ",")+`]}`)
	l := startLoad(t, g.nodes, 4)
	l.waitAcks(20)
	before := n.usage()
	get := "GET " + entriesPath("big") + "?limit=1000 HTTP/1.1\r\nHost: " + n.HTTP + "\r\n"
	phases := []string{"", get[:20], get, // silent, within the first line, within the header
		strings.ReplaceAll(post, "HOST", n.HTTP) + "Content-Length: 1000\r\n\r\n{",
		strings.ReplaceAll(chunked, "HOST", n.HTTP) + "400\r\n{",
		"GET /livez HTTP/1.1\r\nHost: " + n.HTTP + "\r\n\r\n", // one request, then idle
	}
	conns := openStalledConns(t, n.HTTP, many, func(i int) string {
		if i%100 == 0 {
			return get + "\r\n" + get + "\r\n" + get + "\r\n" // never reads the responses
		}
		return phases[i%len(phases)]
	})
	l.waitAcks(100)
	at := n.usage()
	t.Logf("%d connections: before %+v, with them %+v", many, before, at)
	if at.heap > 1<<30 {
		t.Errorf("the heap grew to %.0f MB", at.heap/1e6)
	}
	wantReadyWithin(t, n, 5*time.Second)
	for _, c := range conns {
		c.Close()
	}
	n.waitUsage(before)
	wantRunning(t, g.nodes...)
	l.verify(g.nodes...)
	g.wantSameHashes(g.nodes...)
}

// Clients open more idle connections than a node has file descriptors. A member can still join, which requires the node to write
// files.
func TestE2EIdleClientsLeaveDescriptors_Timed(t *testing.T) {
	need.Target(t, "slow-test")
	const files = 100
	g := startGroup(t, 2, func(n *node) {
		script := filepath.Join(t.TempDir(), "todod")
		must(t, os.WriteFile(script, fmt.Appendf(nil, "#!/bin/sh\nulimit -n %d\nexec %s \"$@\"\n", files, n.Program), 0o700))
		n.Program = script
	})
	for _, n := range g.nodes {
		openStalledConns(t, n.HTTP, 2*files, func(int) string { return "GET /livez HTTP/1.1\r\nHost: " + n.HTTP + "\r\n\r\n" })
	}
	third := newNode(t, "n3", "--join", g.nodes[1].HTTP)
	third.start()
	g.nodes = append(g.nodes, third)
	g.waitReady(g.nodes...)
	g.waitVoters(3)
	g.nodes[0].must(201, "POST", entriesPath("bob"), `{"title":"a"}`)
}

// wantReadyWithin checks that a new connection is answered in time.
func wantReadyWithin(t *testing.T, n *node, most time.Duration) {
	t.Helper()
	began := time.Now()
	c := dial(t, n.HTTP)
	defer c.Close()
	c.SetDeadline(time.Now().Add(waitTimeout))
	fmt.Fprintf(c, "GET /readyz HTTP/1.1\r\nHost: %s\r\n\r\n", n.HTTP)
	res, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil || res.StatusCode != 200 || time.Since(began) > most {
		t.Errorf("/readyz on a new connection: %v, %v after %v", res, err, time.Since(began))
	}
}

// The peer port is flooded with connections that send nothing, half a handshake, or a handshake followed by garbage. Some replay
// a real member's opening bytes.
func TestE2EFloodOfThePeerPort_Timed(t *testing.T) {
	need.Target(t, "slow-test")
	many := rounds(maxConns(t), 2000)
	cable := newNetwork(t)
	g := startGroup(t, 3, func(n *node) { cable.plug(n); withForcedGC(n) })
	begin := string(cable.Opening())
	n := g.nodes[0]
	l := startLoad(t, g.nodes, 4)
	l.waitAcks(20)
	before := n.usage()
	noise := make([]byte, 4096)
	rand.NewChaCha8([32]byte{byte(testseed.Get(t) + 1)}).Read(noise)
	says := []string{"", begin[:1], begin[:len(begin)/2], begin, begin + string(noise), begin + strings.Repeat("\xff", 4096),
		begin + strings.Repeat("\x00", 4096), strings.Repeat("\xff", 64), "GET / HTTP/1.1\r\n\r\n", string(noise)}
	conns := openStalledConns(t, n.Raft, many, func(i int) string { return says[i%len(says)] })
	l.waitAcks(100)
	at := n.usage()
	t.Logf("%d connections: before %+v, with them %+v", many, before, at)
	if at.files > before.files+float64(many)/5+400 { // allow for replayed openings and pending handshakes
		t.Errorf("the node holds %.0f file descriptors during the flood", at.files)
	}
	for _, c := range conns {
		c.Close()
	}
	n.waitUsage(before)
	wantRunning(t, g.nodes...)
	l.verify(g.nodes...)
	g.wantSameHashes(g.nodes...)
}
