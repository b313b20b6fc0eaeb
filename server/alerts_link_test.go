package server

import (
	"testing"
	"time"
)

// Two followers lose the link between them, while both still reach the leader. One alert reports the loss, and one its
// end.
func TestAlertForALinkThatIsDown(t *testing.T) {
	for name, cut := range map[string]func(*simNet){
		"dropped packets":        func(n *simNet) { n.cutOff("n2:70", []string{"n3:70"}) },
		"a firewall on one side": func(n *simNet) { n.refuseDials("n2:70", "n3:70"); n.closeStreams("n2:70", "n3:70") },
	} {
		t.Run(name, func(t *testing.T) {
			withAlerts(t, 3, func(*Config) {}, func(s *alertSim) {
				cut(s.net)
				s.wantAlertsWithin(18*time.Second, "node n3 has no link to another voter")
				s.wantDiagnosis("n1", "no link between n3 and n2")

				s.net.heal()
				s.wantAlertsWithin(14*time.Second, "node n3 is no longer cut off")
			})
		})
	}
}

// The nodes notice the loss and the return of a member at different moments. None may report that as a broken link.
func TestRestartsAreNoLinkProblem(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.net.setRoundTrip(200 * time.Millisecond)
		wantNoLinkDownFor := func(d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
				for _, id := range s.running() {
					for _, p := range s.node(id).Diagnose().Problems {
						if p.Kind == "link_down" {
							t.Fatalf("%s reports %q", id, p.Text)
						}
					}
				}
			}
		}

		// Each node restarts in turn: the first at once, the others after a power cut of 4 s and 8 s.
		for i, id := range s.ids {
			if i > 0 { // a machine without power refuses no connection
				s.isolate(id)
			}
			s.crash(id)
			wantNoLinkDownFor(time.Duration(i) * 4 * time.Second)
			s.net.heal()
			s.mustStart(id, nil)
			wantNoLinkDownFor(6 * time.Second)
		}
	})
}
