package httpapi

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"todod/httpapi/api"
)

// snoozeFor returns the body of a snooze that ends after d.
func snoozeFor(d time.Duration) string {
	return `{"until":"` + time.Now().Add(d).UTC().Format(time.RFC3339) + `"}`
}

// addNoticeHook adds a webhook that gets notices, and is named after its maker.
func (h *household) addNoticeHook(who string) (made api.MadeTarget) {
	h.must(who, "POST", "/v1/reminders/targets", `{"kind":"webhook","address":"`+hookPrefix+who+`","notices":true}`).decode(&made)
	return made
}

// wantNotices lets time pass, and compares the notices that were delivered.
func (h *household) wantNotices(d time.Duration, want ...string) {
	h.t.Helper()
	h.pass(d)
	if got := h.takeNotices(); !slices.Equal(got, want) {
		h.t.Errorf("got the notices %q, want %q", got, want)
	}
}

func TestNoticesAndSummary(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.must("ann", "PUT", "/v1/lists/l/shares/bob", `{"may":"write"}`)
		const notify = "/v1/lists/l/notify?owner=ann"
		h.must("bob", "GET", notify, "").contains(`{"on":["assigned"]}`)
		h.as("bob", "PUT", notify, `{"on":["added","comment"]}`).problem(api.CodeInvalid, "not_applied", "on[1]")
		h.as("bob", "PUT", notify, `{}`).problem(api.CodeInvalid, "not_applied", "on must be given")
		h.must("bob", "PUT", notify, `{"on":["added","assigned","added"]}`)
		h.must("bob", "GET", notify, "").contains(`{"on":["assigned","added"]}`)
		target := "/v1/reminders/targets/" + h.addNoticeHook("bob").ID + "/notices"
		h.must("bob", "GET", "/v1/reminders", "").contains(`"notices":true`)

		h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"Bins","assignee":"bob","date":"2000-01-01"}`)
		h.wantNotices(time.Second, "bob assigned Bins")
		h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"Milk"}`)
		h.as("ann", "POST", "/v1/lists/l/import?format=csv", "title,assignee\nImported,bob\n", "Content-Type: text/csv").contains(`"added":1`)
		h.stop()
		h.start()
		h.wantNotices(2*time.Minute, "bob added Milk")

		h.as("bob", "PATCH", "/v1/preferences", `{"summary_at":"7 am"}`).problem(api.CodeInvalid, "not_applied", "summary_at")
		h.must("bob", "PATCH", "/v1/preferences", `{"summary_at":"07:00","tz":"Europe/Berlin"}`).contains(`"summary_at":"07:00"`)
		h.wantNotices(5 * time.Hour)
		h.wantNotices(time.Hour, "bob due Bins")
		h.restore(h.must("ada", "GET", "/v1/backup", "").body)
		h.wantNotices(24*time.Hour, "bob overdue Bins")
		h.must("bob", "DELETE", target, "")
		h.wantNotices(24 * time.Hour)
	})
}

func TestSnooze(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.must("ann", "PUT", "/v1/lists/l/shares/bob", `{"may":"read"}`)
		h.addHook("ann")
		h.addHook("bob")
		etag := h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"Call"}`).header.Get("ETag")
		const snooze = "/v1/lists/l/entries/1/snooze?owner=ann"
		for _, body := range []string{`{}`, snoozeFor(-time.Minute), snoozeFor(31 * 24 * time.Hour), `{"until":"1960-01-01T00:00:00Z"}`, `{"until":"tomorrow"}`} {
			h.as("bob", "PUT", snooze, body).problem(api.CodeInvalid, "not_applied", "until")
		}
		h.must("bob", "PUT", snooze, `{"until":"2000-01-01T02:00:00+01:00"}`).want(http.StatusNoContent, "")
		h.must("ann", "PUT", snooze, snoozeFor(time.Hour))
		h.must("ann", "DELETE", snooze, "")
		h.must("bob", "GET", "/v1/reminders", "").contains(`"snoozed":[{"list":"ann/l","id":1,"title":"Call","until":"2000-01-01T01:00:00Z"}]`)
		if got := h.pass(2 * time.Hour); !slices.Equal(got, []string{"bob Call"}) {
			t.Errorf("delivered %q", got)
		}
		h.must("bob", "GET", "/v1/reminders", "").omits("snoozed")
		h.must("ann", "GET", "/v1/lists/l/entries/1", "").has("ETag", etag)
		h.must("ann", "PATCH", "/v1/lists/l/entries/1", `{"done":true}`)
		h.as("bob", "PUT", snooze, snoozeFor(time.Hour)).problem(api.CodeConflict, "not_applied", "is done")
	})
}

func TestNoticesNeedVersion2(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"Call"}`)
		var made api.MadeTarget
		h.addHook("ann").decode(&made)
		for _, r := range [][3]string{
			{"PUT", "/v1/lists/l/notify", `{"on":[]}`},
			{"PUT", "/v1/lists/l/entries/1/snooze", snoozeFor(time.Hour)},
			{"PUT", "/v1/reminders/targets/" + made.ID + "/notices"},
			{"POST", "/v1/reminders/targets", `{"kind":"ntfy","address":"` + hookPrefix + `x","notices":true}`},
			{"PATCH", "/v1/preferences", `{"summary_at":"07:00","remind_at":"08:00"}`},
		} {
			h.as("ann", r[0], r[1], r[2]).problem(api.CodeVersion, "not_applied")
		}
		h.must("ann", "GET", "/v1/preferences", "").omits("08:00")
		h.as("ann", "POST", "/v1/lists/l/import?format=csv", "title\nImported\n", "Content-Type: text/csv").contains(`"added":1`)
	})
}
