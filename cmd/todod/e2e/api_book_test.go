package e2e_test

import (
	"strings"
	"testing"
)

const plainText = "text/plain; charset=utf-8"

// wantText compares an answer of the book's routes byte for byte.
func wantText(t *testing.T, n *node, method, path, want string) {
	t.Helper()
	a := n.must(200, method, path, "")
	if a.body != want {
		t.Errorf("%s %s at %s: %q, want %q", method, path, n.ID, a.body, want)
	}
	if got := a.header.Get("Content-Type"); got != plainText {
		t.Errorf("%s %s at %s: Content-Type %q, want %q", method, path, n.ID, got, plainText)
	}
}

// The book's session runs on two nodes. An entry added on one can be read on both.
func TestE2EBookOnTwoNodes(t *testing.T) {
	g := newGroup(t, 2)
	n1, n2 := g.nodes[0], g.nodes[1]

	wantText(t, n1, "GET", "/entries?list=bob&date=2018-12-19", "")
	wantText(t, n1, "POST", "/add_entry?list=bob&date=2018-12-19&title=Dentist", "OK")
	wantText(t, n2, "POST", "/add_entry?list=bob&date=2018-12-19&title=Shopping+list%20two", "OK")
	wantText(t, n2, "POST", "/add_entry?list=bob&date=2018-12-20&title=Movies", "OK")
	wantText(t, n1, "POST", "/add_entry?list=alice&date=2018-12-19&title=Caf%C3%A9", "OK")
	for _, n := range g.nodes {
		wantText(t, n, "GET", "/entries?list=bob&date=2018-12-19", "2018-12-19 Dentist\n2018-12-19 Shopping list two")
		wantText(t, n, "GET", "/entries?list=bob&date=2018-12-20", "2018-12-20 Movies")
		wantText(t, n, "GET", "/entries?list=alice&date=2018-12-19", "2018-12-19 Café")
		wantText(t, n, "GET", "/entries?list=bob&date=2018-12-21", "")
	}

	// A done entry is still listed, and a form body works like a query string.
	n1.must(200, "PATCH", "/v1/lists/bob/entries/1", `{"done":true}`, "Content-Type", "application/merge-patch+json")
	wantText(t, n2, "GET", "/entries?list=bob&date=2018-12-19", "2018-12-19 Dentist\n2018-12-19 Shopping list two")
	a := n2.must(200, "POST", "/add_entry", "list=carol&date=2018-12-19&title=By+form", "Content-Type", "application/x-www-form-urlencoded")
	if a.body != "OK" {
		t.Errorf("a form body: %q", a.body)
	}
	wantText(t, n1, "GET", "/entries?list=carol&date=2018-12-19", "2018-12-19 By form")

	for path, says := range map[string]string{
		"/add_entry?list=bob&date=2018-12-19":               "title",
		"/add_entry?date=2018-12-19&title=x":                "list",
		"/add_entry?list=bob&date=2018-02-29&title=x":       "date",
		"/add_entry?list=..%2Fout&date=2018-12-19&title=x":  "list",
		"/add_entry?list=bob&date=2018-12-19&title=a&list=": "list",
	} {
		a := n1.must(400, "POST", path, "")
		if a.header.Get("Content-Type") != plainText || strings.Contains(strings.TrimSpace(a.body), "\n") || !strings.Contains(a.body, says) {
			t.Errorf("POST %s: %q should say in one line of text what is wrong with %s", path, a.body, says)
		}
	}
}

// With one of two nodes down, writes fail but existing entries can be read.
func TestE2ETwoNodesLoseOne(t *testing.T) {
	t.Parallel()
	skipInShortRace(t)
	g := newGroup(t, 2)
	n1, n2 := g.nodes[0], g.nodes[1]
	wantText(t, n1, "POST", "/add_entry?list=bob&date=2018-12-19&title=Dentist", "OK")
	wantText(t, n2, "GET", "/entries?list=bob&date=2018-12-19", "2018-12-19 Dentist")

	n1.Kill()
	refused := "Lost" // each attempt has its own title
	waitFor(t, "n2 to answer 503 to a write", func() error {
		refused += "x"
		return wantStatus(503)(n2.do("POST", "/add_entry?list=bob&date=2018-12-19&title="+refused, ""))
	})
	a := n2.must(200, "GET", "/entries?list=bob&date=2018-12-19", "")
	if a.body != "2018-12-19 Dentist" || a.header.Get("Todod-Consistency") != "stale" {
		t.Errorf("the survivor answers %q at %q", a.body, a.header.Get("Todod-Consistency"))
	}
	if p := n2.must(503, "GET", entriesPath("bob"), "").problem(); p.Code != "no_leader" {
		t.Errorf("a linearizable read without a leader: code %q", p.Code)
	}
	n2.must(200, "GET", "/livez", "")

	n1.start()
	g.waitReady(n1, n2)
	wantText(t, n2, "POST", "/add_entry?list=bob&date=2018-12-19&title=Back", "OK")
	// A write that got 504 may have been applied. A write that got 503 was not.
	for _, n := range g.nodes {
		body := n.must(200, "GET", "/entries?list=bob&date=2018-12-19", "").body
		if !strings.HasPrefix(body, "2018-12-19 Dentist") || !strings.HasSuffix(body, "2018-12-19 Back") {
			t.Errorf("node %s: %q; want Dentist first and Back last", n.ID, body)
		}
		if strings.Contains(body, refused) {
			t.Errorf("%s has the write that got 503: %q", n.ID, body)
		}
	}
}
