package httpapi

import (
	"slices"
	"strings"
	"testing"

	"todod/httpapi/api"
)

// The API manages targets, lists upcoming reminders and refuses invalid requests.
func TestReminders(t *testing.T) {
	w := newWorld(t, withNodeClock)
	w.do("GET", "/v1/reminders", "").want(200, `{"targets":[],"next":[],"failed":[],"muted":[]}`)
	w.do("POST", "/v1/lists/bob/entries", `{"title":"Dentist","date":"2086-12-19","time":"09:00","tz":"Europe/Berlin","remind":["-PT15M","PT0S"]}`).want(201, "")
	w.do("POST", "/v1/lists/eve/entries", `{"title":"Pill","date":"2086-01-01","remind":["PT0S"],"repeat":"FREQ=DAILY"}`).want(201, "").has("Todod-Note", "the list has no time zone, so its reminders ring in UTC: set tz with PATCH /v1/lists/eve")
	w.do("POST", "/v1/lists/eve/entries", `{"title":"past","date":"2001-01-01","remind":["PT0S"]}`).want(201, "")

	var hook api.MadeTarget
	w.do("POST", "/v1/reminders/targets", `{"kind":"webhook","address":"https://example.org/hook"}`).want(200, "").decode(&hook)
	if !strings.HasPrefix(hook.Secret, "whsec_") || hook.ID == "" {
		t.Fatalf("the new webhook is %+v, want an ID and a secret", hook)
	}
	w.do("POST", "/v1/reminders/targets", `{"kind":"mail","address":"ann@example.org","secret":"smtps://ann:hidden@smtp.example.org"}`).want(200, "")
	for body, want := range map[string]string{
		`{"kind":"sms","address":"+4930"}`:                                              "kind must be webhook, ntfy, mail or push",
		`{"kind":"ntfy","address":"ftp://example.org/x"}`:                               "address must be a URL",
		`{"kind":"ntfy","address":"https://ann:pw@example.org/x"}`:                      "address must not have a name or password",
		`{"kind":"webhook","address":"https://example.org","secret":"short"}`:           "secret must begin with whsec_",
		`{"kind":"mail","address":"ann","secret":"smtps://smtp.example.org"}`:           "address must be a mail address",
		`{"kind":"mail","address":"ann@example.org"}`:                                   "secret must be the mail server",
		`{"kind":"push","address":"http://push.example.org","secret":"a b"}`:            "address must be a URL",
		`{"kind":"push","address":"https://push.example.org","secret":"a b"}`:           "secret must be p256dh and auth",
		`{"kind":"ntfy","address":"https://example.org/x","secret":"a\nX-Injected: b"}`: "secret must be an access token",
	} {
		w.do("POST", "/v1/reminders/targets", body).problem(api.CodeInvalid, "not_applied", want)
	}
	w.do("PUT", "/v1/lists/eve/mute", "").want(204, "")
	var all api.Reminders
	a := w.do("GET", "/v1/reminders", "").want(200, "")
	a.decode(&all)
	if strings.Contains(a.body, "hidden") || strings.Contains(a.body, hook.Secret) {
		t.Errorf("the answer has a secret: %s", a.body)
	}
	if len(all.Targets) != 2 || len(all.Muted) != 1 || len(all.Next) != 1 || all.Next[0].At.Format("2006-01-02T15:04") != "2086-12-19T07:45" {
		t.Errorf("the reminders are %+v, want 2 targets, 1 muted list and one reminder at 2086-12-19T07:45", all)
	}
	w.do("DELETE", "/v1/lists/eve/mute", "").want(204, "")
	w.do("GET", "/v1/reminders", "").want(200, "").decode(&all)
	if len(all.Next) != 2 || all.Next[0].Title != "Pill" || all.Next[0].At.Format("2006-01-02T15:04") != "2086-01-01T09:00" || !slices.Equal(all.UTC, []string{"eve"}) {
		t.Errorf("without the mute the reminders are %+v, want Pill first at 09:00, and the list eve in UTC", all)
	}
	w.do("PATCH", "/v1/lists/eve", `{"tz":"Europe/Berlin"}`).want(200, "")
	w.do("PATCH", "/v1/preferences", `{"remind_at":"07:30"}`).want(200, "")
	w.do("PATCH", "/v1/lists/eve/entries/1", `{"title":"Red pill"}`).want(200, "").lacks("Todod-Note")
	all = api.Reminders{}
	w.do("GET", "/v1/reminders", "").want(200, "").decode(&all)
	if all.Next[0].At.Format("2006-01-02T15:04") != "2086-01-01T06:30" || all.UTC != nil {
		t.Errorf("the reminders are %+v, want the first at 06:30 and no list in UTC", all)
	}
	w.do("DELETE", "/v1/reminders/targets/"+hook.ID, "").want(204, "")
	w.do("DELETE", "/v1/reminders/targets/"+hook.ID, "").problem(api.CodeNotFound, "not_applied", "todo reminders")
	w.do("POST", "/v1/reminders/retry", "").want(200, `{"messages":0}`)
	w.do("PUT", "/v1/lists/nobody/mute", "").problem(api.CodeNotFound, "not_applied")
}
