package changes

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/apitest"
	"todod/server"
)

const overAMinute = 61 * time.Second

func TestEventsLeaveOutPurgedToDos(t *testing.T) {
	cases := []struct{ name, script, want string }{
		{"alone", "add l secret; add l milk; erase l 1", "add l milk; delete l; purge l"},
		{"with its list", "add l secret; purge l; add l milk", "delete_list l; add l milk"},
		{"with the trash", "add l secret; delete l; purge l", "delete_list l; purge_list l"},
		{"after a rename", "add l secret; rename l m; add l milk; erase m 1", "patch_list m; add l milk; delete m; purge m"},
		{"beside a restored list", "add l secret; add m milk; purge l; delete m; restore m", "add m milk; delete_list l; delete_list m; restore_list m"},
		{"not from a list in the trash", "add l milk; delete l; add l tea", "add l milk; delete_list l; add l tea"},
		{"not from a renamed list", "add l milk; rename l m; add l tea", "add l milk; patch_list m; add l tea"},
	}
	for _, c := range cases {
		// The changes of version 1 name their lists, like those of a cluster without accounts. Later ones have their numbers.
		for _, version := range []uint64{1, 8} {
			apitest.InOldHousehold(t, version, func(h *apitest.Household) {
				h.Script(c.script)
				h.Upgrade()
				h.Pass(overAMinute)
				h.WantEvents(c.name, h.As("ann", "GET", "/v1/events?since=0", "").Body, c.want)
			})
		}
	}
}

func TestEventsKeepAListThatReturnedUnderAnotherName(t *testing.T) {
	apitest.InOldHousehold(t, 1, func(h *apitest.Household) {
		h.Script("add l secret; purge l")
		h.Script("add m milk; delete m")
		h.Must("ann", "POST", "/v1/lists/m/restore?as=back", "")
		h.Upgrade()
		h.Pass(overAMinute)
		h.WantEvents("all lists", h.As("ann", "GET", "/v1/events?since=0", "").Body, "delete_list l; add m milk; delete_list m; restore_list back")
	})
}

func TestPurgedValueIsReadableForAMinute(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		put := h.Must("ann", "PUT", "/v1/lists/l/values/password", "hunter2")
		atRev := "/v1/lists/l/values/password?rev=" + put.Header.Get("Todod-Rev")
		h.Must("ann", "DELETE", "/v1/lists/l/values/password?purge=true", "")

		h.Pass(59 * time.Second)
		h.As("ann", "GET", atRev, "").Want(http.StatusOK, "hunter2")
		h.As("ann", "GET", "/v1/events?since=0", "").Contains("hunter2")

		h.Pass(2 * time.Second)
		h.As("ann", "GET", atRev, "").Want(http.StatusNotFound, "").Contains("deleted permanently")
		watched := h.As("ann", "GET", "/v1/lists/l/events?key=password&since=0", "").Contains(`"uid":"password"`)
		h.WantEvents("the key", watched.Body, "delete l; purge l")
	})
}

func TestEventsKeepTrashedAndLivingValues(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		h.Must("ann", "PUT", "/v1/lists/l/values/lock?ttl=1h", "holder")
		h.Must("ann", "PUT", "/v1/lists/l/values/trashed", "old")
		h.Must("ann", "DELETE", "/v1/lists/l/values/trashed", "")
		h.Pass(overAMinute)
		h.WantEvents("all lists", h.As("ann", "GET", "/v1/events?since=0", "").Body, "add l lock; add l trashed; delete l")
	})
}

func TestValueWithALifetimeIsHiddenAMinuteAfterItsEnd(t *testing.T) {
	const path = "/v1/lists/l/values/token"
	for name, end := range map[string]func(h *apitest.Household){
		"purged":  func(h *apitest.Household) { h.Must("ann", "DELETE", path+"?purge=true", "") },
		"expired": expireToken,
	} {
		apitest.InHousehold(t, func(h *apitest.Household) {
			h.Script("share l")
			atRev := path + "?owner=ann&rev=" + h.Must("ann", "PUT", path+"?ttl=1h", "hunter2").Header.Get("Todod-Rev")
			end(h)
			h.As("bob", "GET", atRev, "").Want(http.StatusOK, "hunter2")

			h.Pass(overAMinute)
			h.As("bob", "GET", atRev, "").Want(http.StatusNotFound, "")
			events := h.As("bob", "GET", "/v1/events?since=0", "").Body
			if strings.Contains(events, "hunter2") || !strings.Contains(events, `"op":"delete"`) {
				t.Errorf("%s: the events are %s, want the delete without the value", name, events)
			}
		})
	}
}

