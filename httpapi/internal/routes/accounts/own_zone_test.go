package accounts

import (
	"fmt"
	"strings"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

// wantMoved sends a patch of Ann's preferences. moved is -1 if the patch must leave her zone alone.
func wantMoved(h *apitest.Household, patch, zone string, moved int) {
	h.T.Helper()
	var answer api.Preferences
	h.Must("ann", "PATCH", "/v1/preferences", patch).Decode(&answer)
	got := -1
	if answer.MovedLists != nil {
		got = *answer.MovedLists
	}
	if answer.TZ != zone || got != moved {
		h.T.Errorf("%s gives the zone %q and moves %d lists, want %q and %d", patch, answer.TZ, got, zone, moved)
	}
}

func wantZones(h *apitest.Household, zones map[string]string) {
	h.T.Helper()
	for name, zone := range zones {
		var l api.List
		h.As("ann", "GET", "/v1/lists/"+name, "", "Prefer: list-ids").Want(200, "").Decode(&l)
		if l.Zone != zone || l.TZChosen != (name == "chosen") {
			h.T.Errorf("%s is in %s with tz_chosen %v, want %s", name, l.Zone, l.TZChosen, zone)
		}
	}
}

func TestOnlyAChoiceMovesListsThatHaveAZone(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		const berlin, tokyo, lima = "Europe/Berlin", "Asia/Tokyo", "America/Lima"
		h.Script("share shared")
		h.Must("ann", "POST", "/v1/lists/shared/entries?tz="+tokyo, `{"title":"x"}`)
		h.Must("ann", "POST", "/v1/lists/private/entries?tz="+tokyo, `{"title":"x"}`)
		h.Must("ann", "POST", "/v1/lists", `{"name":"none"}`)
		h.Must("ann", "POST", "/v1/lists", `{"name":"utc","tz":"UTC","tz_chosen":false}`)
		h.Must("ann", "POST", "/v1/lists", `{"name":"chosen","tz":"UTC"}`)

		wantMoved(h, `{"first_tz":"UTC"}`, "", -1)
		wantMoved(h, `{"first_tz":"Europe/Berlin"}`, berlin, 2)
		wantMoved(h, `{"first_tz":"America/Lima"}`, berlin, -1)
		wantZones(h, map[string]string{"shared": tokyo, "private": tokyo, "none": berlin, "utc": berlin, "chosen": "UTC"})

		wantMoved(h, `{"tz":"Europe/Berlin"}`, berlin, 1)
		wantMoved(h, `{"tz":"America/Lima"}`, lima, 3)
		wantMoved(h, `{"tz":"America/Lima"}`, lima, 0)
		wantZones(h, map[string]string{"shared": tokyo, "private": lima, "none": lima, "utc": lima, "chosen": "UTC"})

		for _, bad := range []string{`{"first_tz":""}`, `{"first_tz":"Mars/Base"}`, `{"tz":"UTC","first_tz":"UTC"}`} {
			h.As("ann", "PATCH", "/v1/preferences", bad).Want(400, "")
		}
	})
}

func TestManyListsMoveInSteps(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		const count = 2*listsPerStep + 1
		var adds []string
		for i := range count {
			adds = append(adds, fmt.Sprintf(`{"op":"add","list":"l%03d","title":"x"}`, i))
		}
		h.Must("ann", "POST", "/v1/batch?tz=Asia/Tokyo", `{"commands":[`+strings.Join(adds, ",")+`]}`)
		wantMoved(h, `{"tz":"Europe/Berlin"}`, "Europe/Berlin", count)
		wantZones(h, map[string]string{"l000": "Europe/Berlin", "l100": "Europe/Berlin", "l200": "Europe/Berlin"})
	})
}
