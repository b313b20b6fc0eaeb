package e2e_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"os"
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"todod/deploy/need"
)

// smallCrowd is a load of thousands of requests that are too small for the budget of large requests.
type smallCrowd struct {
	name     string
	atLeader bool // else at a follower
	// start sends the load. A load that stalls goes on until the test ends.
	start func(t *testing.T, n crowdedNode)
}

// worstSmallCrowds take the most memory without the bound of all requests.
func worstSmallCrowds() []smallCrowd {
	return []smallCrowd{
		{name: "5000 unfinished sign-ins, HTTP2", start: unfinishedSignIns(5000, 64_000)},
		{name: "3000 unfinished headers on used connections", start: stalled(3000, probe+unfinishedHeader)},
		{name: "5000 puts of 16000 bytes", start: putsFrom(5000, 16_000)},
	}
}

func otherSmallCrowds() []smallCrowd {
	const signIn = "POST /v1/session HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 65000\r\n\r\n"
	return []smallCrowd{
		{name: "20000 sign-ins without a byte, HTTP2", start: unfinishedSignIns(20_000, 0)},
		{name: "6000 unfinished sign-ins", start: stalled(6000, signIn+strings.Repeat(" ", 64_000))},
		{name: "6000 unread bodies", start: stalled(6000, strings.Replace(signIn, "session", "batch", 1))},
		{name: "3000 unfinished headers", start: stalled(3000, unfinishedHeader)},
		{name: "3000 unfinished headers of short lines", start: stalled(3000, headerOfShortLines(http.DefaultMaxHeaderValueCount))},
		{name: "3000 headers of too many short lines", start: stalled(3000, headerOfShortLines(8000))},
		{name: "2200 unfinished headers, HTTP2", start: unfinishedHTTP2Headers},
		{name: "5000 puts of 5 bytes", start: putsFrom(5000, 5)},
		{name: "2000 puts of 60000 bytes", atLeader: true, start: putsFrom(2000, 60_000)},
		{name: "3000 puts of 16000 bytes, HTTPS", start: putsOverHTTPS(3000, 16_000)},
		{name: "5000 puts of 5 bytes, HTTP2", start: putsOverHTTP2(50, 5)},
		{name: "5000 puts of 16000 bytes, HTTP2", start: putsOverHTTP2(50, 16_000)},
		{name: "2000 puts of 60000 bytes, HTTP2", atLeader: true, start: putsOverHTTP2(20, 60_000)},
		{name: "1000 event streams", start: eventStreams(1000, false)},
		{name: "1000 event streams, HTTP2", start: eventStreams(1000, true)},
	}
}

const probe = "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n"

var unfinishedHeader = "GET / HTTP/1.1\r\nHost: localhost\r\nX: " + strings.Repeat("x", 60_000)

// stalled opens connections that send a text and then nothing more.
func stalled(count int, text string) func(*testing.T, crowdedNode) {
	return func(t *testing.T, n crowdedNode) {
		openStalledConns(t, n.HTTP, count, func(int) string { return text })
	}
}

// headerOfShortLines returns an unfinished header that takes the most memory and CPU time for its size.
func headerOfShortLines(count int) string {
	var header strings.Builder
	header.WriteString("GET / HTTP/1.1\r\n")
	for i := range count {
		fmt.Fprintf(&header, "%x:\r\n", i)
	}
	return header.String()
}

// unfinishedHTTP2Headers opens connections that send the first 60,000 bytes of a header.
func unfinishedHTTP2Headers(t *testing.T, n crowdedNode) {
	var header bytes.Buffer
	must(t, hpack.NewEncoder(&header).WriteField(hpack.HeaderField{Name: "x", Value: strings.Repeat("~", 62_000)}))

	frames := bytes.NewBufferString(http2.ClientPreface)
	framer := http2.NewFramer(frames, nil)
	must(t, framer.WriteSettings())
	must(t, framer.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: header.Next(15_000)}))
	for range 3 {
		must(t, framer.WriteContinuation(1, false, header.Next(15_000)))
	}

	config := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}} // the node has made its own certificate
	for range 2200 {
		conn, err := tls.Dial("tcp", n.HTTP, config)
		must(t, err)
		t.Cleanup(func() { conn.NetConn().Close() })
		_, _ = conn.Write(frames.Bytes()) // the node may close the connection
	}
}

// crowdClient sends requests to one node, over a connection of its own.
type crowdClient struct {
	transport *http.Transport
	url       string
}

