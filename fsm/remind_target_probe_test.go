package fsm

import (
	"testing"

	"todod/fsm/todo"
)

func goldenProbe(n *node) {
	n.account(Root, Target{ID: "probed", Kind: "ntfy", Address: "https://example.org"},
		ProbeTarget{"probed"}, Preference{DefaultRemind, "-PT15M"})
}

// A probe queues a test message for one's own target, within the target's rate limit. It also enables a target that
// a failed delivery has turned off.
func TestProbeTarget(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	probe := func(person string) todo.Code { return n.do(new(ProbeTarget{"a"}.Command(hashOf(person))))[0].Code }
	n.account(hashOf("eve"), Target{ID: "a", Kind: "ntfy"})
	n.do(deliveryCommand(&n.outbox()[0], TargetOff, noRetry))

	if code := probe("ann"); code != NoTarget {
		t.Errorf("the target of somebody else: got code %v, want NoTarget", code)
	}
	for range maxPerMinute {
		if code := probe("eve"); code != todo.OK {
			t.Fatalf("a probe within the rate gave code %d, want OK", code)
		}
	}
	if code := probe("eve"); code != TargetBusy {
		t.Errorf("the sixth message of a minute: got code %v, want TargetBusy", code)
	}
	n.elapsed += minute
	if code := probe("eve"); code != todo.OK {
		t.Errorf("a minute later: got code %v, want OK", code)
	}

	// Each accepted probe has a message with its own ID.
	ids := map[string]bool{}
	for _, m := range n.outbox() {
		ids[m.ID] = true
	}
	if len(ids) != maxPerMinute+1 { // services drop a message whose ID they know
		t.Errorf("%d different messages, want %d", len(ids), maxPerMinute+1)
	}

	// The earlier failure is forgotten.
	v := n.view()
	defer v.Close()
	if target, _ := v.target(&n.outbox()[0]); target.Off != "" || target.Tried != 0 || target.Error != "" {
		t.Errorf("the target keeps its old result: %+v", target)
	}
}
