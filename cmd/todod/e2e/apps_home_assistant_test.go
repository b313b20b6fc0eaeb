package e2e_test

import (
	"fmt"
	"testing"
	"time"

	"todod/deploy/need"
)

// comingMonday returns a function that gives the date some days after the first Monday of next year's February.
// No change of clocks is near.
func comingMonday() func(days int) string {
	monday := time.Date(time.Now().Year()+1, time.February, 1, 0, 0, 0, 0, time.UTC)
	for monday.Weekday() != time.Monday {
		monday = monday.AddDate(0, 0, 1)
	}
	return func(days int) string { return monday.AddDate(0, 0, days).Format(time.DateOnly) }
}

// Home Assistant's calls work with the token that assistants.md makes for a shared list. It can edit a repeat and then
// tick it, with or without a time.
func TestE2EHomeAssistantCalls_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	need.Python(t, "caldav")
	h := newSharedHome(t, newGroup(t, 1))
	n := h.nodes[0]
	day := comingMonday()
	h.annAdds(n, `{"title":"Bins","date":"`+day(0)+`","repeat":"FREQ=WEEKLY"}`)
	h.as("ann", n, 201, "POST", "/v1/lists/home/entries?tz=Europe/Berlin", `{"quick":"Pills every monday 7am starting `+day(0)+`"}`)
	h.eveTypes("add", "diary", "Private")
	token := h.eveTypes("token", "Home Assistant", "--only", "home")
	want := fmt.Sprintf(`home (ann)
Bins NEEDS-ACTION %[1]s, Milk NEEDS-ACTION %[2]s, Pills NEEDS-ACTION %[1]s 07:00:00+01:00
Bins NEEDS-ACTION %[3]s, Oat milk COMPLETED %[2]s, Pills NEEDS-ACTION %[3]s 07:00:00+01:00
Bins NEEDS-ACTION %[4]s 18:00:00+01:00, Oat milk NEEDS-ACTION %[2]s, Pills NEEDS-ACTION %[5]s 07:00:00+01:00
Bins NEEDS-ACTION %[6]s, Pills NEEDS-ACTION %[5]s 07:00:00+01:00
`, day(0), day(2), day(7), day(14), day(15), day(21))
	script := absolute(t, "testdata/caldav/home_assistant.py")
	if got := newDevice(t, nil).run("/usr/bin/python3", script, "http://"+n.HTTP+"/dav/", token, day(0)); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
