package server

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/nodeerr"
	"todod/server/offline"
)

// growth is a story in which a cluster grows from one node. Any member is copied at any size, and rolled back in the end.
type growth struct {
	size     int  // of the cluster in the end
	copiedAt int  // the size at which the folder is copied
	copied   int  // the number of that member; the founder is 1
	nonVoter bool // n2 has no vote while there are two machines
	accounts bool
	missing  int // the writes that the copy lacks

	powerCut  bool // the other members restart too, and so forget how far the original got
	copyFirst bool // after a power cut, the copy starts before them
	asksLate  bool // with copyFirst, the copy can open no connection to n2 until the others have had a leader for a while
}

// newGrowth draws a story in which a cluster grows, and a member is rolled back to a copy of its folder. An even seed
// copies the founder, n1, while it is the sole voter: alone, or beside a non-voter.
func newGrowth(seed uint64) growth {
	r := rand.New(rand.NewPCG(seed, 5))
	story := growth{size: 2 + r.IntN(4), nonVoter: r.IntN(2) == 0, accounts: r.IntN(2) == 0, missing: 1 + r.IntN(12)}
	story.copiedAt = 1 + r.IntN(story.size)
	story.copied = 1 + r.IntN(story.copiedAt)
	if seed%2 == 0 {
		story.copied = 1
		story.copiedAt = 1 + r.IntN(2)
		story.nonVoter = story.nonVoter || story.copiedAt == 2
	}

	// A copy that cannot lead by itself is noticed only by what the running members remember, which a power cut erases.
	story.powerCut = story.copyLeads() && r.IntN(2) == 0
	story.copyFirst = story.powerCut && r.IntN(2) == 0
	return story
}

// copyLeads reports whether the copy is a majority by itself.
func (story growth) copyLeads() bool { return story.copiedAt == 1 || story.copiesVoterOfPair() }

func (story growth) copiesVoterOfPair() bool {
	return story.copied == 1 && story.copiedAt == 2 && story.nonVoter
}

// needsRecovery reports whether the other members have no majority without the copied one.
func (story growth) needsRecovery() bool {
	copiesNonVoter := story.copied == 2 && story.nonVoter
	return story.size == 2 && !copiesNonVoter
}

// The founder is rolled back to a copy from the time when it was the sole voter, so the copy can elect itself. It must
// not serve as a second cluster.
func TestOldFounderIsNoSecondCluster(t *testing.T) {
	for name, story := range map[string]growth{
		"alone, and then three":      {size: 3, copiedAt: 1, missing: 1, accounts: true},
		"alone, and then a pair":     {size: 2, copiedAt: 1, missing: 1, powerCut: true},
		"the voter of a pair":        {size: 2, copiedAt: 2, missing: 11},
		"a pair after a power cut":   {size: 2, copiedAt: 2, missing: 31, powerCut: true},
		"the copy overtakes by then": {size: 2, copiedAt: 2, missing: 1, powerCut: true, copyFirst: true},
		"a newer leader calls first": {size: 3, copiedAt: 2, missing: 12, powerCut: true, copyFirst: true, asksLate: true},
	} {
		story.copied = 1
		story.nonVoter = true
		t.Run(name, story.run)
	}
}

// growthRun is the cluster of a growth.
type growthRun struct {
	*sim
	growth
	id, good string // the copied member, and another one
	image    string
	writer   WriteOptions
}

// run grows a cluster, and rolls one member back to an old copy of its folder. The copy must not serve, and the advice
// of the other members must lead to a healthy cluster with all acknowledged writes.
func (story growth) run(t *testing.T) {
	t.Logf("the story: %+v", story)
	synctest.Test(t, func(t *testing.T) {
		dir := memoryDir(t)
		r := &growthRun{sim: newSim(t), growth: story, id: fmt.Sprint("n", story.copied)}
		r.dir = dir

		r.grow()
		r.good = r.allBut(r.id)[0] // a member that is not rolled back
		r.write("n1", r.missing)   // the copy lacks these writes
		r.rollBack()
		if r.copiedAt == 1 { // a copy from before the first join runs on, but refuses clients
			time.Sleep(10 * time.Second)
			r.wantYieldsAsOldCopy(r.id)
		} else {
			r.wantRefusedStarts()
		}

		r.followAdvice(r.adviceOfMembers())
		r.write(r.id, 1)
		r.checkAckedWrites()
		if problems := r.node(r.good).Diagnose().Problems; len(problems) > 0 {
			t.Errorf("%s reports %+v in the end, want no problem", r.good, problems)
		}
	})
}

// write adds to-dos, and waits until all members know that the others have them.
func (r *growthRun) write(at string, times int) {
	for range times {
		if res, err := r.add(at, "bob", r.writer); err != nil || res.Code != todo.OK {
			r.t.Fatalf("a write at %s gave code %d, %v, want OK", at, res.Code, err)
		}
	}
	r.awaitEqualReplicas()
	time.Sleep(2 * pingEvery)
}

