package e2e_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// The leader dies while it sends a notice, and before a snooze ends. The next one sends the notice again with its ID, and rings
// the snooze once.
func TestE2ENoticeAndSnoozeThroughAFailover_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	skipInShortRace(t)
	p := &accounts{startGroup(t, 3, func(n *node) { n.Args = append(n.Args, "--private-targets") }), map[string]string{}, map[string]string{}}
	leader := p.leader()
	follower := p.others(leader)[0]
	for _, pair := range [][2]string{{"", "ann"}, {"ann", "eve"}} {
		code := p.code(p.as(pair[0], leader, 200, "POST", "/v1/people", `{"name":"`+pair[1]+`"}`))
		p.secrets[pair[1]] = sessionCookie(p.as("", leader, 200, "POST", "/v1/welcome", `{"code":"`+code+`","password":"`+testPassword+`"}`))
	}
	var mu sync.Mutex
	var kill sync.Once
	ids := map[string][]string{} // by the text of the message
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var in struct{ Type, Title, Message string }
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
			t.Error(err)
		}
		if in.Type == "notice" {
			kill.Do(func() { leader.Kill() })
		}
		mu.Lock()
		defer mu.Unlock()
		about, _, _ := strings.Cut(in.Message, "\n")
		ids[in.Title+": "+about] = append(ids[in.Title+": "+about], r.Header.Get("Webhook-Id"))
	}))
	t.Cleanup(hook.Close)

	p.as("ann", follower, 204, "PUT", "/v1/lists/home/shares/eve", `{"may":"write"}`)
	p.as("ann", follower, 201, "POST", "/v1/lists/home/entries", `{"title":"Bins"}`)
	p.as("eve", follower, 200, "POST", "/v1/reminders/targets", `{"kind":"webhook","address":"`+hook.URL+`","notices":true}`)
	eve, err := api.NewClient([]string{follower.HTTP}, api.Options{Tokens: map[string]string{follower.HTTP: p.secrets["eve"]}})
	if err != nil {
		t.Fatal(err)
	}
	defer eve.Close()
	waitFor(t, "the snooze", func() error { return eve.Snooze(t.Context(), "ann/home", 1, time.Now().Add(2*time.Second)) })
	_, _ = follower.do("PATCH", "/v1/lists/home/entries/1", `{"assignee":"eve"}`, "Authorization", "Bearer "+p.secrets["ann"]) // the answer may die with the leader

	waitFor(t, "the messages", func() error {
		all, err := eve.Reminders(t.Context())
		mu.Lock()
		defer mu.Unlock()
		if len(all.Snoozed) > 0 || len(ids["Bins: assigned to you by ann, ann/home"]) < 2 || len(ids["Bins: ann/home"]) == 0 {
			return cmp.Or(err, fmt.Errorf("got %v", ids))
		}
		return err
	})
	mu.Lock()
	defer mu.Unlock()
	for text, all := range ids {
		if len(slices.Compact(all)) != 1 {
			t.Errorf("%q came with several IDs", text)
		}
	}
}