// expireToken sends the command with which the leader ends the lifetime of Ann's first value.
func expireToken(h *apitest.Household) {
	expiry := apitest.One(todo.Op{Kind: todo.Expire, List: "l", ID: 1})
	if _, err := h.Node.Write(h.T.Context(), expiry, server.WriteOptions{Principal: fsm.HashSecret("ann")}); err != nil {
		h.T.Fatal(err)
	}
}

func TestRetryGetsNoPurgedValueFromVersion10(t *testing.T) {
	for version, wantsText := range map[uint64]bool{9: true, 10: false} {
		apitest.InOldHousehold(t, version, func(h *apitest.Household) {
			edit := func() string {
				return h.As("ann", "PATCH", "/v1/lists/l/entries/1", `{"priority":1}`, "Idempotency-Key: the-key-of-the-edit").Body
			}
			h.Must("ann", "PUT", "/v1/lists/l/values/token?ttl=1h", "hunter2")
			edit()
			h.Script("erase l 1")
			h.Pass(overAMinute)
			if got := edit(); strings.Contains(got, "hunter2") != wantsText {
				t.Errorf("at version %d the retry gets %q, want the value: %v", version, got, wantsText)
			}
		})
	}
}

func TestStreamResetsOnlyForAHiddenKeyThatItWatches(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		first := h.Must("ann", "PUT", "/v1/lists/app/values/db/a", "1")
		target := "/v1/lists/app/watch?since=" + strings.Trim(first.Header.Get("Etag"), `"`)
		h.Must("ann", "PUT", "/v1/lists/app/values/locks/x?ttl=1h", "secret")
		h.Must("ann", "POST", "/v1/batch", apitest.BatchOf(
			`{"op":"put","list":"app","key":"db/b","value":"2"}`, `{"op":"put","list":"other","key":"db/b","value":"secret"}`))
		h.Must("ann", "DELETE", "/v1/lists/app/values/locks/x?purge=true", "")
		h.Must("ann", "DELETE", "/v1/lists/other/values/db/b?purge=true", "")
		h.Pass(overAMinute)

		wantValues(h, "another prefix", h.Open("ann", "GET", target+"&prefix=db/", ""), "db/b=2")
		wantValues(h, "the key's prefix", h.Open("ann", "GET", target+"&prefix=locks/", ""), "reset")
	})
}

func TestMoveOfAPurgedToDoComesAsADelete(t *testing.T) {
	apitest.WithHooks(t, func(h *apitest.Household) {
		h.Script("share l; add l secret")
		h.Pass(time.Second)
		h.Hooks.Fail("bob", errors.New("connection refused"))
		h.Must("ann", "POST", "/v1/lists/l/entries/1/move", `{"to":"m"}`)
		h.Script("erase m 1")
		h.Pass(overAMinute)

		for _, c := range []struct{ who, path, want string }{
			{"ann", "/v1/events", "share l; delete l; delete m; purge m"},
			{"ann", "/v1/lists/l/events", "share l; delete l"},
			{"ann", "/v1/lists/m/events", "delete m; purge m"},
			{"bob", "/v1/events", "share ann/l; delete ann/l"},
		} {
			answer := h.As(c.who, "GET", c.path+"?since=0", "")
			h.WantEvents(answer.What, answer.Body, c.want)
		}
	})
}

func TestLateWebhookGetsNoPurgedToDo(t *testing.T) {
	apitest.WithHooks(t, func(h *apitest.Household) {
		h.Hooks.Fail("ann", errors.New("connection refused"))
		h.Script("add l secret; add l milk")
		h.Must("ann", "POST", "/v1/lists/l/entries/1/move", `{"to":"m"}`)
		h.Script("erase m 1")
		h.Pass(overAMinute)
		h.Hooks.Take()

		h.Hooks.Fail("ann", nil)
		h.Pass(10 * time.Minute)
		var events string
		for _, post := range h.Hooks.Take() {
			_, change, _ := strings.Cut(post.Body, `"data":`)
			events += "data: " + strings.TrimSuffix(strings.TrimSpace(change), "}") + "\n"
		}
		h.WantEvents("the webhook", events, "add l milk; delete l; delete m; purge m")
	})
}

