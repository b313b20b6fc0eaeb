package reminders

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

// threeLists gives Bob a private list, one that he shares, and one of Ann. Both have a webhook. It returns the path of Bob's.
func threeLists(h *apitest.Household) string {
	h.Must("ann", "PUT", "/v1/lists/house/shares/bob", `{"may":"write"}`)
	h.Must("bob", "PUT", "/v1/lists/garden/shares/ann", `{"may":"write"}`)
	h.Must("bob", "POST", "/v1/lists", `{"name":"health"}`)
	h.AddHook("ann")
	return "/v1/reminders/targets/" + h.AddNoticeHook("bob").ID
}

// remindSoon adds a to-do that reminds in a minute. fields are further JSON, with a comma in front.
func remindSoon(h *apitest.Household, who, list, title, fields string) {
	at := time.Now().Add(time.Minute).UTC().Format(time.RFC3339)
	h.Must(who, "POST", "/v1/lists/"+list+"/entries", `{"title":"`+title+`","remind":["`+at+`"]`+fields+`}`)
}

func wantReminders(h *apitest.Household, d time.Duration, want ...string) {
	h.T.Helper()
	if got := slices.Sorted(slices.Values(h.Pass(d))); !slices.Equal(got, want) {
		h.T.Errorf("delivered %q, want %q", got, want)
	}
}

func TestAResetLeavesOnlyPrivateReminders(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		target := threeLists(h)
		remindSoon(h, "bob", "health", "Pills", "")
		remindSoon(h, "bob", "garden", "Roses", "")
		reset := h.Must("ada", "POST", "/v1/people/bob/reset", "").Contains(`"unconfirmed_targets":1`)

		// The reminder of a to-do that is assigned to Bob cannot reach him, so Ann gets it. He gets no notice either.
		remindSoon(h, "ann", "house", "Locks", "")
		remindSoon(h, "ann", "house", "Bins", `,"assignee":"bob"`)
		wantReminders(h, 5*time.Minute, "ann Bins", "ann Locks", "ann Roses", "bob Pills")
		h.WantNotices(time.Second)

		// Signing in does not confirm the target, because it may have been added with a stolen password.
		welcome := h.Must("", "POST", "/v1/welcome", `{"code":"`+reset.Code()+`","password":"a long new password"}`)
		h.Secrets["bob"] = sessionOf(t, welcome)
		h.Must("bob", "GET", "/v1/reminders", "").Contains(`"unconfirmed":true`)
		h.Must("bob", "GET", "/v1/people", "").Contains(`"unconfirmed_targets":1`)
		h.Must("ann", "GET", "/v1/people", "").Omits("unconfirmed")
		h.As("ann", "POST", target+"/keep", "").Problem(api.CodeNotFound, "not_applied")
		remindSoon(h, "ann", "house", "Keys", "")
		wantReminders(h, 5*time.Minute, "ann Keys")

		h.Must("bob", "POST", target+"/keep", "")
		h.Must("bob", "GET", "/v1/reminders", "").Omits("unconfirmed")
		remindSoon(h, "ann", "house", "Door", `,"assignee":"bob"`)
		wantReminders(h, 5*time.Minute, "bob Door")
		h.WantNotices(time.Second, "bob assigned Door")
	})
}

func sessionOf(t *testing.T, a *apitest.Answer) string {
	for _, line := range a.Header["Set-Cookie"] {
		if cookie, err := http.ParseSetCookie(line); err == nil && !strings.HasSuffix(cookie.Name, "-browser") {
			return cookie.Value
		}
	}
	t.Fatalf("%s set no session", a.What)
	return ""
}

func TestAResetWithholdsWaitingMessages(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		threeLists(h)
		h.Pass(time.Second)
		setSendErr := func(err error) {
			h.Node.Mu.Lock()
			defer h.Node.Mu.Unlock()
			h.SendErr = err
		}
		setSendErr(errors.New("it is down"))
		remindSoon(h, "bob", "health", "Pills", "")
		remindSoon(h, "ann", "house", "Locks", `,"assignee":"bob"`)
		wantReminders(h, 2*time.Minute)

		h.Must("ada", "POST", "/v1/people/bob/reset", "")
		setSendErr(nil)
		wantReminders(h, time.Hour, "bob Pills")
		h.WantNotices(time.Second)
	})
}

func TestAResetAtVersion8LimitsNoTarget(t *testing.T) {
	apitest.InOldHousehold(t, 8, func(h *apitest.Household) {
		threeLists(h)
		h.Must("ada", "POST", "/v1/people/bob/reset", "").Omits("unconfirmed")
		remindSoon(h, "ann", "house", "Locks", "")
		wantReminders(h, 5*time.Minute, "ann Locks", "bob Locks")
	})
}
