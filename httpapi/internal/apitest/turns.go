package apitest

import (
	"fmt"
	"strings"
	"testing"

	"todod/httpapi/api"
)

const (
	BinsOfAnn = "/v1/lists/home/entries/1"
	BinsOfEve = "/v1/lists/ann%2Fhome/entries/1"
)

// NewChores returns a list that Ann, Eve and Joe write and Bob reads. They take turns at its first entry, from 1 March 2431 on.
func NewChores(t *testing.T) *People {
	t.Parallel()
	p := NewPeople(t, "ann", "eve", "joe", "bob", "sam")
	for name, may := range map[string]string{"eve": "write", "joe": "write", "bob": "read"} {
		p.As("ann", "PUT", "/v1/lists/home/shares/"+name, `{"may":"`+may+`"}`).Want(204, "")
	}
	p.As("ann", "POST", "/v1/lists/home/entries",
		`{"title":"Bins","uid":"bins","date":"2431-03-01","repeat":"FREQ=DAILY","section":"Outside","assignee":"me","rotation":["ann","Eve","joe"]}`).Want(201, "")
	return p
}

// WantTurn checks the day of March, the assignee and who completed the entry last.
func (a *Answer) WantTurn(want string) *Answer {
	a.T.Helper()
	var e api.Entry
	a.Want(200, "").Decode(&e)
	if got := strings.TrimSpace(fmt.Sprint(e.Date[len("2431-03-"):], " ", e.Assignee, " ", e.CompletedBy)); got != want {
		a.T.Errorf("%s: got %q, want %q", a.What, got, want)
	}
	return a
}
