package alerts

import (
	"fmt"
	"math/bits"
	"testing"

	"todod/server/internal/consensus"
)

// For every set of cut links among five voters, any promised loss leaves a voter that reaches a majority.
func TestCanLoseHoldsForAllCutLinks(t *testing.T) {
	const voters, majority, links = 5, 3, 10
	for cuts := range 1 << links {
		members := make([]consensus.Member, voters)
		var reaches [voters]uint // one bit for each voter
		link := 0
		for i := range members {
			members[i] = consensus.Member{ID: fmt.Sprint("n", i), Voter: true, Alive: new(true)}
			reaches[i] |= 1 << i
			for j := range i {
				if cuts&(1<<link) != 0 {
					members[i].Report.Unreached += " " + members[j].ID
				} else {
					reaches[i] |= 1 << j
					reaches[j] |= 1 << i
				}
				link++
			}
		}

		problems := findCutLinks(members)
		if cutCount := bits.OnesCount(uint(cuts)); len(problems) < min(cutCount, 1) || len(problems) > cutCount {
			t.Fatalf("the cuts %010b give %d problems", cuts, len(problems))
		}

		canLose := voters - len(problems) - majority
		for lost := range uint(1 << voters) {
			mostVotes := 0
			for i := range voters {
				if lost&(1<<i) == 0 {
					mostVotes = max(mostVotes, bits.OnesCount(reaches[i]&^lost))
				}
			}
			if bits.OnesCount(lost) <= canLose && mostVotes < majority {
				t.Fatalf("the cuts %010b can lose %d, but no voter wins after the loss of %05b", cuts, canLose, lost)
			}
		}
	}
}

func TestCutLinkToANonVoterIsNoProblem(t *testing.T) {
	members := []consensus.Member{{ID: "n1", Voter: true, Alive: new(true)}, {ID: "n2", Alive: new(true)}}
	members[0].Report.Unreached = "n2"
	if problems := findCutLinks(members); len(problems) != 0 {
		t.Errorf("got %v, want no problem", problems)
	}
}
