package server

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/fsm/todo"
	"todod/server/datadir"
	"todod/server/nodeerr"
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
	size   int    // of the cluster, with the copied member
	stage  string // at which the folder is copied
	step   string // of that stage, if it has steps
	byFlag bool   // the original joins by --join, and not by the command
	before int    // the writes before the original joins

	beside  bool   // the copy runs on another machine, while the original keeps running
	rejoins string // the token with which the copy joins again: "none", "plain" or "replace"
	lag     string // how the lagging members miss writes: "down", "cut off", or down and then on a "slow link"
	starves string // the step from which the copy gets no more of the log, "start", or "never"
	pause   time.Duration
}

// newRollback draws a story in which an old copy of a member's folder is started. The seed itself counts through the 6
// stages of the copy, its 2 places and its 3 kinds of token, so 36 consecutive seeds have each combination.
func newRollback(seed uint64) rollback {
	r := rand.New(rand.NewPCG(seed, 4))
	pick := func(of ...string) string { return of[r.IntN(len(of))] }

	story := rollback{
		size:    []int{3, 3, 3, 5}[r.IntN(4)],
		stage:   rollbackStages[seed%6],
		before:  []int{1, 10, 150}[r.IntN(3)], // writes before the member joins
		beside:  seed/6%2 == 1,                // on another machine, or in the original's place
		rejoins: []string{"none", "plain", "replace"}[(seed+seed/12)%3],
		lag:     pick("down", "cut off", "slow link"),
		starves: pick("start", "join: accepted", "log: stored", "never"), // from when the copy gets no log
		pause:   time.Second + time.Duration(r.IntN(2000))*time.Millisecond,
	}
	if steps := stageSteps[story.stage]; steps != nil {
		story.step = pick(steps...)
	}
	story.byFlag = story.stage != stageUnused && r.IntN(2) == 0 // a node started with --join is never unused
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
func TestRolledBackMachineDoesNotVote(t *testing.T) {
	for name, story := range map[string]rollback{
		"the image from before the join": {stage: stageUnused, rejoins: "replace", starves: "join: accepted"},
		"a second clone of a card":       {stage: stageUnused, rejoins: "plain", beside: true},
		"an image that was asking":       {stage: stageAsking, step: "join: started", starves: "join: accepted"},
		"an image with an empty log":     {stage: stageAccepted, step: "join: member", starves: "start"},
	} {
		story.size = 3
		story.before = 1
		story.lag = "slow link"
		story.pause = time.Second
		t.Run(name, story.run)
	}
}

// rollbackRun is the cluster of a rollback.
type rollbackRun struct {
	*sim
	rollback
	id      string   // of the copied member
	key     string   // the folder ID of that member
	machine string   // on which the copy runs
	image   string   // the copied folder
	lagging []string // so many members that the copy's vote would make a majority with them
	starve  sync.Once
}

// run plays the story. An old copy of a member's folder must not act as that member, and no acknowledged write may be
// lost.
func (story rollback) run(t *testing.T) {
	t.Logf("the story: %+v", story)
	synctest.Test(t, func(t *testing.T) {
		dir := memoryDir(t)
		r := &rollbackRun{sim: newSim(t), rollback: story, id: fmt.Sprint("n", story.size)}
		r.dir, r.image = dir, filepath.Join(dir, "image")

		// The last member joins, and its folder is copied. It then stores writes that some members miss.
		r.startCluster(r.size - 1)
		r.mustAddEntries("n1", r.before)
		r.liveOriginal()
		r.letMembersLag()

		// The copy starts.
		stopWatching := r.watchAddress()
		r.startImage()
		time.Sleep(r.pause)
		stopWatching()
		r.checkJoin()

		// With the vote of the copy, the lagging members would have a majority.
		r.loseLeader()
		r.followAdvice()
		r.checkAckedWrites()
	})
}

// liveOriginal lets the node r.id, the original, join and work. It copies the node's folder once, at the story's stage.
// Some stages are reached at a named step inside the node, where a hook takes the copy.
func (r *rollbackRun) liveOriginal() {
	var once sync.Once
	takeImage := func() {
		once.Do(func() {
			if err := copyRunningFolder(r.image, filepath.Join(r.dataDir(r.id), r.id)); err != nil {
				r.t.Errorf("copy the folder of %s: %v", r.id, err)
			}
		})
	}
	var joining atomic.Bool // the cluster of one passes some of the steps too
	copyAtStep := func(c *Config) {
		c.step = func(_ context.Context, at string) {
			if at == "join: started" {
				joining.Store(true)
			}
			if at == r.step && joining.Load() {
				takeImage()
			}
		}
	}

	// The node joins at its start, as with --join, or after it has run alone.
	token := r.joinToken("n1")
	if r.byFlag {
		r.mustStart(r.id, func(c *Config) {
			copyAtStep(c)
			c.Join = []string{token}
		})
	} else {
		r.mustStart(r.id, copyAtStep)
		r.await(r.id+" to lead itself", func() bool { return r.groupOf(r.id).Leadership() != nil })
		if r.stage == stageUnused {
			takeImage()
		}
		if err := r.node(r.id).JoinGroup(r.t.Context(), token); err != nil {
			r.t.Fatalf("the first join of %s: %v", r.id, err)
		}
	}
	r.awaitVoter(r.id)
	r.key = r.node(r.id).identity().Folder
	r.makeLeader("n1")

	// These stages come after the join.
	switch r.stage {
	case stageVoting:
		takeImage()
	case stageRepairing: // a damaged replica makes the node fetch a new one
		r.crash(r.id)
		if err := os.WriteFile(r.replicaPath(r.id), []byte("no bolt file"), 0o600); err != nil {
			r.t.Fatal(err)
		}
		r.mustStart(r.id, copyAtStep)
	}

	r.mustAddEntries("n1", 3)
	r.awaitEqualReplicas()
	time.Sleep(2 * pingEvery) // all members see that the original is ahead of the copy
}

// letMembersLag makes the largest possible minority, from n2 on, miss some acknowledged writes. The original, whose
// folder was copied, is thus needed for their majority. On a "slow link" the minority returns, but a backlog keeps it
// behind.
func (r *rollbackRun) letMembersLag() {
	for i := range r.size / 2 {
		id := fmt.Sprint("n", 2+i)
		r.lagging = append(r.lagging, id)
		if r.lag == "cut off" {
			r.isolate(id)
		} else {
			r.crash(id)
		}
	}

	if r.lag == "slow link" {
		r.addBacklog()
	}
	r.mustAddEntries("n1", 3)

	if r.lag == "slow link" { // the leader keeps its majority without the original
		r.limitBandwidth([]string{"n1"}, r.lagging, megabit, time.Millisecond)
		for _, id := range r.lagging {
			r.mustStart(id, nil)
		}
	}
	time.Sleep(2 * pingEvery)
}

// addBacklog writes 1.5 MB, for which a link of 1 Mbit/s needs 12 s.
func (r *rollbackRun) addBacklog() {
	for i := range 96 {
		title := fmt.Sprint("large ", i)
		cmd := addCommand("bob", title)
		cmd.Ops[0].Fields.More = &todo.More{Notes: strings.Repeat("x", todo.MaxNotes)}
		r.mustWrite("n1", cmd.Ops[0])
		r.acked = append(r.acked, title)
	}
}

// watchAddress checks, until stop is called, that the leader never records another address for the key of the member
// r.id. That would mean that a copy of its folder on another machine has taken the member over.
func (r *rollbackRun) watchAddress() (stop func()) {
	leader := r.groupOf("n1")
	ctx, cancel := context.WithCancel(r.t.Context())
	var watcher sync.WaitGroup

	watcher.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
			if m, _, _ := leader.replica.Member(r.id); m.Folder == r.key && m.Raft != r.id+":70" {
				r.t.Errorf("two machines share the member %s: its address has changed to %s", r.id, m.Raft)
				return
			}
		}
	})
	return func() {
		cancel()
		watcher.Wait()
	}
}

