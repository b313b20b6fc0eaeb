package show

import (
	"encoding/json"
	"testing"

	"todod/httpapi/api"
)

func TestChangeLeavesOutCalendarData(t *testing.T) {
	const date, postponed = `"date":{"from":"2430-12-20","to":"2430-12-25"},`, "date: 2430-12-20 -> 2430-12-25"
	for fields, want := range map[string]string{
		date + `"x":{"from":null,"to":{"ical_series":1}}`:          postponed,
		date + `"x":{"from":{"a":1},"to":{"a":1,"ical_series":1}}`: postponed,
		date + `"x":{"from":{"a":1},"to":{"a":2}}`:                 postponed + `; x: {"a":1} -> {"a":2}`,
		`"x":{"from":null,"to":{"ical_series":1}}`:                 `x: (none) -> {"ical_series":1}`,
	} {
		ch := api.EntryChange{Op: "patch"}
		if err := json.Unmarshal([]byte("{"+fields+"}"), &ch.Fields); err != nil {
			t.Fatal(err)
		}
		if got := Change(ch); got != want {
			t.Errorf("%s\n got %s\nwant %s", fields, got, want)
		}
	}
}
