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
			t.Errorf("%s: %v", b, err)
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

// An alarm fires once, and any redelivery to a webhook has the same ID. This holds if the leader dies just before, after or
// during delivery, and if all nodes were down at the due time.
func TestE2ERemindersThroughFailovers(t *testing.T) {
	g := startGroup(t, 3, func(n *node) { n.Args = append(n.Args, "--private-targets") })
	h := newWebhook(t)
	if a, err := g.nodes[1].request(t.Context(), "POST", "/v1/reminders/targets", `{"kind":"webhook","address":"`+h.URL+`"}`); err != nil || a.status != 200 {
		t.Fatal(a, err)
	}
	remind := func(title string, in time.Duration) time.Time {
		t.Helper()
		at := time.Now().Add(in).UTC().Truncate(time.Second)
		body := fmt.Sprintf(`{"title":%q,"remind":[%q]}`, title, at.Format(time.RFC3339))
		if a, err := g.leader().request(t.Context(), "POST", "/v1/lists/bob/entries", body); err != nil || a.status != 201 {
			t.Fatal(a, err)
		}
		return at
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

	at := remind("before", 3*time.Second)
	leader := g.leader()
	<-time.After(time.Until(at.Add(-100 * time.Millisecond)))
	leader.Kill()
	arrived("before")
	revive(leader)

	// The leader dies during the webhook call, so the delivery is not recorded.
	var once sync.Once
	killed := make(chan *node, 1)
	leader = g.leader()
	h.mu.Lock()
	h.onMessage = func(title string) {
		if title == "during" {
			once.Do(func() { leader.Kill(); killed <- leader })
		}
	}
	h.mu.Unlock()
	remind("during", 2*time.Second)
	arrived("during")
	revive(<-killed)
	waitFor(t, "the message to be sent again", func() error {
		if n, _ := h.ids("during"); n < 2 {
			return fmt.Errorf("got %d messages, want 2", n)
		}
		return nil
	})

	due := remind("all off", 2*time.Second)
	for _, n := range g.nodes {
		n.Kill()
	}
	<-time.After(time.Until(due.Add(time.Second)))
	revive(g.nodes...)
	arrived("all off")

	rang := g.firedAlarms()
	for _, title := range []string{"before", "during", "all off"} {
		n, ids := h.ids(title)
		if len(rang[title]) != 1 || ids != 1 || n > 2 {
			t.Errorf("%s: got %d alarms and %d messages with %d IDs, want 1 alarm and at most 2 messages with 1 ID", title, len(rang[title]), n, ids)
		}
	}
	if !rang["all off"][0].Equal(due) {
		t.Errorf("got alarm time %s, want %s", rang["all off"][0], due)
	}
}
