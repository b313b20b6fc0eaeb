package e2e_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
)

// group holds the current and former nodes of a cluster.
type group struct {
	t     *testing.T
	nodes []*node
}

// newGroup starts size nodes. The first creates the cluster, and the others use --join.
func newGroup(t *testing.T, size int) *group {
	t.Helper()
	return startGroup(t, size, func(*node) {})
}

// startGroup is like newGroup but calls prepare for each node before starting it.
func startGroup(t *testing.T, size int, prepare func(*node)) *group {
	t.Helper()
	g := &group{t: t}
	for i := range size {
		n := newNode(t, fmt.Sprintf("n%d", i+1))
		if i > 0 {
			n.Args = []string{"--join", g.nodes[0].HTTP}
		}
		prepare(n)
		g.nodes = append(g.nodes, n)
		n.start()
	}
	g.waitReady(g.nodes...)
	g.waitVoters(size)
	return g
}

// waitReady waits until the nodes are ready.
func (g *group) waitReady(nodes ...*node) {
	g.t.Helper()
	for _, n := range nodes {
		waitReady(g.t, n)
	}
}

func waitReady(t *testing.T, n *node) {
	t.Helper()
	waitFor(t, n.ID+" to be ready", func() error {
		if !n.Running() {
			t.Fatalf("%s exited with %d: %s", n.ID, n.Process().Code, n.LastLines(1))
		}
		return wantStatus(200)(n.get("/readyz"))
	})
}

// waitVoters waits until every running node sees size voters.
func (g *group) waitVoters(size int) {
	g.t.Helper()
	for _, n := range g.nodes {
		if !n.Running() {
			continue
		}
		waitFor(g.t, fmt.Sprintf("%s to see %d voters", n.ID, size), func() error {
			c, err := n.cluster()
			if err != nil {
				return err
			}
			voters := 0
			for _, m := range c.Members {
				if m.Voter {
					voters++
				}
			}
			if voters != size || len(c.Members) != size {
				return fmt.Errorf("%d members, %d voters", len(c.Members), voters)
			}
			return nil
		})
	}
}

// leader waits until the nodes in among (default: all running nodes) agree that one of them is the leader, and returns it.
func (g *group) leader(among ...*node) *node {
	g.t.Helper()
	if len(among) == 0 {
		for _, n := range g.nodes {
			if n.Running() {
				among = append(among, n)
			}
		}
	}
	var leader *node
	waitFor(g.t, "a leader", func() error {
		names := map[string]int{}
		for _, n := range among {
			c, err := n.cluster()
			if err != nil {
				return err
			}
			names[c.Leader]++
		}
		for _, n := range among {
			if names[n.ID] == len(among) {
				leader = n
				return nil
			}
		}
		return fmt.Errorf("reported leaders: %v", names)
	})
	return leader
}

// others returns all nodes except the given ones.
func (g *group) others(but ...*node) []*node {
	return slices.DeleteFunc(slices.Clone(g.nodes), func(n *node) bool { return slices.Contains(but, n) })
}

// logs returns the logs of all nodes.
func (g *group) logs() (text string) {
	g.t.Helper()
	for _, n := range g.nodes {
		log, err := os.ReadFile(n.Log)
		must(g.t, err)
		text += string(log)
	}
	return text
}

// waitLogged waits until the log of any node has a text.
func (g *group) waitLogged(says string) {
	g.t.Helper()
	waitFor(g.t, fmt.Sprintf("%q in a log", says), func() error {
		if !strings.Contains(g.logs(), says) {
			return errors.New("no node has logged it")
		}
		return nil
	})
}

// addrs returns the HTTP addresses of all nodes.
func (g *group) addrs() (all []string) {
	for _, n := range g.nodes {
		all = append(all, n.HTTP)
	}
	return all
}

// response is a node's HTTP response.
type response struct {
	status int
	header http.Header
	body   string
}

// problem decodes an error response.
func (a response) problem() api.Problem {
	var p api.Problem
	json.Unmarshal([]byte(a.body), &p)
	return p
}

// client is shared by all tests. Its connections are kept per node, as a real client's are.
var client = &http.Client{Transport: &http.Transport{
	MaxIdleConnsPerHost: 64,
	DisableCompression:  true,
	// A node closes a connection that has sent nothing for 5 s, and Go's pool can hold such unused connections.
	// A shorter idle timeout keeps a request from racing with that close.
	IdleConnTimeout: 3 * time.Second,
}}

// request sends one request and reads the whole answer.
func (n *node) request(ctx context.Context, method, path, body string, header ...string) (response, error) {
	return n.requestWith(ctx, client, method, path, body, header...)
}

