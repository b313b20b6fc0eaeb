package httpapi

import (
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
)

// These tests begin at 00:00 UTC on 1 January 2000. New York is five hours behind UTC then, and Berlin is one hour ahead.

const (
	fromNewYork = "?tz=America/New_York"
	fromBerlin  = "?tz=Europe/Berlin"
)

func (h *household) listWithID(person, list string) (l api.List) {
	h.t.Helper()
	h.as(person, "GET", listsPrefix+list, "", "Prefer: list-ids").want(200, "").decode(&l)
	return l
}

func TestOwnersJourneyMovesNoSharedOrChosenReminder(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.addHook("ann")
		h.script("share shared")
		for _, list := range []string{"shared", "chosen", "private"} {
			h.must("ann", "POST", listsPrefix+list+"/entries"+fromNewYork, `{"title":"`+list+`","date":"2000-01-01","time":"07:00","remind":["PT0S"]}`)
		}
		h.must("ann", "PATCH", listsPrefix+"chosen", `{"tz":"America/Los_Angeles"}`)
		const berlin = `<propertyupdate xmlns="DAV:"><set><prop><calendar-timezone-id xmlns="urn:ietf:params:xml:ns:caldav">Europe/Berlin</calendar-timezone-id></prop></set></propertyupdate>`
		for _, list := range []string{"shared", "chosen", "private"} {
			h.must("ann", "POST", listsPrefix+list+"/entries"+fromBerlin, `{"title":"x"}`)
			h.as("ann", "PROPPATCH", "/dav/ann/"+list+"/", berlin, "Content-Type: application/xml").want(207, "")
		}
		h.must("ann", "PATCH", "/v1/preferences", `{"tz":"Europe/Berlin"}`)
		for list, zone := range map[string]string{"shared": "America/New_York", "chosen": "America/Los_Angeles", "private": "Europe/Berlin"} {
			if l := h.listWithID("ann", list); l.Zone != zone || l.TZ != zone || l.TZChosen != (list == "chosen") {
				h.t.Errorf("got %+v, want the zone %s", l, zone)
			}
		}
		h.wantSent(6*time.Hour+time.Minute, "ann private")
		h.wantSent(6*time.Hour - 2*time.Minute)
		h.wantSent(2*time.Minute, "ann shared")
		h.wantSent(3*time.Hour, "ann chosen")
	})
}

// The changes were made in New York on 31 December, and are sent from Berlin on 1 January.
func TestLateChangeMovesAPrivateListToWhereItIsSentFrom(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.addHook("ann")
		const late = "?at=1999-12-31T20:00:00Z&here=Europe/Berlin"
		h.must("ann", "POST", listsPrefix+"own/entries"+late, `{"quick":"Pill every day 8am","date":"1999-12-31","remind":["PT0S"],"tz":"America/New_York"}`)
		h.must("ann", "PATCH", listsPrefix+"own/entries/1"+late+"&tz=America/New_York", `{"done":true}`)
		h.as("ann", "PATCH", listsPrefix+"own/entries/1?here=Berlin", `{"notes":"x"}`).want(400, "")
		h.wantSent(7*time.Hour - time.Minute)
		h.wantSent(2*time.Minute, "ann Pill")
	})
}

func TestTypedTimeIsThatOfTheTypist(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.addHook("bob")
		h.must("ann", "PATCH", "/v1/preferences", `{"tz":"America/New_York"}`)
		h.script("share l")
		for _, c := range []struct{ person, path, body, tz string }{
			{"bob", "ann%2Fl/entries" + fromBerlin, `{"quick":"Oma anrufen heute 18 Uhr","lang":"de","remind":["PT0S"]}`, "Europe/Berlin"},
			{"ann", "l/entries", `{"quick":"Abroad today 6pm","tz":"Asia/Tokyo"}`, "Asia/Tokyo"},
			{"bob", "ann%2Fl/entries" + fromNewYork, `{"quick":"Visiting today 6pm"}`, ""},
			{"bob", "ann%2Fl/entries" + fromBerlin, `{"quick":"All day tomorrow"}`, ""},
			{"bob", "ann%2Fl/entries" + fromBerlin, `{"title":"By a program","date":"2000-01-01","time":"18:00"}`, ""},
			{"bob", "own/entries" + fromBerlin, `{"quick":"New list today 6pm"}`, ""},
			{"bob", "own/entries" + fromNewYork, `{"quick":"It follows today 6pm"}`, ""},
		} {
			var e api.Entry
			h.must(c.person, "POST", listsPrefix+c.path, c.body).decode(&e)
			if e.TZ != c.tz {
				h.t.Errorf("%s is stored with the zone %q, want %q", c.body, e.TZ, c.tz)
			}
		}
		h.wantSent(17*time.Hour - time.Minute)
		h.wantSent(2*time.Minute, "bob Oma anrufen")
	})
}

// 23:45 on 31 December in New York is 5:45 on 1 January in Berlin.
func TestGuestInAnotherZoneGoesByTheInstant(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.script("share l")
		h.must("ann", "POST", "/v1/lists/l/entries"+fromNewYork, `{"title":"late","date":"1999-12-31","time":"23:45","repeat":"FREQ=DAILY"}`)
		h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"all day","date":"1999-12-31"}`)
		h.must("bob", "POST", "/v1/lists/own/entries"+fromBerlin, `{"title":"early","date":"2000-01-01","time":"05:00"}`)
		want := func(query, titles string) {
			h.t.Helper()
			var found api.FoundEntries
			var got []string
			h.must("bob", "GET", "/v1/entries"+fromBerlin+"&"+query, "").decode(&found)
			for _, e := range found.Entries {
				got = append(got, e.Title)
			}
			if strings.Join(got, ", ") != titles {
				h.t.Errorf("%s: got %q, want %s", query, got, titles)
			}
		}
		want("filter=overdue", "all day")
		want("filter=today&sort=due", "early, late")
		h.pass(4*time.Hour + 50*time.Minute)
		want("filter=overdue&sort=due", "all day, early, late")

		var next api.Entry // it is still 31 December in New York, so no evening is skipped
		h.must("bob", "PATCH", "/v1/lists/ann%2Fl/entries/1"+fromBerlin, `{"done":true}`).decode(&next)
		if next.Date != "2000-01-01" || next.Time != "23:45" || next.TZ != "" {
			h.t.Errorf("the next occurrence is on %s at %s %s, want 2000-01-01 at 23:45", next.Date, next.Time, next.TZ)
		}
	})
}

func TestExportKeepsWhetherAZoneWasChosen(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.must("ann", "POST", "/v1/lists/adopted/entries"+fromBerlin, `{"title":"x"}`)
		h.must("ann", "POST", "/v1/lists", `{"name":"chosen","tz":"Asia/Tokyo"}`)
		h.must("bob", "POST", "/v1/import", h.must("ann", "GET", "/v1/export", "").body)
		for list, zone := range map[string]string{"adopted": "Europe/Berlin", "chosen": "Asia/Tokyo"} {
			if l := h.listWithID("bob", list); l.TZ != zone || l.TZChosen != (list == "chosen") {
				h.t.Errorf("imported %+v, want the zone %s", l, zone)
			}
		}
	})
}
