package httpapi

import (
	"testing"
	"time"

	"todod/httpapi/api"
)

func TestOutlook(t *testing.T) {
	wednesday := time.Date(2018, 12, 19, 12, 0, 0, 0, time.UTC)
	w := newWorld(t, func(c *Config) { c.Now = func() time.Time { return wednesday } })
	for _, fields := range []string{`"date":"2018-12-01"`, `"date":"2018-12-19"`, `"date":"2018-12-20","done":true`, `"date":"2018-12-20"`, `"date":"2018-12-23"`,
		`"date":"2018-12-24"`, `"start":"2018-12-20"`, `"parent":7`, `"parent":8,"date":"2018-12-24"`, `"parent":6`, `"date":"2018-12-20","time":"01:00","tz":"UTC"`} {
		w.do("POST", "/v1/lists/bob/entries", `{"title":"a",`+fields+`}`).want(201, "")
	}
	w.add("home", "a", "")
	for zone, want := range map[string]api.Outlook{
		"UTC":                {Tomorrow: 2, ThisWeek: 1, Later: 1, NoDate: 2, StartLater: 1},
		"America/New_York":   {Tomorrow: 1, ThisWeek: 1, Later: 1, NoDate: 2, StartLater: 1}, // 01:00 UTC is still today
		"Pacific/Kiritimati": {ThisWeek: 1, Later: 2, NoDate: 4},                             // it is Thursday
	} {
		var got api.Outlook
		w.do("GET", "/v1/entries/outlook?tz="+zone, "").want(200, "").decode(&got)
		want.Rev = 12
		if got != want {
			t.Errorf("%s: got %+v, want %+v", zone, got, want)
		}
	}
	w.do("GET", "/v1/entries/outlook?tz=Mars", "").problem(api.CodeInvalid, "", "tz")
}

func TestOutlookCountsOnlyOwnLists(t *testing.T) {
	p := newPeople(t, "ann", "eve")
	p.as("ann", "POST", "/v1/lists/home/entries", `{"title":"a"}`).want(201, "")
	for name, want := range map[string]int{"ann": 1, "eve": 0} {
		var got api.Outlook
		p.as(name, "GET", "/v1/entries/outlook", "").want(200, "").decode(&got)
		if got.NoDate != want {
			t.Errorf("%s: got %+v, want %d without a date", name, got, want)
		}
	}
	p.as("", "GET", "/v1/entries/outlook", "").want(401, "")
}
