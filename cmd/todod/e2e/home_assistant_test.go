package e2e_test

import (
	"encoding/json"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// Home Assistant's calls work with a token for one list. It can edit a repeat and then tick it, with or without a time.
func TestE2EHomeAssistantCalls(t *testing.T) {
	t.Parallel()
	need.Python(t, "caldav")
	p := &accounts{startGroup(t, 1, func(*node) {}), map[string]string{}, map[string]string{}}
	n := p.leader()
	code := p.code(p.as("", n, 200, "POST", "/v1/people", `{"name":"ann"}`))
	p.secrets["ann"] = sessionCookie(p.as("", n, 200, "POST", "/v1/welcome", `{"code":"`+code+`","password":"`+testPassword+`"}`))
	p.as("ann", n, 201, "POST", "/v1/lists/home/entries", `{"title":"Bins","date":"2099-03-02","repeat":"FREQ=WEEKLY"}`)
	p.as("ann", n, 201, "POST", "/v1/lists/home/entries?tz=Europe/Berlin", `{"quick":"Pills every monday 7am starting 2099-03-02"}`)
	p.as("ann", n, 201, "POST", "/v1/lists/diary/entries", `{"title":"Private"}`)
	var token api.Token
	must(t, json.Unmarshal([]byte(p.as("ann", n, 200, "POST", "/v1/tokens", `{"name":"Home Assistant","lists":["home"]}`).body), &token))
	const want = `Bins NEEDS-ACTION 2099-03-02, Milk NEEDS-ACTION 2099-03-04, Pills NEEDS-ACTION 2099-03-02 07:00:00+01:00
Bins NEEDS-ACTION 2099-03-09, Oat milk COMPLETED 2099-03-04, Pills NEEDS-ACTION 2099-03-09 07:00:00+01:00
Bins NEEDS-ACTION 2099-03-16 18:00:00+01:00, Oat milk NEEDS-ACTION 2099-03-04, Pills NEEDS-ACTION 2099-03-17 07:00:00+01:00
Bins NEEDS-ACTION 2099-03-23, Pills NEEDS-ACTION 2099-03-17 07:00:00+01:00
`
	if got := newDevice(t, nil).run("/usr/bin/python3", absolute(t, "testdata/caldav/home_assistant.py"), "http://"+n.HTTP+"/dav/", token.Token); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
