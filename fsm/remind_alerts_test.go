package fsm

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// goldenAlerts opens two alerts, and closes the second.
func goldenAlerts(n *node) {
	n.account(Root, Target{ID: "alerts", Kind: "webhook", Address: "https://example.org"}, ChooseAlerts{"alerts", true},
		Alert{Kind: "node_down", Node: "n2", Title: "down", Text: "Start it.", Since: 1},
		Alert{Kind: "disk_low", Node: "n2", Title: "full"}, Alert{Kind: "disk_low", Node: "n2", Over: true})
}

// Alerts about the cluster go only to the targets (destinations for messages) of admins. Unless their owner has
// chosen otherwise, webhooks and push targets get none. Ann and bob are admins, and eve is not.
func TestWhoGetsAlerts(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "bob", "eve")
	setRole := func(role Role) { n.account(Root, SetPerson{Person{ID: idOf("bob"), Role: role}}) }
	setRole(Admin)
	n.account(hashOf("ann"),
		Target{ID: "ntfy", Kind: "ntfy"},
		Target{ID: "hook", Kind: "webhook"},
		Target{ID: "push", Kind: "push", Address: "a"},
		Target{ID: "on", Kind: "webhook"}, ChooseAlerts{Target: "on", On: true},
		Target{ID: "off", Kind: "mail"}, ChooseAlerts{Target: "off", On: false},
		Target{ID: "replaced", Kind: "push", Address: "b"}, ChooseAlerts{Target: "replaced", On: true},
		Target{ID: "renewed", Kind: "push", Address: "b"}) // inherits the choice of the same address
	n.account(hashOf("bob"), Target{ID: "bob", Kind: "mail"})
	n.account(hashOf("eve"), Target{ID: "eve", Kind: "ntfy"}, ChooseAlerts{Target: "eve", On: true})

	// Eve can neither raise an alert nor choose for ann's target.
	down := Alert{Kind: "node_down", Node: "n2", Title: "down", Text: "Start it.", Since: 7}
	raised := n.account(hashOf("eve"), down)
	chosen := n.account(hashOf("eve"), ChooseAlerts{Target: "hook", On: true})
	if raised != Forbidden || chosen != NoTarget {
		t.Errorf("eve's alert and choice got the codes %d and %d, want Forbidden and NoTarget", raised, chosen)
	}

	want := func(targets string) {
		t.Helper()
		v := n.view()
		defer v.Close()
		var got []string
		for _, m := range n.outbox() {
			to, _ := v.Deliverable(&m, time.UnixMilli(testTime)) // empty if the message must not be sent
			if to.Kind != "" && m.Alert != nil && *m.Alert == down {
				got = append(got, to.ID)
			}
		}
		slices.Sort(got)
		if strings.Join(got, " ") != targets {
			t.Errorf("the alert goes to %q, want %s", got, targets)
		}
	}

	// A node raises the alert twice, and it is queued once. Bob loses his waiting alert with his role.
	n.account("", down, down)
	want("bob ntfy on renewed")
	setRole(Plain)
	want("ntfy on renewed")
}
