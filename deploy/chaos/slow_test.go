package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestSlowUpload is the checker of deploy/tests/planted for a follower that never catches up. The seed gives an upload at the leader.
func TestSlowUpload(t *testing.T) {
	runOneFault(t, "slow-upload", plantedSeed(t), 4)
}

// TestRacingKeys is the checker of deploy/tests/planted for a key that is resolved before Apply.
func TestRacingKeys(t *testing.T) { runOneFault(t, "kill-leader", 1, 12) }

func runOneFault(t *testing.T, fault string, seed uint64, clients int) {
	if os.Getenv("CHAOS_PLANTED") == "" {
		t.Skip("it runs real nodes for a minute: 'make planted' and 'make chaos' do that")
	}
	var out strings.Builder
	err := chaos(t.Context(), options{seed: seed, faults: 1, most: waitTimeout, part: 1, nodes: 3, clients: clients, alarms: 60, only: []string{fault}}, &out)
	if _, finding, found := strings.Cut(out.String(), "FINDING: "); found {
		t.Fatalf("the run has a finding, want none: %s\n%v", finding, err)
	} else if err != nil || !regexp.MustCompile(fault+` \[?n`).MatchString(out.String()) { // the fault must have hit a node
		t.Fatalf("the run ended with %v, want no error and a fault that hit a node:\n%s", err, &out)
	}
}

// plantedSeed returns the first seed whose photo is not forwarded, and whose link has about 1 Mbit/s. Its nodes keep long
// logs, so no snapshot helps the follower.
func plantedSeed(t *testing.T) uint64 {
	for seed := uint64(1); ; seed++ {
		faults, err := schedule(seed, []string{"slow-upload"}, 1)
		if err != nil {
			t.Fatal(err)
		}
		if f := faults[0]; !f.forwardsPhoto() && f.Part < 0.1 && seed%3 == 0 {
			return seed
		}
	}
}
