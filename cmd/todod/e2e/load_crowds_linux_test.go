package e2e_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/deploy/need"
)

// advisedMiB is the memory that the manual advises for a node. A node in such a container sets GOMEMLIMIT=192MiB.
const advisedMiB = 256

// crowd is a request that many clients send at once.
type crowd struct {
	name               string
	method, path, body string
	strangers          int // if not 0, so many clients send it without signing in
	status             int // that strangers get
}

// size returns the number of clients.
func (c *crowd) size() int { return cmp.Or(c.strangers, 200) }

// commandsOf returns a batch of n commands, in whose format %d stands for 1 to n.
func commandsOf(n int, format string) string {
	commands := make([]string, n)
	for i := range commands {
		commands[i] = fmt.Sprintf(format, i+1)
	}
	return `{"commands":[` + strings.Join(commands, ",") + `]}`
}

func putsOf(n int, list string, size int) string {
	return commandsOf(n, `{"op":"put","list":"`+list+`","key":"k%d","value":"`+strings.Repeat("milk ", size/5)+`"}`)
}

func patchesOf(n int, list string) string {
	return commandsOf(n, `{"op":"patch","list":"`+list+`","id":%d,"title":"CLIENT"}`)
}

// propfindOf returns about size bytes of XML with as many elements as fit.
func propfindOf(size int) string {
	return `<propfind xmlns="DAV:"><prop>` + strings.Repeat("<a/>", size/4) + `</prop></propfind>`
}

const syncReport = `<sync-collection xmlns="DAV:">
<prop><calendar-data xmlns="urn:ietf:params:xml:ns:caldav"/></prop></sync-collection>`

// worstCrowds take the most memory without the budget.
func worstCrowds() []crowd {
	return []crowd{
		{name: "XML of strangers", method: "PROPFIND", path: "/dav/", body: propfindOf(60_000), strangers: 1000, status: 401},
		{name: "trash", method: "GET", path: "/v1/lists/trashed/trash?limit=1000"},
		{name: "large values", method: "GET", path: "/v1/lists/large/values"},
		{name: "REPORT", method: "REPORT", path: "/dav/me/long/", body: syncReport},
		{name: "100 patches", method: "POST", path: "/v1/batch", body: patchesOf(100, "long")},
		{name: "60 puts", method: "POST", path: "/v1/batch", body: putsOf(60, "long", 16_000)},
	}
}

// otherCrowds are the other requests that can hold much memory. link is the path of a public link.
func otherCrowds(link string) []crowd {
	megabyte := strings.Repeat("a", 1_000_000)
	signIn := func(password string) string { return `{"name":"ann","password":"` + password + `"}` }
	return []crowd{
		{name: "strangers' large XML", method: "PROPFIND", path: "/dav/", body: propfindOf(1_000_000), strangers: 1000, status: 401},
		{name: "strangers' batches", method: "POST", path: "/v1/batch", body: putsOf(60, "long", 16_000), strangers: 1000, status: 401},
		{name: "forms of strangers", method: "POST", path: "/add_entry", body: "title=" + megabyte, strangers: 1000, status: 401},
		{name: "large sign-ins", method: "POST", path: "/v1/session", body: signIn(megabyte), strangers: 1000, status: 413},
		{name: "public link", method: "GET", path: link, strangers: 200, status: 200},
		{name: "shell", method: "GET", path: "/shell", strangers: 1000, status: 200},
		{name: "values", method: "GET", path: "/v1/lists/long/values?limit=1000"},
		{name: "entries", method: "GET", path: "/v1/lists/long/entries?limit=1000"},
		{name: "sorted entries", method: "GET", path: "/v1/lists/long/entries?limit=1000&sort=title"},
		{name: "sync", method: "GET", path: "/v1/lists/long/sync?limit=1000"},
		{name: "search", method: "GET", path: "/v1/search?q=milk&list=long&limit=1000"},
		{name: "comments", method: "GET", path: "/v1/lists/talk/entries/1/comments"},
		{name: "events", method: "GET", path: "/v1/lists/long/events?since=0"},
		{name: "export", method: "GET", path: "/v1/lists/large/export?format=json"},
		{name: "download", method: "GET", path: "/v1/lists/talk/entries/1/attachments/491"},
		{name: "gets of a large value", method: "GET", path: "/v1/lists/large/values/k0"},
		{name: "XML", method: "PROPFIND", path: "/dav/", body: propfindOf(60_000)},
		{name: "large XML", method: "PROPFIND", path: "/dav/", body: propfindOf(1_000_000)},
		{name: "puts of a large value", method: "PUT", path: "/v1/lists/large/values/k0", body: "CLIENT" + megabyte[:524_000]},
		{name: "batches of large values", method: "POST", path: "/v1/batch", body: putsOf(2, "large", 500_000)},
		{name: "160 puts", method: "POST", path: "/v1/batch", body: putsOf(160, "other", 6000)},
		{name: "1000 adds", method: "POST", path: "/v1/batch", body: commandsOf(1000, `{"op":"add","list":"lCLIENT","title":"%d"}`)},
		{name: "16 patches", method: "POST", path: "/v1/batch", body: patchesOf(16, "long")},
		{name: "4 patches of the largest to-dos", method: "POST", path: "/v1/batch", body: patchesOf(4, "largest")},
		{name: "bulk patch", method: "POST", path: "/v1/lists/trashed/bulk", body: `{"filter":"milk","op":"patch","title":"CLIENT"}`},
		{name: "sign-ins", method: "POST", path: "/v1/session", body: signIn(megabyte[:60_000]), strangers: 1000, status: 401},
	}
}

