package server

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"todod/server/jobs/alerts"
)

// verdictTable has the cases against which 'todod status' and the page are tested.
const verdictTable = "../cmd/todod/testdata/verdicts.json"

// Each kind of alert has a case in verdictTable that says whether it makes the cluster unhealthy. If the alert comes
// from a health check, its case shows exactly the problem that the check reports.
func TestEveryAlertHasAVerdict(t *testing.T) {
	type verdictCase struct {
		Name, Alert string
		Cluster     struct{ Problems []struct{ Kind string } }
	}
	var cases []verdictCase
	text, err := os.ReadFile(verdictTable)
	if err == nil {
		err = json.Unmarshal(text, &cases)
	}
	if err != nil {
		t.Fatal(err)
	}

	withCluster(t, 1, func(t *testing.T, s *sim) {
		g := s.groupOf("n1")
		kinds := g.alerter.Kinds()
		for _, kind := range kinds {
			if !slices.ContainsFunc(cases, func(c verdictCase) bool { return c.Alert == kind }) {
				t.Errorf("the alert %s has no case in %s: add one that says whether the cluster is healthy with it",
					kind, verdictTable)
			}
		}

		for _, c := range cases {
			if c.Alert == "" { // the case is not about an alert
				continue
			}
			isCheck := slices.ContainsFunc(g.checks(), func(check alerts.Check) bool { return check.Kind == c.Alert })
			hasProblem := len(c.Cluster.Problems) == 1 && c.Cluster.Problems[0].Kind == c.Alert
			if !slices.Contains(kinds, c.Alert) || isCheck != hasProblem {
				t.Errorf("the case %q does not show the alert %s", c.Name, c.Alert)
			}
		}
	})
}
