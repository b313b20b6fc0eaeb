package server

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/datadir/offline"
	"todod/server/nodeerr"
)

// growth is a story in which a cluster grows from one node. Any member is copied at any size, and rolled back in the end.
type growth struct {
	finalSize            int
	sizeAtCopy           int  // of the cluster, when the folder is copied
	copiedNumber         int  // of the member whose folder is copied: 1 for n1, the founder
	n2JoinsAsNonVoter    bool // it gets its vote when n3 has joined
	hasAccounts          bool
	writesBeforeRollback int // after the last join, so the copy lacks them

	othersRestart     bool // as after a power cut, so the other members forget how far the original got
	copyStartsFirst   bool // with othersRestart, the copy starts before them
	copyReachesN2Late bool // with copyStartsFirst, the copy cannot dial n2 until the others have had a leader for a while
}

// newGrowth draws a story in which a cluster grows from one node to between two and five. On the way, the folder of one
// member is copied. In the end that member restarts on the outdated copy, which the cluster must notice.
func newGrowth(seed uint64) growth {
	r := rand.New(rand.NewPCG(seed, 5))
	story := growth{
		finalSize:            2 + r.IntN(4),
		n2JoinsAsNonVoter:    r.IntN(2) == 0,
		hasAccounts:          r.IntN(2) == 0,
		writesBeforeRollback: 1 + r.IntN(12),
	}
	story.sizeAtCopy = 1 + r.IntN(story.finalSize)
	story.copiedNumber = 1 + r.IntN(story.sizeAtCopy) // any member that has joined by then

	// Even seeds take the hardest case, in which the copy can elect itself. They copy the founder, n1, while it is the
	// sole voter: alone, or beside a non-voter.
	if seed%2 == 0 {
		story.copiedNumber = 1
		story.sizeAtCopy = 1 + r.IntN(2)
		if story.sizeAtCopy == 2 {
			story.n2JoinsAsNonVoter = true
		}
	}

	// Only the copy of a sole voter can be noticed after all members have restarted. Other copies are noticed by the
	// progress of the original, which the members remember only in memory.
	story.othersRestart = story.copiesSoleVoter() && r.IntN(2) == 0
	story.copyStartsFirst = story.othersRestart && r.IntN(2) == 0
	return story
}

// copiesSoleVoter reports whether the copy is a majority by itself.
func (story growth) copiesSoleVoter() bool { return story.sizeAtCopy == 1 || story.copiesVoterOfPair() }

func (story growth) copiesVoterOfPair() bool {
	return story.copiedNumber == 1 && story.sizeAtCopy == 2 && story.n2JoinsAsNonVoter
}

// needsRecovery reports whether the other members have no majority without the copied one.
func (story growth) needsRecovery() bool {
	copiesNonVoter := story.copiedNumber == 2 && story.n2JoinsAsNonVoter
	return story.finalSize == 2 && !copiesNonVoter
}

// The founder is rolled back to a copy from the time when it was the sole voter, so the copy can elect itself. It must
// not serve as a second cluster.
func TestOldFounderIsNoSecondCluster_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for name, story := range map[string]growth{
		"alone, and then three": {
			finalSize: 3, sizeAtCopy: 1, writesBeforeRollback: 1, hasAccounts: true,
		},
		"alone, and then a pair": {
			finalSize: 2, sizeAtCopy: 1, writesBeforeRollback: 1, othersRestart: true,
		},
		"the voter of a pair": {finalSize: 2, sizeAtCopy: 2, writesBeforeRollback: 11},
		"a pair after a power cut": {
			finalSize: 2, sizeAtCopy: 2, writesBeforeRollback: 31, othersRestart: true,
		},
		"the copy overtakes by then": {
			finalSize: 2, sizeAtCopy: 2, writesBeforeRollback: 1, othersRestart: true, copyStartsFirst: true,
		},
		"a newer leader calls first": {
			finalSize: 3, sizeAtCopy: 2, writesBeforeRollback: 12,
			othersRestart: true, copyStartsFirst: true, copyReachesN2Late: true,
		},
	} {
		story.copiedNumber = 1
		story.n2JoinsAsNonVoter = true
		t.Run(name, story.run)
	}
}

