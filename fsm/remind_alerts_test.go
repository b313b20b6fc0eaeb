package fsm

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func goldenAlerts(n *node) {
	n.account(Root, Target{ID: "alerts", Kind: "webhook", Address: "https://example.org"}, ChooseAlerts{"alerts", true},
		Alert{Kind: "node_down", Node: "n2", Title: "down", Text: "Start it.", Since: 1},
		Alert{Kind: "disk_low", Node: "n2", Title: "full"}, Alert{Kind: "disk_low", Node: "n2", Over: true})
}

func TestWhoGetsAlerts(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "bob", "eve")
	setRole := func(role Role) { n.account(Root, SetPerson{Person{ID: idOf("bob"), Role: role}}) }
	setRole(Admin)
	n.account(hashOf("ann"), Target{ID: "ntfy", Kind: "ntfy"}, Target{ID: "hook", Kind: "webhook"}, Target{ID: "push", Kind: "push", Address: "a"},
		Target{ID: "on", Kind: "webhook"}, ChooseAlerts{"on", true}, Target{ID: "off", Kind: "mail"}, ChooseAlerts{"off", false},
		Target{ID: "replaced", Kind: "push", Address: "b"}, ChooseAlerts{"replaced", true}, Target{ID: "renewed", Kind: "push", Address: "b"})
	n.account(hashOf("bob"), Target{ID: "bob", Kind: "mail"})
	n.account(hashOf("eve"), Target{ID: "eve", Kind: "ntfy"}, ChooseAlerts{"eve", true})
	down := Alert{Kind: "node_down", Node: "n2", Title: "down", Text: "Start it.", Since: 7}
	if own, other := n.account(hashOf("eve"), down), n.account(hashOf("eve"), ChooseAlerts{"hook", true}); own != Forbidden || other != NoTarget {
		t.Errorf("eve's alert got code %d, and her choice for ann's target %d", own, other)
	}
	want := func(targets string) {
		t.Helper()
		v := n.view()
		defer v.Close()
		var got []string
		for _, m := range n.outbox() {
			if to, _ := v.Deliverable(&m, time.UnixMilli(testTime)); to.Kind != "" && m.Alert != nil && *m.Alert == down {
				got = append(got, to.ID)
			}
		}
		slices.Sort(got)
		if strings.Join(got, " ") != targets {
			t.Errorf("the alert goes to %q, want %s", got, targets)
		}
	}
	n.account("", down, down)
	want("bob ntfy on renewed")
	setRole(Plain)
	want("ntfy on renewed")
}
