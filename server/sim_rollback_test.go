package server

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/deploy/testseed"
)

// The stages of a node's life at which a story copies its folder.
const (
	stageUnused     = "unused"
	stageAsking     = "asking"
	stageAccepted   = "accepted"
	stageCatchingUp = "catching up"
	stageVoting     = "voting"
	stageRepairing  = "repairing"
)

var rollbackStages = []string{stageUnused, stageAsking, stageAccepted, stageCatchingUp, stageVoting, stageRepairing}

// stageSteps has the steps at which a running node reaches a stage.
var stageSteps = map[string][]string{
	stageAsking:     {"join: started", "join: accepted"},
	stageAccepted:   {"join: member"},
	stageCatchingUp: {"log: stored"},
	stageRepairing:  {"repair: the old file is aside", "repair: the new file is in place"},
}

// rollback is a story in which a copy of a member's folder is started later, and the leader then dies while others lag.
type rollback struct {
	size             int    // of the cluster, with the copied member
	writesBeforeJoin int    // of the original
	copyStage        string // the stage of the original's life at which its folder is copied
	copyStep         string // of that stage, if it has steps
	joinsAtStart     bool   // the original and the copy get their tokens by --join, and not by 'todod join'
	lagCause         string // how the lagging members miss writes: "down", "cut off", or down and then on a "slow link"

	onSecondMachine     bool   // the copy runs on another machine, while the original keeps running
	rejoinToken         string // the token with which the copy joins again: "none", "plain" or "replace"
	withholdLogFrom     string // the step from which the copy gets no more of the log, "start", or "never"
	waitAfterCopyStarts time.Duration
}

// newRollback draws a story in which an old copy of a member's folder is started, while other members lag. Three
// choices are counted from the seed instead of drawn: the stage of the member's life at which the folder is copied (6),
// the machine of the copy (2), and its token (3). So 36 consecutive seeds have each combination.
func newRollback(seed uint64) rollback {
	r := rand.New(rand.NewPCG(seed, 4))
	pick := func(of ...string) string { return of[r.IntN(len(of))] }

	story := rollback{
		size:                []int{3, 3, 3, 5}[r.IntN(4)],
		copyStage:           rollbackStages[seed%6],
		writesBeforeJoin:    []int{1, 10, 150}[r.IntN(3)],
		onSecondMachine:     seed/6%2 == 1, // or in the original's place
		rejoinToken:         []string{"none", "plain", "replace"}[(seed+seed/12)%3],
		lagCause:            pick("down", "cut off", "slow link"),
		withholdLogFrom:     pick("start", "join: accepted", "log: stored", "never"),
		waitAfterCopyStarts: time.Second + time.Duration(r.IntN(2000))*time.Millisecond,
	}
	if steps := stageSteps[story.copyStage]; steps != nil { // some stages are reached at one of several steps in the node
		story.copyStep = pick(steps...)
	}
	// The stage "unused" is a new cluster of one before it joins. A node that starts with --join skips that stage.
	story.joinsAtStart = story.copyStage != stageUnused && r.IntN(2) == 0
	return story
}

// TestRollbacks_Slow runs random stories with copies of a folder: a rollback and a growth for each seed.
// It takes the settings of TestSimulator, and checks these rules:
//
//   - No two machines share a member.
//   - No acknowledged write is lost. In each story, a running member has seen the original go further than the copy.
//   - Only the copy exits, and the advice that it gets leads to a healthy cluster.
func TestRollbacks_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShort(t)
	runs, until := simBudget(t, 12)
	seed := testseed.Get(t)

	for n := range uint64(runs) {
		if t.Failed() || time.Now().After(until) {
			t.Logf("stopped after %d stories", n)
			return
		}
		t.Run(fmt.Sprint(seed+n), newRollback(seed+n).run)
		t.Run(fmt.Sprint(seed+n, " growth"), newGrowth(seed+n).run)
	}
}

// An early copy of a member's folder is started, and the leader dies. The copy must not help a lagging member to win,
// which would lose acknowledged writes.
func TestRolledBackMachineDoesNotVote_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for name, story := range map[string]rollback{
		"the image from before the join": {
			copyStage: stageUnused, rejoinToken: "replace", withholdLogFrom: "join: accepted",
		},
		"a second clone of a card": {
			copyStage: stageUnused, rejoinToken: "plain", onSecondMachine: true,
		},
		"an image that was asking": {
			copyStage: stageAsking, copyStep: "join: started", withholdLogFrom: "join: accepted",
		},
		"an image with an empty log": {
			copyStage: stageAccepted, copyStep: "join: member", withholdLogFrom: "start",
		},
	} {
		story.size = 3
		story.writesBeforeJoin = 1
		story.lagCause = "slow link"
		story.waitAfterCopyStarts = time.Second
		t.Run(name, story.run)
	}
}