// growthRun is the cluster of a growth.
type growthRun struct {
	*sim
	growth
	copiedID     string // the member that is rolled back
	intactID     string // another member
	image        string // the path of the copy
	writeOptions WriteOptions
}

// run grows a cluster, and rolls one member back to an old copy of its folder. The copy must not serve, and the advice
// of the other members must lead to a healthy cluster with all acknowledged writes.
func (story growth) run(t *testing.T) {
	t.Logf("the story: %+v", story)
	synctest.Test(t, func(t *testing.T) {
		dir := memoryDir(t)
		r := &growthRun{sim: newSim(t), growth: story, copiedID: fmt.Sprint("n", story.copiedNumber)}
		r.dir = dir

		r.grow() // also takes the copy
		r.intactID = r.allBut(r.copiedID)[0]
		r.write("n1", r.writesBeforeRollback) // the copy lacks these writes
		r.rollBack()

		// A copy from before the first join knows no peers. It runs on, but must refuse clients once a member has
		// called it. Any other copy must exit.
		if r.sizeAtCopy == 1 {
			time.Sleep(10 * time.Second)
			r.wantYieldsAsOldCopy(r.copiedID)
		} else {
			r.wantRefusedStarts()
		}

		// The other members must report the copy, and say how to repair the cluster.
		r.followAdvice(r.adviceOfMembers())
		r.write(r.copiedID, 1)
		r.checkAckedWrites()
		if problems := r.node(r.intactID).Diagnose().Problems; len(problems) > 0 {
			t.Errorf("%s reports %+v in the end, want no problem", r.intactID, problems)
		}
	})
}

// write adds to-dos, and waits until all members know that the others have them.
func (r *growthRun) write(at string, times int) {
	for range times {
		if res, err := r.add(at, "bob", r.writeOptions); err != nil || res.Code != todo.OK {
			r.t.Fatalf("a write at %s gave code %d, %v, want OK", at, res.Code, err)
		}
	}
	r.awaitEqualReplicas()
	time.Sleep(2 * pingEvery)
}

// grow starts a cluster of one, and adds members up to finalSize, with a write at each size. On the way it copies the
// folder of one member, to which that member is rolled back later.
func (r *growthRun) grow() {
	r.startCluster(1)
	if r.hasAccounts { // writes then need a signed-in person, whose secret is the name
		r.signIn("n1", "ann")
		r.writeOptions.Principal = fsm.HashSecret("ann")
	}

	for size := 1; size <= r.finalSize; size++ {
		if size > 1 {
			withoutVote := size == 2 && r.n2JoinsAsNonVoter
			r.joinByToken(fmt.Sprint("n", size), withoutVote)
		}
		if size == 3 && r.n2JoinsAsNonVoter { // n2 gets its vote once there is a third member
			if err := adminError(r.node("n1").ChangeAccounts(r.t.Context(), fsm.Promote{ID: "n2"}, fsm.Root)); err != nil {
				r.t.Fatal(err)
			}
			r.awaitVoter("n2")
		}
		r.write("n1", 1)

		if size == r.sizeAtCopy {
			r.image = r.takeImage(r.copiedID)
		}
	}
}

// rollBack crashes the copied member, and restarts it on the old copy of its folder. The story decides whether the
// other members restart too, as after a power cut, and whether the copy starts before or after them.
func (r *growthRun) rollBack() {
	r.crash(r.copiedID)
	var restarted []string
	if r.othersRestart {
		restarted = r.running()
	}
	for _, id := range restarted {
		r.crash(id)
	}

	if r.copyStartsFirst { // it is a sole voter, so it elects itself while the others are down
		r.restoreImage(r.copiedID, r.image)
		r.awaitReady(r.copiedID)
		for range 4 { // empty entries may make its log longer than theirs, so that its length does not betray it
			r.groupOf(r.copiedID).raft().Barrier(time.Second)
		}
	}

	// The copy would notice its rollback by asking n2 about its log. The story may delay that question until the
	// others have had a leader for a while, so that this leader calls the copy first.
	if r.copyReachesN2Late {
		r.net.refuseDials(raftAddrOf(r.copiedID), "n2:70")
	}
	for _, id := range restarted {
		r.mustStart(id, nil)
	}
	if r.copyReachesN2Late {
		r.awaitReady("n2")
		time.Sleep(2 * pingEvery)
		r.net.acceptDials()
	}

	if !r.copyStartsFirst {
		r.restoreImage(r.copiedID, r.image)
	}
}

