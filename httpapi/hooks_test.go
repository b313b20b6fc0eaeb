package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
	"todod/server/reminders"
)

// withHooks runs f in a household in which everybody's webhook gets all their changes.
func withHooks(t *testing.T, f func(h *household)) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		for _, name := range householders {
			h.addHook(name)
			h.must(name, "PUT", h.changesPath(name), `{"lists":[]}`)
		}
		f(h)
	})
}

// wantChanges lets time pass, and compares what has arrived at a webhook.
func (h *household) wantChanges(d time.Duration, to, want string) []hookPost {
	h.t.Helper()
	h.pass(d)
	posts, got := slices.DeleteFunc(h.hooks.take(), func(p hookPost) bool { return p.to != to }), []string(nil)
	for _, p := range posts {
		var in struct {
			Type string
			Data struct {
				By    string
				Items []struct {
					api.BatchChange
					Completed bool
				}
			}
		}
		if err := json.Unmarshal([]byte(p.body), &in); err != nil {
			h.t.Fatalf("%v in %s", err, p.body)
		}
		if p.err != nil {
			continue
		}
		if in.Type != "change" {
			got = append(got, in.Type)
		}
		for _, it := range in.Data.Items {
			text := fmt.Sprint(in.Data.By, " ", it.Op, " ", it.List)
			if it.Entry != nil {
				text += " " + it.Entry.Title
			}
			if it.Completed {
				text += " completed"
			}
			got = append(got, text)
		}
	}
	if strings.Join(got, ", ") != want {
		h.t.Errorf("%s got %q, want %q", to, strings.Join(got, ", "), want)
	}
	return posts
}

func (h *household) firstTarget(who string) api.Target {
	var all api.Reminders
	h.must(who, "GET", "/v1/reminders", "").decode(&all)
	return all.Targets[0]
}

func TestHookSwitch(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.addHook("bob")
		path := h.changesPath("bob")
		h.as("bob", "PUT", path, `{"lists":[]}`).want(http.StatusConflict, "") // version 1
		h.upgrade()
		h.must("ann", "POST", "/v1/lists/diary/entries", `{"title":"private"}`)
		h.must("ann", "PUT", "/v1/lists/home/shares/bob", `{"may":"read"}`)
		h.must("ann", "POST", "/v1/reminders/targets", `{"kind":"ntfy","address":"https://ntfy.example/a"}`)
		h.as("ann", "PUT", h.changesPath("ann"), `{"lists":[]}`).want(http.StatusConflict, "")
		h.as("ann", "PUT", path, `{"lists":[]}`).want(http.StatusNotFound, "")
		h.as("bob", "PUT", path, `{"lists":["ann/diary"]}`).want(http.StatusNotFound, "")
		h.as("bob", "PUT", path, `{}`).want(http.StatusBadRequest, "")
		h.as("bob", "PUT", path, `{"lists":["a"`+strings.Repeat(`,"a"`, 100)+`]}`).want(http.StatusBadRequest, "")
		if got := h.firstTarget("bob").Changes; got != nil {
			t.Errorf("refused requests left %+v", got)
		}

		h.must("bob", "PUT", path, `{"lists":["ann/home"]}`)
		h.must("bob", "PUT", path, `{"lists":["ann/home"]}`)
		if audit := h.must("ada", "GET", "/v1/audit", "").body; strings.Count(audit, `"who":"bob","action":"send changes"`) != 1 {
			t.Errorf("the audit log is %s", audit)
		}
		h.must("ann", "PATCH", "/v1/lists/home", `{"name":"house"}`)
		h.must("bob", "POST", "/v1/lists/own/entries", `{"title":"not chosen"}`)
		h.must("ann", "POST", "/v1/lists/house/entries", `{"title":"Bins"}`)
		h.wantChanges(time.Second, "bob", "ann patch_list ann/house, ann add ann/house Bins")
		if got := h.firstTarget("bob").Changes; got == nil || got.All || !slices.Equal(got.Lists, []string{"ann/house"}) {
			t.Errorf("the target shows %+v", got)
		}
		h.must("ann", "DELETE", "/v1/lists/house/shares/bob", "")
		if got := h.firstTarget("bob").Changes; got == nil || got.All || got.Lists != nil {
			t.Errorf("without the share, the target shows %+v", got)
		}
		h.wantChanges(time.Second, "bob", "ann delete_list ann/house")
		h.must("bob", "DELETE", path, "")
		h.must("bob", "POST", "/v1/lists/own/entries", `{"title":"while it is off"}`)
		h.must("bob", "PUT", path, `{"lists":[]}`)
		h.must("bob", "POST", "/v1/lists/own/entries", `{"title":"mine"}`)
		h.wantChanges(time.Second, "bob", "bob add own mine")
	})
}

