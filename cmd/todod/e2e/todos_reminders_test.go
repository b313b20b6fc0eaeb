package e2e_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// webhook is a webhook that records its messages.
type webhook struct {
	*httptest.Server
	mu        sync.Mutex
	got       map[string][]string // the IDs of the messages with each title
	onMessage func(title string)  // called during the request; optional
}

func newWebhook(t *testing.T) *webhook {
	h := &webhook{got: map[string][]string{}}
	h.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in struct {
			Data struct{ Reminders []struct{ Title string } }
		}
		b, _ := io.ReadAll(r.Body)
		if err := json.Unmarshal(b, &in); err != nil {
			t.Errorf("the webhook got %s, which is no JSON: %v", b, err)
		}
		for _, one := range in.Data.Reminders {
			h.mu.Lock()
			h.got[one.Title] = append(h.got[one.Title], r.Header.Get("Webhook-Id"))
			when := h.onMessage
			h.mu.Unlock()
			if when != nil {
				when(one.Title)
			}
		}
	}))
	t.Cleanup(h.Close)
	return h
}

// ids returns how many messages with a title came, and how many different IDs they had.
func (h *webhook) ids(title string) (messages, ids int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	all := slices.Clone(h.got[title])
	slices.Sort(all)
	return len(all), len(slices.Compact(all))
}

// firedAlarms returns the alarm times of each to-do since the cluster was created.
func (g *group) firedAlarms() map[string][]time.Time {
	g.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	last := g.leader()
	all := map[string][]time.Time{}
	c, err := api.NewClient([]string{last.HTTP}, api.Options{})
	if err != nil {
		g.t.Fatal(err)
	}
	defer c.Close()
	// A sentinel entry marks the end of the changes to read.
	end := fmt.Sprint("end ", time.Now().UnixNano())
	if _, _, err := c.AddEntry(ctx, "end", api.NewEntry{Title: end}, api.WriteOptions{}); err != nil {
		g.t.Fatal(err)
	}
	for change, err := range c.Watch(ctx, "", "0") {
		if err != nil {
			g.t.Fatal(err)
		}
		for _, it := range change.Items {
			if it.Reminder != nil {
				all[it.Entry.Title] = append(all[it.Entry.Title], it.Reminder.At)
			}
			if it.Entry != nil && it.Entry.Title == end {
				return all
			}
		}
	}
	g.t.Fatal("the changes ended")
	return nil
}

// An alarm fires once, and any redelivery to a webhook has the same ID. This holds if the leader dies before the alarm or
// during delivery, and if all nodes were down at the due time.
func TestE2ERemindersThroughFailovers_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	g := startGroup(t, 3, func(n *node) { n.Args = append(n.Args, "--private-targets") })
	h := newWebhook(t)
	if a, err := g.nodes[1].request(t.Context(), "POST", "/v1/reminders/targets", `{"kind":"webhook","address":"`+h.URL+`"}`); err != nil || a.status != 200 {
		t.Fatalf("adding the webhook gave %v, %v; want status 200", a, err)
	}
	// remind adds a to-do whose alarm is still ahead once the write is acknowledged. On a slow machine it tries again, further ahead.
	remind := func(name string) (title string, at time.Time) {
		t.Helper()
		for ahead := 2 * time.Second; ; ahead *= 2 {
			title, at = fmt.Sprint(name, " ", ahead), time.Now().Add(ahead).UTC().Truncate(time.Second)
			body := fmt.Sprintf(`{"title":%q,"remind":[%q]}`, title, at.Format(time.RFC3339))
			if a, err := g.leader().request(t.Context(), "POST", "/v1/lists/bob/entries", body); err != nil || a.status != 201 {
				t.Fatalf("adding the to-do gave %v, %v; want status 201", a, err)
			}
			if time.Now().Before(at) {
				return title, at
			}
		}
	}
	arrived := func(title string) {
		t.Helper()
		waitFor(t, title+" to arrive", func() error {
			if n, _ := h.ids(title); n == 0 {
				return fmt.Errorf("no message yet")
			}
			return nil
		})
	}
	revive := func(nodes ...*node) {
		t.Helper()
		for _, n := range nodes {
			n.start()
		}
		g.waitReady(nodes...)
	}

	before, _ := remind("before")
	leader := g.leader()
	leader.Kill()
	arrived(before)
	revive(leader)

	// The leader dies during the webhook call, so the delivery is not recorded. The call waits until the test knows the title.
	var once sync.Once
	var during string
	known, killed := make(chan struct{}), make(chan *node, 1)
	h.mu.Lock()
	h.onMessage = func(title string) {
		select {
		case <-known:
		case <-t.Context().Done():
			return
		}
		if title == during {
			once.Do(func() { leader.Kill(); killed <- leader })
		}
	}
	h.mu.Unlock()
	during, _ = remind("during")
	leader = g.leader()
	close(known)
	arrived(during)
	revive(<-killed)
	waitFor(t, "the message to be sent again", func() error {
		if n, _ := h.ids(during); n < 2 {
			return fmt.Errorf("got %d messages, want 2", n)
		}
		return nil
	})

	allOff, due := remind("all off")
	for _, n := range g.nodes {
		n.Kill()
	}
	waitFor(t, "the alarm to be overdue", func() error {
		if left := time.Until(due); left > 0 {
			return fmt.Errorf("it is due in %s", left)
		}
		return nil
	})
	revive(g.nodes...)
	arrived(allOff)

	rang := g.firedAlarms()
	for _, title := range []string{before, during, allOff} {
		n, ids := h.ids(title)
		if len(rang[title]) != 1 || ids != 1 || n > 2 {
			t.Fatalf("%s: got %d alarms and %d messages with %d IDs, want 1 alarm and at most 2 messages with 1 ID", title, len(rang[title]), n, ids)
		}
	}
	if !rang[allOff][0].Equal(due) {
		t.Errorf("got alarm time %s, want %s", rang[allOff][0], due)
	}
}