// wantRefusedStarts checks that the node that has just started on an old copy of its folder exits with
// ExitFolderRefused (73). It must do so at each of twenty starts, so that a supervisor's restarts cannot bring it in.
func (r *growthRun) wantRefusedStarts() {
	const exitWithin = duplicateFor

	// Even a copy that is a majority by itself must acknowledge nothing, if the other members ran at its start.
	if r.copiesSoleVoter() && !r.copyStartsFirst {
		if _, err := r.add(r.copiedID, "bob", r.writeOptions); err == nil {
			r.t.Error("the copy has acknowledged a write, although it reaches a member")
		}
	}
	r.awaitFolderRefused(r.node(r.copiedID), exitWithin)
	r.crash(r.copiedID)

	// A later start succeeds, and the node then exits in the same way. Only a sole voter may fail to start at all,
	// because it notes in its folder that it is an old copy.
	for range 19 {
		n, err := r.start(r.copiedID, nil)
		if err == nil {
			r.awaitFolderRefused(n, exitWithin)
			r.crash(r.copiedID)
			continue
		}
		refusedByOwnNote := r.copiesSoleVoter() && nodeerr.AsExit(err).Code == nodeerr.ExitFolderRefused
		if !refusedByOwnNote {
			r.t.Fatalf("a start gave %v, want a stored verdict with 73 only for a sole voter", err)
		}
	}
}

// adviceOfMembers checks that the other members run and name the old copy. It returns their advice.
func (r *growthRun) adviceOfMembers() (advice string) {
	time.Sleep(2 * downAfter)
	for _, id := range r.allBut(r.copiedID) {
		problems := r.node(id).Diagnose().Problems
		i := slices.IndexFunc(problems, func(p Problem) bool { return p.Text == r.copiedID+" runs on an old copy" })
		if i < 0 || r.node(id).Err() != nil {
			r.t.Fatalf("%s reports %+v, want it to run and to name the old copy\n%s", id, problems, r.describe())
		}
		advice = problems[i].Detail
	}
	return advice
}

// followAdvice checks and follows the members' advice about the node that ran on an old copy of its folder. If they
// have no majority without it, an intact member is recovered as a new cluster, which the node joins. Otherwise the node
// is reset, and joins as its own replacement.
func (r *growthRun) followAdvice(advice string) {
	recovers := strings.Contains(advice, "'todod recover' on "+r.intactID)
	resets := strings.Contains(advice, "'todod reset --join TOKEN'")
	if recovers != r.needsRecovery() || resets == recovers { // exactly one of the two must be advised
		r.t.Fatalf("the advice is %q, want a recovery if no leader can exist, and else a reset", advice)
	}
	if r.node(r.copiedID) != nil { // a copy from before the first join is still running
		r.crash(r.copiedID)
	}

	if recovers {
		r.crash(r.intactID)
		r.recoverAs(r.intactID, r.intactID)

		// With a token, a recovery prepares the copy's folder to join the new cluster at its next start.
		recovery := offline.Recovery{NonVoter: true}
		if _, err := recovery.Do(r.dataDir(r.copiedID), r.copiedID, []string{r.joinToken(r.intactID)}); err != nil {
			r.t.Fatal(err)
		}
		r.mustStart(r.copiedID, nil)
	} else {
		r.resetToJoin(r.copiedID, r.replacementToken(r.intactID, r.copiedID))
		r.mustStart(r.copiedID, nil)
	}
	r.awaitReady(r.copiedID)
}