// startImage starts the old copy of the member's folder, and lets it join again if the story gives it a token.
func (r *rollbackRun) startImage() {
	token := ""
	switch r.rejoins {
	case "plain":
		token = r.joinToken("n1")
	case "replace":
		token = r.replacementToken("n1", r.id)
	}

	// The copy runs on a second machine beside the original, or in the original's place.
	r.machine = r.id + "b"
	if !r.beside {
		r.machine = r.id
		r.crash(r.id)
	}
	r.emptyMachine()
	if err := os.Rename(r.image, filepath.Join(r.dataDir(r.machine), r.id)); err != nil {
		r.t.Fatal(err)
	}

	// From the step r.starves on, the copy gets no log entries, so it cannot catch up.
	if r.starves == "start" {
		r.withholdLog(r.machine)
	}
	r.mustStart(r.machine, func(c *Config) {
		c.ID = r.id
		if r.byFlag && token != "" {
			c.Join = []string{token}
		}
		c.step = func(_ context.Context, at string) {
			if at == r.starves {
				r.starve.Do(func() { r.withholdLog(r.machine) })
			}
		}
	})

	copied := r.node(r.machine)
	go func() { // a real process ends when its node exits
		select {
		case <-copied.Done():
			r.net.kill(r.machine + ":70")
		case <-copied.ctx.Done():
		}
	}()
	if r.byFlag || token == "" { // no join command is needed
		return
	}

	time.Sleep(downAfter) // a copy that was asking to join has its answer by now
	ctx, cancel := context.WithTimeout(r.t.Context(), 3*downAfter)
	defer cancel()
	_ = copied.JoinGroup(ctx, token) // a refusal is as safe as a new key
}

