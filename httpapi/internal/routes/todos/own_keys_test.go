package todos

import (
	"strings"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

const (
	binsByKey  = "/v1/lists/bob/keys/bins"
	binsObject = "/dav/me/bob/bins.ics"
)

// newWorldWithBins returns a world in which a calendar app has stored a to-do with a place.
func newWorldWithBins(t *testing.T, lines ...string) *apitest.World {
	w := apitest.NewWorld(t)
	w.Post("bob", `{"title":"Milk"}`)
	lines = append(lines, "UID:bins", "SUMMARY:Bins", "LOCATION:Yard", "DUE;VALUE=DATE:24310304")
	w.Do("PUT", binsObject, apitest.Vtodo(lines...), apitest.CalendarType).Want(201, "")
	return w
}

func TestNewXKeepsCalendarData(t *testing.T) {
	t.Parallel()
	for name, edit := range map[string][3]string{
		"a patch":          {"PATCH", binsByKey, `{"x":{"room":"hall"}}`},
		"an empty object":  {"PATCH", binsByKey, `{"x":{}}`},
		"a put":            {"PUT", binsByKey, `{"title":"Bins","x":{"room":"hall"}}`},
		"a put without x":  {"PUT", binsByKey, `{"title":"Bins"}`},
		"a put in a batch": {"POST", "/v1/batch", `{"commands":[{"op":"put","list":"bob","key":"bins","title":"Bins"},{"op":"check","list":"bob","id":1}]}`},
		"a bulk change":    {"POST", "/v1/lists/bob/bulk", `{"op":"patch","filter":"bins","x":{"room":"hall"}}`},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorldWithBins(t)
			w.Do("PATCH", binsByKey, `{"x":{"old":1}}`).Want(200, "")
			w.Do(edit[0], edit[1], edit[2]).Want(200, "")

			w.Do("GET", binsObject, "").Contains("LOCATION:Yard")
			got := w.Do("GET", binsByKey, "")
			got.Omits(`"old"`)
			if strings.Contains(edit[2], "room") {
				got.Contains(`"room":"hall"`)
			}
		})
	}
}

func TestTickAfterNewXSkipsAnExcludedDate(t *testing.T) {
	t.Parallel()
	for _, patches := range [][]string{{`{"x":{"room":"hall"}}`, `{"done":true}`}, {`{"x":{"room":"hall"},"done":true}`}} {
		w := newWorldWithBins(t, "RRULE:FREQ=WEEKLY", "EXDATE;VALUE=DATE:24310311")
		for _, patch := range patches {
			w.Do("PATCH", binsByKey, patch).Want(200, "")
		}
		w.Do("GET", binsByKey, "").Contains(`"date":"2431-03-18"`).Contains(`"room":"hall"`).Contains("LOCATION:Yard")
	}
}

func TestXChangesTheOwnKeysThatItNames(t *testing.T) {
	t.Parallel()
	w := newWorldWithBins(t)
	w.Do("PATCH", binsByKey, `{"x":{"ical":["LOCATION:Shed"]}}`).Contains("LOCATION:Shed").Omits("Yard")
	w.Do("PATCH", binsByKey, `{"x":{"ical":null,"mine":null}}`).Contains(`"mine":null`).Omits(`"ical":`)

	for _, method := range []string{"PATCH", "PUT"} {
		w := newWorldWithBins(t)
		w.Do(method, binsByKey, `{"title":"Bins","x":null}`).Want(200, "").Omits(`"x"`)
	}
}

func TestXWithoutRoomForCalendarDataIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorldWithBins(t)
	largest := `{"a":"` + strings.Repeat("a", 96<<10-len(`{"a":""}`)) + `"}`
	w.Do("PATCH", binsByKey, `{"x":`+largest+`}`).Problem(api.CodeInvalid, "not_applied", "calendar data")
	w.Do("GET", binsObject, "").Contains("LOCATION:Yard")
}
