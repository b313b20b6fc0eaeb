package e2e_test

import (
	"testing"

	"todod/deploy/need"
)

// Home Assistant's calls work with the token that assistants.md makes for a shared list. It can edit a repeat and then
// tick it, with or without a time.
func TestE2EHomeAssistantCalls(t *testing.T) {
	t.Parallel()
	need.Python(t, "caldav")
	h := newSharedHome(t, newGroup(t, 1))
	n := h.nodes[0]
	h.annAdds(n, `{"title":"Bins","date":"2099-03-02","repeat":"FREQ=WEEKLY"}`)
	h.as("ann", n, 201, "POST", "/v1/lists/home/entries?tz=Europe/Berlin", `{"quick":"Pills every monday 7am starting 2099-03-02"}`)
	h.eveTypes("add", "diary", "Private")
	token := h.eveTypes("token", "Home Assistant", "--only", "home")
	const want = `home (ann)
Bins NEEDS-ACTION 2099-03-02, Milk NEEDS-ACTION 2099-03-04, Pills NEEDS-ACTION 2099-03-02 07:00:00+01:00
Bins NEEDS-ACTION 2099-03-09, Oat milk COMPLETED 2099-03-04, Pills NEEDS-ACTION 2099-03-09 07:00:00+01:00
Bins NEEDS-ACTION 2099-03-16 18:00:00+01:00, Oat milk NEEDS-ACTION 2099-03-04, Pills NEEDS-ACTION 2099-03-17 07:00:00+01:00
Bins NEEDS-ACTION 2099-03-23, Pills NEEDS-ACTION 2099-03-17 07:00:00+01:00
`
	if got := newDevice(t, nil).run("/usr/bin/python3", absolute(t, "testdata/caldav/home_assistant.py"), "http://"+n.HTTP+"/dav/", token); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