// checkJoin checks that a copy from before the join was not accepted with the key of the member.
func (r *rollbackRun) checkJoin() {
	if r.stage != stageUnused && r.stage != stageAsking {
		return
	}
	copied := r.node(r.machine)
	if copied.clusterName() == r.node("n1").clusterName() && copied.identity().Folder == r.key {
		r.t.Errorf("the copy has joined as the member that %s was", r.id)
	}
}

func (r *rollbackRun) emptyMachine() {
	if err := os.RemoveAll(r.dataDir(r.machine)); err != nil {
		r.t.Fatal(err)
	}
	if err := os.MkdirAll(r.dataDir(r.machine), 0o700); err != nil {
		r.t.Fatal(err)
	}
}

// loseLeader leaves only the old copy (on r.machine) and the lagging members running for a while. If a lagging member
// wins an election, it must have all acknowledged writes.
func (r *rollbackRun) loseLeader() {
	var dead []string
	for _, id := range r.running() {
		isRemoved := r.node(id).folder.CurrentPhase() == datadir.Removed
		if id != r.machine && !isRemoved && !slices.Contains(r.lagging, id) {
			r.crash(id)
			dead = append(dead, id)
		}
	}

	// End all faults among the remaining nodes, and give them time for an election.
	r.starve.Do(func() {}) // uses up the Once, so that the log is not withheld from the copy later
	r.net.heal()
	for _, id := range r.lagging {
		if r.node(id) == nil {
			r.mustStart(id, nil)
		}
	}
	time.Sleep(2 * downAfter)

	for _, id := range r.lagging {
		if r.groupOf(id).Leadership() != nil {
			r.wantAcknowledged(id)
		}
	}

	// The others return, and have time to notice the copy.
	for _, id := range dead {
		r.mustStart(id, nil)
	}
	time.Sleep(3 * duplicateFor)
}

func (r *rollbackRun) wantAcknowledged(leader string) {
	titles, err := r.titles(leader, Stale)
	if err != nil {
		r.t.Fatalf("read at the new leader %s: %v", leader, err)
	}
	for _, title := range r.acked {
		if !slices.Contains(titles, title) {
			r.t.Fatalf("the new leader %s lacks %s, which was acknowledged\n%s", leader, title, r.describe())
		}
	}
}

// followAdvice checks that no node has exited without reason, and then repairs the cluster as an operator would. In the
// end all members must vote, and the copied member r.id must accept a write.
func (r *rollbackRun) followAdvice() {
	for _, id := range r.running() {
		if why := r.node(id).Err(); why != nil && !r.mayExit(id, why) {
			r.t.Fatalf("%s exited with %d, but only the copy may be refused: %v", id, why.Code, why)
		}
	}

	if r.beside { // the copy ran on a second machine, which is now turned off
		if r.isMember(r.id) && r.isMember(r.machine) {
			r.t.Fatalf("both machines run as the member %s\n%s", r.id, r.describe())
		}
		r.crash(r.machine)
	}
	if !r.isMember(r.id) { // it was refused or replaced, so it joins again with an empty folder
		token := r.discardMachine(r.id)
		r.mustStart(r.id, func(c *Config) { c.Join = []string{token} })
	}

	r.awaitVoter(r.id)
	r.awaitVoters(r.size)
	r.mustAddEntries(r.id, 1)
}

// mayExit reports whether the node on a machine has a reason to exit.
func (r *rollbackRun) mayExit(machine string, why *nodeerr.Exit) bool {
	if machine == r.machine {
		return why.Code == nodeerr.ExitFolderRefused
	}
	return machine == r.id && r.rejoins == "replace" && r.node(machine).folder.CurrentPhase() == datadir.Removed
}

// isMember reports whether the node on a machine runs as a member of the story's cluster.
func (r *rollbackRun) isMember(machine string) bool {
	n := r.node(machine)
	return n.Err() == nil && n.folder.CurrentPhase() == datadir.Member && n.clusterName() == r.node("n1").clusterName()
}
