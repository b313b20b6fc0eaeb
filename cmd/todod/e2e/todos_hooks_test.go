package e2e_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// changeReceiver is a webhook that can be down.
type changeReceiver struct {
	mu       sync.Mutex
	down     bool
	refused  int
	ids      map[string]bool
	items    []string // of the first arrival of each ID
	requests []signedRequest
}

type signedRequest struct {
	Body    string            `json:"body"`
	Headers map[string]string `json:"headers"`
}

func (c *changeReceiver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	var in struct {
		Type string
		Data api.Change
	}
	if json.Unmarshal(body, &in) != nil || in.Type != "change" {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.down {
		c.refused++
		http.Error(w, "nobody at "+r.URL.Path, http.StatusServiceUnavailable)
		return
	}
	headers := map[string]string{}
	for name := range r.Header {
		headers[name] = r.Header.Get(name)
	}
	c.requests = append(c.requests, signedRequest{string(body), headers})
	for _, it := range in.Data.Items {
		text := it.Op + " " + it.List
		if it.Entry != nil {
			text += " " + it.Entry.Title
		}
		if !c.ids[headers["Webhook-Id"]] {
			c.items = append(c.items, text)
		}
	}
	c.ids[headers["Webhook-Id"]] = true
}

// await waits until done, which runs under the lock, returns true.
func (c *changeReceiver) await(t *testing.T, what string, done func() bool) {
	t.Helper()
	waitFor(t, what, func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		if !done() {
			return fmt.Errorf("%d refused, and got %q", c.refused, c.items)
		}
		return nil
	})
}

// Eve's receiver is down while Ann writes, withdraws one list, and the leader dies. The next leader sends the rest in order.
func TestE2EChangesThroughAFailover_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	skipInShortRace(t)
	p := &accounts{startGroup(t, 3, func(n *node) { n.Args = append(n.Args, "--private-targets", "--log-level", "debug") }), map[string]string{}, map[string]string{}}
	leader := p.leader()
	rest := p.others(leader)
	for _, pair := range [][2]string{{"", "ann"}, {"ann", "eve"}} {
		code := p.code(p.as(pair[0], leader, 200, "POST", "/v1/people", `{"name":"`+pair[1]+`"}`))
		p.secrets[pair[1]] = sessionCookie(p.as("", leader, 200, "POST", "/v1/welcome", `{"code":"`+code+`","password":"`+testPassword+`"}`))
	}
	const secretPath = "a-path-that-only-eve-knows"
	c := &changeReceiver{ids: map[string]bool{}}
	receiver := httptest.NewServer(c)
	t.Cleanup(receiver.Close)
	for _, list := range []string{"home", "gifts"} {
		p.as("ann", leader, 204, "PUT", "/v1/lists/"+list+"/shares/eve", `{"may":"read"}`)
	}
	var target api.MadeTarget
	must(t, json.Unmarshal([]byte(p.as("eve", leader, 200, "POST", "/v1/reminders/targets", `{"kind":"webhook","address":"`+receiver.URL+"/"+secretPath+`"}`).body), &target))
	waitFor(t, "the switch", func() error { // the version of the cluster may still rise
		a, err := leader.do("PUT", "/v1/reminders/targets/"+target.ID+"/changes", `{"lists":[]}`, "Authorization", "Bearer "+p.secrets["eve"])
		if err == nil && a.status != http.StatusNoContent {
			err = fmt.Errorf("%d %s", a.status, a.body)
		}
		return err
	})
	add := func(at *node, list, title string) {
		p.as("ann", at, 201, "POST", "/v1/lists/"+list+"/entries", `{"title":"`+title+`"}`)
	}
	add(leader, "home", "Käse")
	c.await(t, "the first change", func() bool { c.down = len(c.items) > 0; return c.down })
	add(leader, "gifts", "Bike")
	add(leader, "diary", "Private")
	add(leader, "home", "Bins")
	c.await(t, "a failure", func() bool { return c.refused > 0 })
	p.waitLogged("a change was not delivered")
	p.as("ann", leader, 204, "DELETE", "/v1/lists/gifts/shares/eve", "")
	leader.Kill()
	next := rest[0]
	waitFor(t, "a leader", func() error {
		return wantStatus(200)(next.do("GET", "/v1/lists", "", "Authorization", "Bearer "+p.secrets["ann"]))
	})
	add(next, "home", "Milk")
	c.await(t, "the other changes", func() bool { c.down = false; return slices.Contains(c.items, "add ann/home Milk") })

	c.mu.Lock()
	items, requests := slices.Clone(c.items), slices.Clone(c.requests)
	c.mu.Unlock()
	if want := []string{"add ann/home Käse", "add ann/home Bins", "delete_list ann/gifts", "add ann/home Milk"}; !slices.Equal(items, want) {
		t.Errorf("got %q, want %q", items, want)
	}
	seen := p.as("ann", next, 200, "GET", "/v1/audit", "").body + p.as("ann", next, 200, "GET", "/v1/backup", "").body + p.logs()
	if strings.Contains(seen, secretPath) || strings.Contains(seen, strings.TrimPrefix(target.Secret, "whsec_")) {
		t.Error("a log, the audit log or a backup has the webhook's path or key")
	}
	t.Run("standardwebhooks", func(t *testing.T) { verifySignatures(t, target.Secret, requests) })
}

// verifySignatures lets the reference library check each request, and reject it with another body.
func verifySignatures(t *testing.T, secret string, requests []signedRequest) {
	all, err := json.Marshal(requests)
	must(t, err)
	d := newDevice(t, map[string]string{"package.json": "{}", "verify.cjs": `const { Webhook } = require("standardwebhooks")
const hook = new Webhook(process.argv[2])
for (const { body, headers } of JSON.parse(process.argv[3])) {
  console.log(hook.verify(body, headers).type)
  require("assert").throws(() => hook.verify(body + " ", headers))
}`})
	need.NPM(t, d.dir, "standardwebhooks@1.4.2")
	if got := d.run("node", "verify.cjs", secret, string(all)); got != strings.Repeat("change\n", len(requests)) {
		t.Errorf("of %d requests it accepts %q", len(requests), got)
	}
}
