package httpapi

import (
	"strings"
	"testing"

	"todod/httpapi/api"
)

func TestDefaultReminder(t *testing.T) {
	t.Parallel()
	p := newPeople(t, "ann", "eve")
	for _, bad := range []string{"15m", "2031-03-04T09:00:00Z"} {
		p.as("ann", "PATCH", "/v1/preferences", `{"default_remind":"`+bad+`"}`).problem(api.CodeInvalid, "not_applied", "default_remind must be a duration")
	}
	p.as("ann", "PATCH", "/v1/preferences", `{"default_remind":"-PT60M"}`).want(200, `{"lists":[],"filters":[],"default_remind":"-PT1H"}`)
	check := func(person, body, want string) {
		t.Helper()
		var e api.Entry
		p.as(person, "POST", "/v1/lists/home/entries", body).want(201, "").decode(&e)
		if got := strings.Join(e.Remind, " "); got != want {
			t.Errorf("%s adds %s: reminders %q, want %q", person, body, got, want)
		}
	}
	const dentist = `{"quick":"Dentist 2086-03-04 9am"}`
	check("ann", dentist, "-PT1H")
	check("eve", dentist, "")
	check("ann", `{"quick":"Taxes 2086-03-04"}`, "")
	check("ann", `{"quick":"Train 2086-03-04 9am","remind":["-PT5M"]}`, "-PT5M")
	check("ann", `{"quick":"Quiet 2086-03-04 9am","remind":[]}`, "")
	check("ann", `{"title":"From a program","date":"2086-03-04","time":"09:00"}`, "")
	var preview api.QuickResult
	p.as("ann", "POST", "/v1/quick", `{"text":"Dentist 2086-03-04 9am"}`).want(200, "").decode(&preview)
	if len(preview.Entry.Remind) != 1 {
		t.Errorf("the preview has no reminder: %+v", preview.Entry)
	}
	p.as("ann", "PATCH", "/v1/preferences", `{"default_remind":""}`).want(200, `{"lists":[],"filters":[]}`)
	check("ann", dentist, "")
}
