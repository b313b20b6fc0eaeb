package alerts

import (
	"slices"
	"strings"
	"time"

	"todod/server/raft/consensus"
)

// LinkCheck finds voters that are up and do not reach each other, so that they could not elect a leader together.
func LinkCheck() Check {
	return Check{
		Kind:        "link_down",
		NeedsLeader: true,
		Find:        findCutLinks,
		Alert: Wording{
			End:    10 * time.Second,
			Title:  "node NODE has no link to another voter",
			Advice: "Each node must reach the Raft port of every other node. Check firewalls and routes.",
			Over:   "node NODE is no longer cut off from a running voter",
		},
	}
}

// findCutLinks reports voters that are up but cannot reach each other. It marks the voter with the worst links as unfit
// until all remaining voters reach each other. So the status never overstates how many nodes the cluster can lose.
// With five voters it can understate that number.
func findCutLinks(members []consensus.Member) (found []Problem) {
	remaining := slices.DeleteFunc(slices.Clone(members), func(m consensus.Member) bool { return !m.Voter })
	for {
		id, unlinked := worstLinked(remaining)
		if id == "" {
			return found
		}

		others := strings.Join(unlinked, " or ")
		found = append(found, Problem{
			Node:   id,
			Text:   "no link between " + id + " and " + others,
			Detail: "Node " + id + " is up, but cannot elect a leader with " + others + ".",
			Unfit:  true,
		})
		remaining = slices.DeleteFunc(remaining, func(m consensus.Member) bool { return m.ID == id })
	}
}

// worstLinked returns the voter with the most cut links, and the voters at their other ends. It returns "" if no link
// is cut. A voter that is not ready, or that this node does not reach, comes first, because it is unfit anyway.
func worstLinked(voters []consensus.Member) (worstID string, worstUnlinked []string) {
	for _, voter := range voters {
		unlinked := unlinkedFrom(voter, voters)
		if len(unlinked) == 0 {
			continue
		}
		if !*voter.Alive || voter.Report.NotReady != "" {
			return voter.ID, unlinked
		}
		if len(unlinked) >= len(worstUnlinked) {
			worstID, worstUnlinked = voter.ID, unlinked
		}
	}
	return worstID, worstUnlinked
}

// unlinkedFrom returns the IDs of the others whose link to a voter is cut. One direction is enough, because the node
// with the better log must be able to call the other node.
func unlinkedFrom(voter consensus.Member, others []consensus.Member) (ids []string) {
	misses := func(from, to consensus.Member) bool {
		return slices.Contains(strings.Fields(from.Report.Unreached), to.ID)
	}
	for _, other := range others {
		if misses(voter, other) || misses(other, voter) {
			ids = append(ids, other.ID)
		}
	}
	return ids
}