// crowdedNode is a node with one account, whose lists have more than a page of large rows.
type crowdedNode struct {
	*node
	session string
}

func withAdvisedMemory(n *node) { n.Env = []string{"GOMEMLIMIT=192MiB"} }

func newCrowdedNode(t *testing.T) crowdedNode {
	g := startGroup(t, 1, withAdvisedMemory)
	n := g.nodes[0]
	n.must(201, "POST", "/v1/lists", `{"name":"long","values":false}`) // a list of values would be no calendar
	for _, list := range []string{"long", "trashed"} {
		for part := range 3 {
			keys := fmt.Sprintf(`"key":"k%s`, strings.Repeat("0", part))
			n.must(200, "POST", "/v1/batch", strings.ReplaceAll(putsOf(60, list, 16_000), `"key":"k`, keys))
		}
	}
	n.must(200, "DELETE", "/v1/lists/trashed/values?prefix=k00", "")
	n.must(200, "DELETE", "/v1/lists/trashed/values?prefix=k0", "")
	n.must(200, "DELETE", "/v1/lists/trashed/values?prefix=k1", "")
	for i := range 5 {
		n.must(201, "PUT", fmt.Sprint("/v1/lists/large/values/k", i), strings.Repeat("\xff", 512<<10-i))
	}
	return crowdedNode{n, signUpAnn(g)}
}

// signUpAnn creates the first account, and returns its session.
func signUpAnn(g *group) (session string) {
	n := g.nodes[0]
	p := &accounts{g, map[string]string{}, map[string]string{}}
	code := p.code(n.must(200, "POST", "/v1/people", `{"name":"ann"}`))
	welcome := n.must(200, "POST", "/v1/welcome", `{"code":"`+code+`","password":"`+testPassword+`"}`)
	return sessionCookie(welcome)
}

// fillForOtherCrowds stores what only otherCrowds need, and returns the path of a public link.
func (n crowdedNode) fillForOtherCrowds() (link string) {
	post := func(path, body string) response {
		answer, err := n.do("POST", path, body, "Authorization", "Bearer "+n.session)
		if err != nil || answer.status >= 300 {
			n.t.Fatalf("POST %s: %d %.200s, %v", path, answer.status, answer.body, err)
		}
		return answer
	}
	largest := `"notes":"` + strings.Repeat("n", 16_000) + `","x":{"a":"` + strings.Repeat("x", 96_000) + `"}`
	post("/v1/batch", commandsOf(4, `{"op":"add","list":"largest","title":"%d",`+largest+`}`))
	post("/v1/lists/talk/entries", `{"title":"Talk"}`)
	for range 490 {
		post("/v1/lists/talk/entries/1/comments", `{"text":"`+strings.Repeat("c", 4000)+`"}`)
	}
	post("/v1/lists/talk/entries/1/attachments?name=a", strings.Repeat("f", 4<<20))

	var made struct{ Link string }
	must(n.t, json.Unmarshal([]byte(post("/v1/lists/long/links", `{"name":"Long","notes":true}`).body), &made))
	return made.Link[strings.Index(made.Link, "/shared/"):]
}