func (n crowdedNode) newClient(t *testing.T, isHTTP2 bool) crowdClient {
	transport := &http.Transport{
		ForceAttemptHTTP2: true,
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true}, // the node has made its own certificate
	}
	t.Cleanup(transport.CloseIdleConnections)
	if !isHTTP2 {
		return crowdClient{transport, "http://" + n.HTTP}
	}

	client := crowdClient{transport, "https://" + n.HTTP}
	answer, err := client.open(t.Context(), "GET", "/livez", "", nil) // later requests share this connection
	if err != nil || answer.ProtoMajor != 2 {
		t.Fatalf("a probe got %+v, %v, want an answer by HTTP/2", answer, err)
	}
	answer.Body.Close()
	return client
}

// open returns an answer with its body unread. secret is "" for a stranger.
func (c crowdClient) open(ctx context.Context, method, path, secret string, body io.Reader) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.url+path, body)
	if err != nil {
		return nil, err
	}
	if unfinished, ok := body.(*unfinishedBody); ok {
		req.ContentLength = 65_000
		defer unfinished.stall()
	}
	req.Header.Set("Content-Type", "application/json")
	if secret != "" {
		req.Header.Set("Authorization", "Bearer "+secret)
	}
	return c.transport.RoundTrip(req)
}

// unfinishedBody yields its first bytes, calls stall, and blocks until it is closed.
type unfinishedBody struct {
	first  *strings.Reader
	stall  func()
	closed context.Context
	close  context.CancelFunc
}

func (b *unfinishedBody) Read(p []byte) (int, error) {
	if b.first.Len() > 0 {
		return b.first.Read(p)
	}
	b.stall()
	<-b.closed.Done()
	return 0, io.ErrUnexpectedEOF
}

func (b *unfinishedBody) Close() error {
	b.close()
	return nil
}

// unfinishedSignIns begins sign-ins, sends so many bytes of each, and returns when all have stalled or were refused.
func unfinishedSignIns(count, sent int) func(*testing.T, crowdedNode) {
	const streams = 100 // every node allows as many on one connection
	first := strings.Repeat(" ", sent)
	return func(t *testing.T, n crowdedNode) {
		var sending, running sync.WaitGroup
		t.Cleanup(running.Wait)
		for range count / streams {
			client := n.newClient(t, true)
			for range streams {
				sending.Add(1)
				body := &unfinishedBody{first: strings.NewReader(first), stall: sync.OnceFunc(sending.Done)}
				body.closed, body.close = context.WithCancel(t.Context())
				running.Go(func() {
					if answer, err := client.open(t.Context(), "POST", "/v1/session", "", body); err == nil {
						answer.Body.Close()
					}
				})
			}
		}
		sending.Wait()
	}
}

// putsFrom puts a value from many clients at once, each on a new connection.
func putsFrom(clients, size int) func(*testing.T, crowdedNode) {
	return func(t *testing.T, n crowdedNode) {
		all := make([]crowdClient, clients)
		for i := range all {
			all[i] = n.newClient(t, false)
		}
		n.putAtOnce(t, all, size)
	}
}

// putsOverHTTPS is putsFrom with TLS and HTTP/1.1.
func putsOverHTTPS(clients, size int) func(*testing.T, crowdedNode) {
	return func(t *testing.T, n crowdedNode) {
		all := make([]crowdClient, clients)
		for i := range all {
			all[i] = n.newClient(t, false)
			all[i].url = "https://" + n.HTTP
			all[i].transport.ForceAttemptHTTP2 = false
			all[i].transport.WriteBufferSize = 2 * size // the header and the body share a record
			all[i].transport.TLSClientConfig.DynamicRecordSizingDisabled = true
		}
		n.putAtOnce(t, all, size)
	}
}

// putsOverHTTP2 puts 100 values at once on each connection.
func putsOverHTTP2(connections, size int) func(*testing.T, crowdedNode) {
	return func(t *testing.T, n crowdedNode) {
		var all []crowdClient
		for range connections {
			client := n.newClient(t, true)
			for range 100 {
				all = append(all, client)
			}
		}
		n.putAtOnce(t, all, size)
	}
}

