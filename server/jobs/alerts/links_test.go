package alerts

import (
	"fmt"
	"math/bits"
	"testing"

	"todod/server/raft/consensus"
)

// findCutLinks marks voters as unfit, and the status derives from their number how many more nodes the cluster can
// lose. For every set of cut links among five voters, any such loss must leave a voter that reaches a majority.
func TestCanLoseHoldsForAllCutLinks(t *testing.T) {
	const voters, majority, links = 5, 3, 10
	for cuts := range 1 << links { // one bit for each link
		members := make([]consensus.Member, voters)
		var reaches [voters]uint // the set of voters that each reaches, as bits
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

		// Any cut gives at least one problem, and each cut gives at most one.
		problems := findCutLinks(members)
		if cutCount := bits.OnesCount(uint(cuts)); len(problems) < min(cutCount, 1) || len(problems) > cutCount {
			t.Fatalf("the cuts %010b give %d problems", cuts, len(problems))
		}

		canLose := voters - len(problems) - majority
		for lost := range uint(1 << voters) { // each set of lost voters
			mostVotes := 0
			for i := range voters {
				if lost&(1<<i) == 0 { // voter i survives, and gets the votes of the survivors that it reaches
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

// A follower that is cut off from its leader is not ready, and so is unfit already. A problem that named the other end
// of the link would lower "can lose" a second time.
func TestCutLinkNamesTheVoterThatIsNotReady(t *testing.T) {
	const voters = 5
	for notReady := range voters {
		for offset := 1; offset < voters; offset++ {
			members := make([]consensus.Member, voters)
			for i := range members {
				members[i] = consensus.Member{ID: fmt.Sprint("n", i), Voter: true, Alive: new(true)}
			}
			follower := &members[notReady]
			leader := members[(notReady+offset)%voters]
			follower.Report.NotReady = "It knows no leader."
			follower.Report.Unreached = leader.ID

			problems := findCutLinks(members)
			if len(problems) != 1 || problems[0].Node != follower.ID {
				t.Errorf("%s is not ready and misses %s: got %v, want one problem of %[1]s", follower.ID, leader.ID, problems)
			}
		}
	}
}