func TestHookBodies(t *testing.T) {
	withHooks(t, func(h *household) {
		w, _ := h.node.replica.Window()
		h.must("ann", "POST", "/v1/lists/l/entries", remindIn("once", 30*time.Second))
		posts := h.wantChanges(time.Minute, "ann", "ann add l once") // and no reminder
		_, data, _ := strings.Cut(h.as("ann", "GET", fmt.Sprint("/v1/events?since=", w.Rev), "").body, "\ndata: ")
		if data, _, _ = strings.Cut(data, "\n"); len(posts) != 1 || !strings.HasSuffix(posts[0].body, `,"data":`+data+"}") {
			t.Errorf("got %+v, but the stream has %s", posts, data)
		}
		h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"daily","date":"2000-01-01","repeat":"FREQ=DAILY"}`)
		for _, body := range []string{`{"done":true}`, `{"notes":"n"}`, `{"done":false}`} {
			h.must("ann", "PATCH", "/v1/lists/l/entries/1", body)
		}
		h.must("ann", "PATCH", "/v1/lists/l/entries/2", `{"done":true}`)
		h.must("ann", "PATCH", "/v1/lists/l/entries/2", `{"notes":"n"}`)
		posts = h.wantChanges(time.Second, "ann", "ann add l daily, ann patch l once completed, ann patch l once, ann patch l once, ann patch l daily completed, ann patch l daily")
		for i := 1; i < len(posts); i++ {
			if gap := posts[i].at.Sub(posts[i-1].at); gap < time.Second/10 || posts[i].id == posts[i-1].id {
				t.Errorf("message %d came %v after the last, with the ID %s", i, gap, posts[i].id)
			}
		}
		op := `{"op":"add","list":"l","title":"x","notes":"` + strings.Repeat("n", 4000) + `"}`
		h.must("ann", "POST", "/v1/batch", `{"commands":[`+op+strings.Repeat(","+op, 69)+`]}`)
		posts = h.wantChanges(time.Second, "ann", "ann add l"+strings.Repeat(", ann add l", 69))
		if len(posts) != 1 || !strings.Contains(posts[0].body, `{"op":"add","list":"l","id":72}`) {
			t.Errorf("280 kB of changes gave %.300v", posts)
		}
	})
}

func TestHookRetries(t *testing.T) {
	withHooks(t, func(h *household) {
		add := func(title string) { h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"`+title+`"}`) }
		h.hooks.fail("ann", &reminders.Failed{Reason: "it answered 503", Status: 503})
		add("a")
		add("b")
		posts, gaps := h.wantChanges(40*time.Minute, "ann", ""), []int(nil)
		for i := 1; i < len(posts); i++ {
			gaps = append(gaps, int(posts[i].at.Sub(posts[i-1].at).Seconds()))
			if posts[i].id != posts[0].id || posts[i].body != posts[0].body {
				t.Errorf("attempt %d is %+v, and the first was %+v", i, posts[i], posts[0])
			}
		}
		if want := []int{1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 600, 600}; !slices.Equal(gaps, want) || h.firstTarget("ann").LastError != "it answered 503" {
			t.Errorf("the pauses are %v, want %v; the target is %+v", gaps, want, h.firstTarget("ann"))
		}
		h.hooks.answers(nil)
		h.wantChanges(10*time.Minute, "ann", "ann add l a, ann add l b")

		h.hooks.fail("ann", &reminders.Failed{Reason: "it answered 400", Final: true})
		add("skipped")
		h.wantChanges(time.Minute, "ann", "")
		h.hooks.fail("ann", &reminders.Failed{Reason: "it answered 410", Gone: true})
		add("c")
		add("d")
		if posts := h.wantChanges(time.Hour, "ann", ""); len(posts) != 1 || h.firstTarget("ann").Off != "it answered 410" {
			t.Errorf("after 410 there were %d attempts, and the target is %+v", len(posts), h.firstTarget("ann"))
		}
		h.hooks.answers(nil)
		h.must("ann", "POST", strings.TrimSuffix(h.changesPath("ann"), "changes")+"test", "")
		h.wantChanges(time.Minute, "ann", "reset, ann add l c, ann add l d")
	})
}

// A new leader repeats what the cursor does not cover yet, with the same IDs. A restore gives one reset.
func TestHookCursorAndReset(t *testing.T) {
	withHooks(t, func(h *household) {
		h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"a"}`)
		first := h.wantChanges(time.Second, "ann", "ann add l a")
		h.stop()
		h.start()
		if again := h.wantChanges(6*time.Second, "ann", "ann add l a"); len(first) != 1 || len(again) != 1 || again[0].id != first[0].id {
			t.Errorf("%+v came again as %+v", first, again)
		}
		h.stop()
		h.start()
		h.wantChanges(time.Minute, "ann", "")
		h.restore(h.must("ada", "GET", "/v1/backup", "").body)
		h.wantChanges(time.Minute, "ann", "reset")
		h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"b"}`)
		h.wantChanges(time.Minute, "ann", "ann add l b")
	})
}

func TestHangingHookDelaysNothingElse(t *testing.T) {
	withHooks(t, func(h *household) {
		h.hooks.answers(func(ctx context.Context, to string) error {
			if to == "bob" {
				<-ctx.Done()
			}
			return ctx.Err()
		})
		h.must("ann", "PUT", "/v1/lists/l/shares/bob", `{"may":"read"}`)
		h.pass(time.Second)
		h.hooks.take()
		h.must("ann", "POST", "/v1/lists/l/entries", remindIn("a", 2*time.Second))
		h.wantChanges(time.Second, "ann", "ann add l a")
		if got := slices.Sorted(slices.Values(h.pass(2 * time.Second))); !slices.Equal(got, []string{"ann a", "bob a"}) {
			t.Errorf("the reminders are %q", got)
		}
	})
}