// putAtOnce checks that some puts succeed, and that the others are told to try again.
func (n crowdedNode) putAtOnce(t *testing.T, clients []crowdClient, size int) {
	value := strings.Repeat("v", size)
	var mu sync.Mutex
	results := map[string]int{}
	var puts sync.WaitGroup
	// Limit concurrent sends. Otherwise this process would open thousands of connections seconds before it writes to them.
	sending := make(chan struct{}, 100)
	for i, client := range clients {
		sending <- struct{}{}
		puts.Go(func() {
			sent := sync.OnceFunc(func() { <-sending })
			defer sent()
			ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{WroteHeaders: sent})
			path := fmt.Sprintf("/v1/lists/app%d/values/%d-%d", i%10, size, i)
			result := resultOf(client.open(ctx, "PUT", path, n.session, strings.NewReader(value)))
			mu.Lock()
			defer mu.Unlock()
			results[result]++
		})
	}
	puts.Wait()

	t.Log(results)
	if results["served"] == 0 || results["served"]+results["try again"] != len(clients) {
		t.Errorf("got %v, want some puts served and the others told to try again", results)
	}
}

func resultOf(answer *http.Response, err error) string {
	if err != nil {
		return err.Error()[strings.LastIndex(err.Error(), ":")+1:]
	}
	defer answer.Body.Close()
	_, _ = io.Copy(io.Discard, answer.Body) // only the header matters
	switch {
	case answer.StatusCode < http.StatusMultipleChoices:
		return "served"
	case answer.StatusCode == http.StatusServiceUnavailable && answer.Header.Get("Retry-After") != "":
		return "try again"
	case answer.StatusCode == http.StatusGatewayTimeout: // on a busy machine, an admitted write may run out of time
		return "try again"
	}
	return answer.Status
}

// eventStreams opens streams, each on a connection of its own.
func eventStreams(count int, isHTTP2 bool) func(*testing.T, crowdedNode) {
	return func(t *testing.T, n crowdedNode) {
		for i := range count {
			answer, err := n.newClient(t, isHTTP2).open(t.Context(), "GET", "/v1/events", n.session, nil)
			if err != nil || answer.StatusCode != http.StatusOK {
				t.Fatalf("stream %d got %+v, %v, want 200", i, answer, err)
			}
			t.Cleanup(func() { answer.Body.Close() })
		}
	}
}

// wantPersonWorks signs in, writes and reads on a new connection, without a retry.
func (n crowdedNode) wantPersonWorks(t *testing.T) {
	client := n.newClient(t, false)
	for _, step := range []struct{ method, path, secret, body string }{
		{"POST", "/v1/session", "", `{"name":"ann","password":"` + testPassword + `"}`},
		{"POST", entriesPath("home"), n.session, newEntry("Dentist")},
		{"GET", entriesPath("home"), n.session, ""},
		{"GET", "/readyz", "", ""},
	} {
		result := resultOf(client.open(t.Context(), step.method, step.path, step.secret, strings.NewReader(step.body)))
		if result != "served" {
			t.Errorf("%s %s got %q, want success", step.method, step.path, result)
		}
	}
}

// Three nodes with the advised memory get thousands of small or unfinished requests, and a person goes on working.
// With CROWDS=all, they get every kind, and -v prints the peaks.
func TestE2ESmallCrowdsFitTheAdvisedMemory_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	if raceFlag != "" {
		t.Skip("the race detector multiplies the memory")
	}
	if maxConns(t) < 10_000 {
		t.Skip("this process may open too few files")
	}
	g := startGroup(t, 3, withAdvisedMemory)
	leader := g.leader()
	session := signUpAnn(g)
	crowds := worstSmallCrowds()
	if os.Getenv("CROWDS") == "all" {
		crowds = append(crowds, otherSmallCrowds()...)
	}

	for _, c := range crowds {
		t.Run(c.name, func(t *testing.T) {
			target := crowdedNode{leader, session}
			if !c.atLeader {
				target.node = g.others(leader)[0]
			}
			sampling, stop := context.WithCancel(t.Context())
			peaks := make([]int, len(g.nodes))
			var samplers sync.WaitGroup
			for i, n := range g.nodes {
				samplers.Go(func() { peaks[i] = n.peakMiB(sampling) })
			}

			c.start(t, target)
			target.wantPersonWorks(t)
			stop()
			samplers.Wait()

			t.Logf("peaks in MiB: %v", peaks)
			for i, peak := range peaks {
				if peak == 0 || peak >= advisedMiB {
					t.Errorf("%s took %d MiB, want less than %d", g.nodes[i].ID, peak, advisedMiB)
				}
			}
		})
	}
}
