package httpapi

import "testing"

// The time of the start is stored under a key of its own, on which the postponement depends.
func TestNewXKeepsThePostponementOfASeriesWithAStart(t *testing.T) {
	const rent = "/v1/lists/bob/entries/1"
	w := newWorld(t)
	w.post("bob", `{"title":"Rent","date":"2431-06-30","time":"04:45","tz":"UTC","start":"2431-06-29","repeat":"FREQ=MONTHLY"}`)
	w.do("PATCH", rent+"?scope=occurrence", `{"date":"2431-07-03"}`).want(200, "")
	w.patchBob(1, `{"x":{"mine":1}}`)
	w.do("GET", rent+"/occurrences", "").contains(`"2431-07-30"`)
	w.do("PATCH", rent, `{"done":true}`).contains(`"date":"2431-07-30"`)
}
