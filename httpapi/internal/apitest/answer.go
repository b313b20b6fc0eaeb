package apitest

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"todod/httpapi/api"
)

// Answer is a response whose body has been read.
type Answer struct {
	T      testing.TB
	What   string
	Status int
	Header http.Header
	Body   string
}

// Want checks the status. If body is not "", it also checks the body, ignoring the newline after JSON.
func (a *Answer) Want(status int, body string) *Answer {
	a.T.Helper()
	if a.Status != status {
		a.T.Fatalf("%s: status %d, want %d; body %q", a.What, a.Status, status, a.Body)
	}
	if body != "" && strings.TrimSuffix(a.Body, "\n") != body {
		a.T.Fatalf("%s: body\n%q, want\n%q", a.What, a.Body, body)
	}
	return a
}

// Has checks a header line.
func (a *Answer) Has(name, value string) *Answer {
	a.T.Helper()
	if got := a.Header.Values(name); len(got) != 1 || got[0] != value {
		a.T.Errorf("%s: %s is %q, want %q", a.What, name, got, value)
	}
	return a
}

func (a *Answer) Lacks(name string) *Answer {
	a.T.Helper()
	if got, ok := a.Header[http.CanonicalHeaderKey(name)]; ok {
		a.T.Errorf("%s: %s is %q, want none", a.What, name, got)
	}
	return a
}

// Problem checks the code and outcome ("" for a read) of a problem, and that its detail contains each text in says.
func (a *Answer) Problem(code api.Code, outcome string, says ...string) *Answer {
	a.T.Helper()
	status := api.Statuses[code]
	a.Want(status, "").Has("Content-Type", "application/problem+json")
	var p api.Problem
	if err := json.Unmarshal([]byte(a.Body), &p); err != nil {
		a.T.Fatalf("%s: %v in %q", a.What, err, a.Body)
	}
	if p.Code != string(code) || p.Status != status || p.Outcome != outcome || p.Title == "" || p.Detail == "" || p.Type == "" {
		a.T.Errorf("%s: problem %+v, want code %s, outcome %q", a.What, p, code, outcome)
	}
	for _, s := range says {
		if !strings.Contains(p.Detail, s) {
			a.T.Errorf("%s: detail %q, want it to say %q", a.What, p.Detail, s)
		}
	}
	wait := status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable
	if wait != (a.Header.Get("Retry-After") != "") {
		a.T.Errorf("%s: Retry-After is %q with status %d", a.What, a.Header.Get("Retry-After"), status)
	}
	return a
}

// Line checks that the answer is an error as one line of text.
func (a *Answer) Line(status int, says string) *Answer {
	a.T.Helper()
	a.Want(status, "").Has("Content-Type", "text/plain; charset=utf-8")
	if a.Body == "" || strings.ContainsAny(a.Body, "\r\n") || !strings.Contains(a.Body, says) {
		a.T.Errorf("%s: body %q, want one line that says %q", a.What, a.Body, says)
	}
	return a
}

func (a *Answer) Decode(v any) {
	a.T.Helper()
	if err := json.Unmarshal([]byte(a.Body), v); err != nil {
		a.T.Fatalf("%s: %v in %q", a.What, err, a.Body)
	}
}

func (a *Answer) Contains(text string) *Answer {
	a.T.Helper()
	if !strings.Contains(a.Body, text) {
		a.T.Errorf("%s lacks %s", a.Body, text)
	}
	return a
}

func (a *Answer) Omits(text string) {
	a.T.Helper()
	if strings.Contains(a.Body, text) {
		a.T.Errorf("%s has %s", a.Body, text)
	}
}

func (a *Answer) Report() (r api.ImportReport) {
	a.T.Helper()
	if err := json.Unmarshal([]byte(a.Body), &r); err != nil {
		a.T.Fatal(err)
	}
	return r
}

func Between(text, from, to string) string {
	_, text, _ = strings.Cut(text, from)
	text, _, _ = strings.Cut(text, to)
	return text
}

// NormalJSON encodes v so that nil and empty slices compare equal.
func NormalJSON(t rapid.TB, v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(b), `"commands":null`, `"commands":[]`)
}