// grow adds one member after the other, with a write at each size. At the size copiedAt, it copies the folder of r.id.
func (r *growthRun) grow() {
	r.startCluster(1)
	if r.accounts {
		r.signIn("n1", "ann")
		r.writer.Principal = fsm.HashSecret("ann")
	}

	for size := 1; size <= r.size; size++ {
		if size > 1 {
			withoutVote := size == 2 && r.nonVoter
			r.joinByToken(fmt.Sprint("n", size), withoutVote)
		}
		if size == 3 && r.nonVoter { // n2 gets its vote once there is a third member
			if err := adminError(r.node("n1").ChangeAccounts(r.t.Context(), fsm.Promote{ID: "n2"}, fsm.Root)); err != nil {
				r.t.Fatal(err)
			}
			r.awaitVoter("n2")
		}
		r.write("n1", 1)

		if size == r.copiedAt {
			r.image = r.takeImage(r.id)
		}
	}
}

// rollBack restarts the member r.id on the old copy of its folder. With powerCut the other members restart too, and
// copyFirst says whether the copy starts before or after them.
func (r *growthRun) rollBack() {
	r.crash(r.id)
	var restarted []string
	if r.powerCut {
		restarted = r.running()
	}
	for _, id := range restarted {
		r.crash(id)
	}

	if r.copyFirst {
		r.restoreImage(r.id, r.image)
		r.awaitReady(r.id)
		for range 4 { // these entries hold no write, and may make the copy's log the longer one
			r.groupOf(r.id).raft().Barrier(time.Second)
		}
	}
	if r.asksLate { // the copy cannot ask n2 until the others have had a leader for a while
		r.net.refuseDials(r.id+":70", "n2:70")
	}
	for _, id := range restarted {
		r.mustStart(id, nil)
	}
	if r.asksLate {
		r.awaitReady("n2")
		time.Sleep(2 * pingEvery)
		r.net.acceptDials()
	}
	if !r.copyFirst {
		r.restoreImage(r.id, r.image)
	}
}

// wantRefusedStarts checks that the node on the old copy exits with ExitFolderRefused (73) at each of twenty starts.
func (r *growthRun) wantRefusedStarts() {
	// Even a copy that is a majority by itself must acknowledge nothing, if the other members ran at its start.
	if r.copyLeads() && !r.copyFirst {
		if _, err := r.add(r.id, "bob", r.writer); err == nil {
			r.t.Error("the copy has acknowledged a write, although it reaches a member")
		}
	}
	r.awaitFolderRefused(r.node(r.id), duplicateFor)
	r.crash(r.id)

	// A later start exits in the same way. Only a sole voter may have stored the verdict, and so fail at once.
	for range 19 {
		n, err := r.start(r.id, nil)
		if err == nil {
			r.awaitFolderRefused(n, duplicateFor)
			r.crash(r.id)
		} else if !r.copyLeads() || nodeerr.AsExit(err).Code != nodeerr.ExitFolderRefused {
			r.t.Fatalf("a start gave %v, want a stored verdict with 73 only for a sole voter", err)
		}
	}
}

// adviceOfMembers checks that the other members run and name the old copy. It returns their advice.
func (r *growthRun) adviceOfMembers() (advice string) {
	time.Sleep(2 * downAfter)
	for _, id := range r.allBut(r.id) {
		problems := r.node(id).Diagnose().Problems
		i := slices.IndexFunc(problems, func(p Problem) bool { return p.Text == r.id+" runs on an old copy" })
		if i < 0 || r.node(id).Err() != nil {
			r.t.Fatalf("%s reports %+v, want it to run and to name the old copy\n%s", id, problems, r.describe())
		}
		advice = problems[i].Detail
	}
	return advice
}

// followAdvice checks and follows the members' advice about the node r.id, which ran on an old copy of its folder. If
// they have no majority without it, the intact member r.good is recovered as a new cluster, which the node joins.
// Otherwise the node is reset, and joins as its own replacement.
func (r *growthRun) followAdvice(advice string) {
	recovers := strings.Contains(advice, "'todod recover' on "+r.good)
	resets := strings.Contains(advice, "'todod reset'")
	if recovers != r.needsRecovery() || resets == recovers { // exactly one of the two must be advised
		r.t.Fatalf("the advice is %q, want a recovery if no leader can exist, and else a reset", advice)
	}
	if r.node(r.id) != nil {
		r.crash(r.id)
	}

	if recovers {
		r.crash(r.good)
		r.recoverAs(r.good, r.good)
		recovery := offline.Recovery{NonVoter: true}
		if _, err := recovery.Do(r.dataDir(r.id), r.id, []string{r.joinToken(r.good)}); err != nil {
			r.t.Fatal(err)
		}
		r.mustStart(r.id, nil)
	} else {
		if err := os.RemoveAll(r.dataDir(r.id)); err != nil {
			r.t.Fatal(err)
		}
		token := r.replacementToken(r.good, r.id)
		r.mustStart(r.id, func(c *Config) { c.Join = []string{token} })
	}
	r.awaitReady(r.id)
}