// open sends the request of one client, and returns its answer with the body unread.
func (n crowdedNode) open(ctx context.Context, c *crowd, number int, via http.RoundTripper) (*http.Response, error) {
	body := strings.ReplaceAll(c.body, "CLIENT", strconv.Itoa(number)) // each write changes something
	req, err := http.NewRequestWithContext(ctx, c.method, "http://"+n.HTTP+c.path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded") // as curl -d sends it
	if c.strangers == 0 {
		req.Header.Set("Authorization", "Bearer "+n.session)
	}
	return via.RoundTrip(req)
}

// send sends a crowd, and counts its answers by status. No client reads its body until all have their header.
func (n crowdedNode) send(c *crowd) (statuses map[int]int) {
	ctx, cancel := context.WithTimeout(n.t.Context(), waitTimeout)
	defer cancel()

	// Each client connects first, because a node limits the connections that have sent nothing yet.
	transports := make([]*http.Transport, c.size())
	for i := range transports {
		transports[i] = &http.Transport{DisableCompression: true}
		defer transports[i].CloseIdleConnections()
		must(n.t, wantStatus(200)(n.requestWith(ctx, &http.Client{Transport: transports[i]}, "GET", "/livez", "")))
	}

	answers := make([]*http.Response, len(transports))
	var clients sync.WaitGroup
	for i, transport := range transports {
		clients.Go(func() {
			var err error
			if answers[i], err = n.open(ctx, c, i, transport); err != nil {
				n.t.Errorf("%s: client %d got no answer: %v", c.name, i, err)
			}
		})
	}
	clients.Wait()

	statuses = map[int]int{}
	for _, answer := range answers {
		if answer == nil {
			continue
		}
		statuses[answer.StatusCode]++
		if answer.StatusCode == http.StatusServiceUnavailable && answer.Header.Get("Retry-After") == "" {
			n.t.Errorf("%s: a 503 has no Retry-After", c.name)
		}
		if !strings.HasPrefix(answer.Header.Get("Content-Type"), "text/event-stream") {
			_, _ = io.Copy(io.Discard, answer.Body) // this client has stalled, so the node may have disconnected it
		}
		answer.Body.Close()
	}
	return statuses
}

// peakMiB samples the memory of the node that the kernel cannot reclaim, until ctx ends.
func (n *node) peakMiB(ctx context.Context) (peak int) {
	for tick := time.Tick(5 * time.Millisecond); ; {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.PID()))
		if _, rest, ok := strings.Cut(string(status), "RssAnon:"); ok {
			kib, _ := strconv.Atoi(strings.Fields(rest)[0])
			peak = max(peak, kib/1024)
		}
		select {
		case <-ctx.Done():
			return peak
		case <-tick:
		}
	}
}

// A node with the advised memory serves some clients of each crowd, and tells the others to come back.
// With CROWDS=all, it gets every kind of large request, and -v prints the peaks.
func TestE2ECrowdsFitTheAdvisedMemory_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	if raceFlag != "" {
		t.Skip("the race detector multiplies the memory")
	}
	n := newCrowdedNode(t)
	crowds := worstCrowds()
	if os.Getenv("CROWDS") == "all" {
		crowds = append(otherCrowds(n.fillForOtherCrowds()), crowds...)
	}

	for _, c := range crowds {
		sampling, stop := context.WithCancel(t.Context())
		peaks := make(chan int, 1)
		go func() { peaks <- n.peakMiB(sampling) }()
		statuses := n.send(&c)
		stop()

		peak := <-peaks
		t.Logf("%s: %d MiB, answers by status %v", c.name, peak, statuses)
		if peak == 0 || peak >= advisedMiB {
			t.Errorf("%s took %d MiB, want less than %d", c.name, peak, advisedMiB)
		}

		served := statuses[http.StatusOK] + statuses[http.StatusNoContent] + statuses[http.StatusMultiStatus]
		if c.strangers > 0 {
			served = statuses[c.status]
		}
		deferred := statuses[http.StatusServiceUnavailable] + statuses[http.StatusTooManyRequests]
		deferred += statuses[http.StatusGatewayTimeout] // on a busy machine, an admitted write may run out of time
		if served == 0 || served+deferred != c.size() {
			t.Errorf("%s got the statuses %v, want some served and the others told to try again", c.name, statuses)
		}
	}
	n.must(200, "GET", "/v1/lists/long/values/k1", "", "Authorization", "Bearer "+n.session)
}
