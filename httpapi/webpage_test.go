package httpapi

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"todod/server"
)

const asBrowser = "Accept: text/html,application/xhtml+xml,*/*;q=0.8"

// initialData returns the JSON embedded in a document.
func initialData(t *testing.T, a *answer) (data struct {
	Last, Order string
	Members     []map[string]string
	Lists       []struct{ Name string }
	Entries     []struct{ Title, List string }
}) {
	t.Helper()
	a.want(200, "").has("Content-Type", "text/html; charset=utf-8").has("Cache-Control", "no-store")
	text := between(a.body, `<script type="application/json" id="start">`, "</script>")
	if err := json.Unmarshal([]byte(text), &data); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
	return data
}

// Browsers ask for HTML by name. curl and programs do not, and get text.
func TestHome(t *testing.T) {
	w := newWorld(t)
	initialData(t, w.do("GET", "/", "", asBrowser))
	for _, accept := range []string{"Accept: */*", "Accept: application/json"} {
		w.do("GET", "/", "", accept).want(200, strings.TrimSuffix(homeText, "\n")).has("Content-Type", "text/plain; charset=utf-8").has("Vary", "Accept")
	}
	w.do("GET", "/", "").contains("/v1/lists/{list}/values/{key}").contains("/v1/cluster")
	w.do("HEAD", "/", "").want(200, "")
	w.do("POST", "/", "").line(404, "not found")
	w.do("GET", "/index.html", "").line(404, "not found")
}

// The document has the rows that its address shows, so that a browser draws them without a further request.
func TestPageEmbedsInitialRows(t *testing.T) {
	now := time.Date(2018, 12, 19, 12, 0, 0, 0, time.UTC)
	w := newWorld(t, func(c *Config) { c.Now = func() time.Time { return now } })
	const evil = "</script><script>alert(1)</script>"
	w.add("bob", "later", "2018-12-24")
	w.add("bob", evil, "2018-12-19")
	w.add("ann", "late", "2018-12-01")
	w.add("ann", "undated", "")
	w.do("POST", "/v1/lists/ann/entries", `{"title":"done","date":"2018-12-02","done":true}`).want(201, "")
	w.do("POST", "/v1/lists/bob/entries/2/place", `{"first":true}`).want(200, "")

	for path, want := range map[string]string{
		"/": `late|` + evil, "/upcoming": `late|` + evil, "/list/bob": evil + "|later", "/list/ann": "late|undated", "/list/ann/2": "late|undated", "/list/none": "", "/shell": "",
	} {
		data := initialData(t, w.do("GET", path, "", asBrowser))
		var titles []string
		for _, e := range data.Entries {
			titles = append(titles, e.Title)
		}
		if got := strings.Join(titles, "|"); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
		if (data.Last != "7.6" || len(data.Lists) != 2) != (path == "/shell") {
			t.Errorf("%s embeds %+v, want the position 7.6 and two lists only in /shell", path, data)
		}
	}
	w.do("GET", "/list/a%2Fb", "").line(400, "list")
	w.do("GET", "/list/bob/x", "").line(400, "id")
}

// The page may run its own script and connect to the current members.
func TestPageContentSecurityPolicy(t *testing.T) {
	w := newWorld(t)
	w.node.set(func(g *groupState) {
		g.cluster.Members = []server.Member{{ID: "n1", HTTP: "10.0.0.1:5454"}, {ID: "n2", HTTP: "10.0.0.2:80"}}
	})
	a := w.do("GET", "/", "", asBrowser)
	policy := a.header.Get("Content-Security-Policy")
	for _, part := range []string{"default-src 'none'", "script-src 'sha256-", "style-src 'sha256-", "require-trusted-types-for 'script'", "frame-ancestors 'none'",
		"connect-src 'self' http://10.0.0.1:5454 http://10.0.0.2"} {
		if !strings.Contains(policy, part) {
			t.Errorf("the policy lacks %s: %s", part, policy)
		}
	}
	if strings.Contains(policy, "unsafe") {
		t.Errorf("the policy is %s", policy)
	}
	if data := initialData(t, a); fmt.Sprint(data.Members) != "[map[http:10.0.0.1:5454 id:n1] map[http:10.0.0.2:80 id:n2]]" {
		t.Errorf("the members are %v", data.Members)
	}
	for path, kind := range map[string]string{"/sw.js": "text/javascript", "/icon.svg": "image/svg+xml", "/manifest.webmanifest": "application/manifest+json"} {
		w.do("GET", path, "").want(200, "").has("Content-Type", kind)
	}
}

// Service workers of release 0.2.0 cache only the shell and the screens that it names. Its ETag follows all that it contains.
func TestShell(t *testing.T) {
	p := newPeople(t, "ann", "eve")
	tags := map[string]bool{}
	changed := func(who, path string, headers ...string) *answer {
		t.Helper()
		a := p.as(who, "GET", path, "", headers...).want(200, "")
		tag := a.header.Get("ETag")
		if tags[tag] {
			t.Errorf("%s of %s with %v has the ETag of another document", path, who, headers)
		}
		tags[tag] = true
		p.as(who, "GET", path, "", append(headers, "If-None-Match: "+tag)...).want(304, "")
		return a
	}
	if body := changed("ann", "/shell").body; strings.Contains(body, "<script src") || !strings.Contains(body, "/screens.js?v=") {
		t.Error("the shell is not complete")
	}
	changed("eve", "/shell")
	changed("", "/shell")
	changed("ann", "/shell", "Accept-Language: de")
	p.node.set(func(g *groupState) { g.cluster.Members = []server.Member{{ID: "n9", HTTP: "10.0.0.9:5454"}} })
	changed("ann", "/shell")

	script := between(changed("ann", "/shell?script=linked", "Accept-Language: de").body, `<script src="`, `"`)
	a := p.do("GET", script, "").want(200, "").has("Cache-Control", "max-age=31536000, immutable")
	if !strings.Contains(a.body, "Papierkorb") || strings.Contains(a.body, "Nothing left for today") || strings.Contains(a.body, "stimmberechtigten") {
		t.Error("the German script must have only German texts, and none of the screens on demand")
	}
}
