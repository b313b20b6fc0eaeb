package api

import (
	"net/http"
	"testing"
)

// After a lost answer, a refusal settles the outcome only if the cluster has looked up the idempotency key.
func TestRefusalAfterALostAnswer(t *testing.T) {
	for name, tc := range map[string]struct {
		code    Code
		header  string
		value   string
		outcome string
	}{
		"an ended session":      {CodeSignedOut, "", "", Unknown},
		"an ended share":        {CodeNotFound, "Todod-Index", "7", Unknown},
		"a lesser right":        {CodeForbidden, "Todod-Index", "7", Unknown},
		"a quota":               {CodeConflict, "Todod-Index", "7", Unknown},
		"a proxy's condition":   {CodePrecondition, "", "", Unknown},
		"a condition":           {CodePrecondition, "Todod-Index", "7", NotApplied},
		"the first try's fault": {CodeConflict, "Idempotency-Replayed", "true", NotApplied},
	} {
		t.Run(name, func(t *testing.T) {
			g := newFakeGroup()
			refuse := func(w http.ResponseWriter, r *http.Request) {
				setNonEmpty(w.Header(), tc.header, tc.value)
				g.failsWith(tc.code, NotApplied, "")(w, r)
			}
			c := client(t, Options{}, g.serve(t, g.storedThenCut, refuse))

			_, _, err := c.AddEntry(t.Context(), "bob", NewEntry{Title: "Milk"}, WriteOptions{})
			if e := AsError(err); e == nil || e.Code != string(tc.code) || e.Outcome != tc.outcome {
				t.Errorf("the retry gave %#v, want the code %s and the outcome %s", e, tc.code, tc.outcome)
			}

			_, _, err = c.AddEntry(t.Context(), "bob", NewEntry{Title: "Bread"}, WriteOptions{})
			if e := AsError(err); e == nil || e.Outcome != NotApplied {
				t.Errorf("a first try gave %#v, want the outcome %s", e, NotApplied)
			}
		})
	}
}
