package httpapi

import (
	"testing"

	"todod/httpapi/api"
)

// Preferences are per person. The first person inherits those set before there were accounts.
func TestPreferences(t *testing.T) {
	w := newWorld(t)
	w.do("GET", "/v1/preferences", "").want(200, `{"lists":[],"filters":[]}`)
	const filters = `"filters":[{"name":"Calls","filter":"!done & #call"}]`
	w.do("PATCH", "/v1/preferences", `{`+filters+`}`).want(200, `{"lists":[],`+filters+`}`)
	w.do("PATCH", "/v1/preferences", `{"lists":["b","a"]}`).want(200, `{"lists":["b","a"],`+filters+`}`)
	w.do("PATCH", "/v1/preferences", `{"lists":[],"filters":[]}`).want(200, `{"lists":[],"filters":[]}`)
	w.do("PATCH", "/v1/preferences", `{"remind_at":"07:30"}`).want(200, `{"lists":[],"filters":[],"remind_at":"07:30"}`)
	w.do("PATCH", "/v1/preferences", `{"remind_at":""}`).want(200, `{"lists":[],"filters":[]}`)
	for body, says := range map[string]string{
		`{"remind_at":"25:00"}`:                          "remind_at must be a time of day",
		`{"filters":[{"name":"x","filter":"due<tody"}]}`: "tody", `{"filters":[{"name":"","filter":"done"}]}`: "filters[0].name must", `{"colour":"red"}`: "not a known field",
	} {
		w.do("PATCH", "/v1/preferences", body).problem(api.CodeInvalid, "not_applied", says)
	}

	p := newPeople(t, "ann", "eve")
	p.as("eve", "PATCH", "/v1/preferences", `{"lists":["ann/home"]}`).want(200, "")
	p.as("ann", "GET", "/v1/preferences", "").want(200, `{"lists":[],"filters":[]}`)
	p.as("eve", "GET", "/v1/preferences", "").want(200, `{"lists":["ann/home"],"filters":[]}`)
	p.do("GET", "/v1/preferences", "").problem(api.CodeSignedOut, "", "")
}