func (n *node) requestWith(ctx context.Context, client *http.Client, method, path, body string, header ...string) (response, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+n.HTTP+path, strings.NewReader(body))
	if err != nil {
		return response{}, err
	}
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i+1 < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	res, err := client.Do(req)
	if err != nil {
		return response{}, err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	return response{res.StatusCode, res.Header, string(b)}, err
}

// do calls request with a generous timeout.
func (n *node) do(method, path, body string, header ...string) (response, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	return n.request(ctx, method, path, body, header...)
}

func (n *node) get(path string) (response, error) { return n.do("GET", path, "") }

// wantStatus returns a function that turns any other status into an error.
func wantStatus(status int) func(response, error) error {
	return func(a response, err error) error {
		if err == nil && a.status != status {
			err = fmt.Errorf("status %d, want %d: %s", a.status, status, strings.TrimSpace(a.body))
		}
		return err
	}
}

// must fails the test unless the answer has the status.
func (n *node) must(status int, method, path, body string, header ...string) response {
	n.t.Helper()
	a, err := n.do(method, path, body, header...)
	if err := wantStatus(status)(a, err); err != nil {
		n.t.Fatalf("%s %s at %s: %v", method, path, n.ID, err)
	}
	return a
}

// cluster returns the node's view of the cluster. Its time limit is ample for a busy machine, and lets waitFor try several times.
func (n *node) cluster() (c api.Cluster, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout/8)
	defer cancel()
	a, err := n.request(ctx, "GET", "/v1/cluster", "")
	if err = wantStatus(200)(a, err); err != nil {
		return c, err
	}
	return c, json.Unmarshal([]byte(a.body), &c)
}

func entriesPath(list string) string { return "/v1/lists/" + url.PathEscape(list) + "/entries" }

func newEntry(title string) string {
	b, err := json.Marshal(api.NewEntry{Title: title, Date: "2018-12-19"})
	if err != nil {
		panic(err) // a string always has a JSON form
	}
	return string(b)
}

// add adds an entry, which must succeed.
func (n *node) add(list, title string) api.Entry {
	n.t.Helper()
	a := n.must(201, "POST", entriesPath(list), newEntry(title))
	var e api.Entry
	if err := json.Unmarshal([]byte(a.body), &e); err != nil {
		n.t.Fatal(err)
	}
	return e
}

// entries reads all pages of a list at a consistency level.
func (n *node) entries(list, level string) (all []api.Entry, err error) {
	cursor := ""
	for {
		q := url.Values{"limit": {"1000"}, "consistency": {level}}
		if cursor != "" {
			q.Set("cursor", cursor)
		}
		a, err := n.get(entriesPath(list) + "?" + q.Encode())
		if err := wantStatus(200)(a, err); err != nil {
			return nil, err
		}
		var page api.Entries
		dec := json.NewDecoder(bytes.NewReader([]byte(a.body)))
		dec.DisallowUnknownFields()
		if err := dec.Decode(&page); err != nil {
			return nil, err
		}
		all = append(all, page.Entries...)
		if cursor = page.Next; cursor == "" {
			return all, nil
		}
	}
}

// wantTitles waits until a node's own replica holds exactly these titles, in this order.
func (n *node) wantTitles(list string, want []string) {
	n.t.Helper()
	waitFor(n.t, fmt.Sprintf("%d entries of %s at %s", len(want), list, n.ID), func() error {
		all, err := n.entries(list, "stale")
		if err != nil {
			return err
		}
		if len(all) != len(want) {
			return fmt.Errorf("%d entries", len(all))
		}
		for i, e := range all {
			if e.Title != want[i] {
				return fmt.Errorf("entry %d is %q, want %q", i, e.Title, want[i])
			}
		}
		return nil
	})
}

// wantSameHashes waits until all nodes have applied the same index. It then compares the hashes of the command results (chain)
// and of the stored data (set).
func (g *group) wantSameHashes(nodes ...*node) {
	g.t.Helper()
	waitFor(g.t, "equal hashes on all nodes", func() error {
		var first api.Hash
		for i, n := range nodes {
			a, err := n.get("/v1/hash")
			if err := wantStatus(200)(a, err); err != nil {
				return err
			}
			var h api.Hash
			if err := json.Unmarshal([]byte(a.body), &h); err != nil {
				return err
			}
			if i == 0 {
				first = h
			}
			if h.Chain == "" || h.Set == "" {
				return errors.New("an empty hash")
			}
			if h.Index == first.Index && h != first {
				g.t.Fatalf("%s and %s have diverged at index %d: %+v %+v", nodes[0].ID, n.ID, h.Index, first, h)
			}
			if h != first {
				return fmt.Errorf("%s is at %d, %s at %d", nodes[0].ID, first.Index, n.ID, h.Index)
			}
		}
		return nil
	})
}