// Without accounts, streams get their events from the memory of the feed, which lives as long as somebody follows.
func TestFeedServesNoPurgedToDo(t *testing.T) {
	w := apitest.NewWorld(t)
	connected := w.Events("/v1/events?since=0", "")
	w.Post("l", `{"title":"secret"}`)
	w.Do("DELETE", "/v1/lists/l/entries/1?purge=true", "").Want(http.StatusNoContent, "")
	w.Post("l", `{"title":"milk"}`)
	if got := eventsUntil(connected, "milk"); !strings.Contains(got, "secret") {
		t.Fatalf("the connected stream got %s, want the purged to-do too", got)
	}

	w.Node.Mu.Lock()
	w.Node.Now += overAMinute.Milliseconds()
	w.Node.Mu.Unlock()
	for _, path := range []string{"/v1/events", "/v1/lists/l/events"} {
		got := eventsUntil(w.Events(path+"?since=0", ""), "milk")
		if strings.Contains(got, "secret") || !strings.Contains(got, `"op":"purge"`) {
			t.Errorf("%s got %s, want the purge without the to-do", path, got)
		}
	}
}

func eventsUntil(next func() []string, last string) (text string) {
	for !strings.Contains(text, last) {
		text += strings.Join(next(), "\n")
	}
	return text
}

func TestRetryGetsNoPurgedText(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		add := func() *apitest.Answer {
			return h.As("ann", "POST", "/v1/lists/l/entries", `{"title":"secret"}`, "Idempotency-Key: the-key-of-the-add")
		}
		edit := func(id string) *apitest.Answer {
			return h.As("ann", "PATCH", "/v1/lists/l/entries/"+id, `{"priority":1}`, "Idempotency-Key: the-key-of-edit-"+id)
		}
		refused := func() *apitest.Answer {
			return h.As("ann", "DELETE", "/v1/lists/l/entries/1", "", "Idempotency-Key: the-key-of-the-refusal", `If-None-Match: *`)
		}
		add()
		h.Script("add l milk")
		tag := edit("1").Header.Get("Etag")
		edit("2")
		refused().Want(http.StatusPreconditionFailed, "").Contains("secret")
		h.Script("erase l 1; rename l m; add l tea")
		edit("1").Contains("secret")

		h.Pass(overAMinute)
		add().Want(http.StatusCreated, "").Has("Location", "/v1/lists/l/entries/1").Omits("secret")
		edit("1").Want(http.StatusOK, "").Has("Idempotency-Replayed", "true").Has("Etag", tag).Omits("secret")
		refused().Want(http.StatusPreconditionFailed, "").Omits(`"title":""`)
		refused().Omits("secret")
		edit("2").Contains("milk")

		backup := h.Must("ada", "GET", "/v1/backup", "")
		backup.Omits("secret")
		h.Restore(backup.Body)
		add().Has("Idempotency-Replayed", "true").Omits("secret")
		edit("2").Want(http.StatusOK, "").Has("Idempotency-Replayed", "true")
		h.As("ann", "GET", "/v1/entries", "").Contains("milk").Omits("secret")
	})
}

func TestFailedMessageHasNoPurgedTitle(t *testing.T) {
	for _, version := range []uint64{1, 8} {
		apitest.InOldHousehold(t, version, func(h *apitest.Household) {
			h.AddHook("ann")
			h.Pass(time.Minute)
			h.Node.Mu.Lock()
			h.SendErr = errors.New("connection refused")
			h.Node.Mu.Unlock()
			h.Must("ann", "POST", "/v1/lists/l/entries", apitest.RemindIn("secret", time.Minute))
			h.Must("ann", "POST", "/v1/lists/l/entries", apitest.RemindIn("milk", time.Minute))
			h.Pass(48 * time.Hour)
			h.Upgrade()
			h.As("ann", "GET", "/v1/reminders", "").Contains("secret")

			h.Script("erase l 1")
			h.As("ann", "GET", "/v1/reminders", "").Contains("milk").Omits("secret")
		})
	}
}
