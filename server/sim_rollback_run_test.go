package server

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm/todo"
	"todod/server/datadir"
	"todod/server/nodeerr"
)

// rollbackRun is the cluster of a rollback.
type rollbackRun struct {
	*sim
	rollback
	memberID     string   // of the copied member, and also the name of the original's machine
	memberKey    string   // the folder ID of that member
	copyMachine  string   // on which the copy runs
	image        string   // the path of the copied folder
	lagging      []string // so many members that the copy's vote would make a majority with them
	withholdOnce sync.Once
}

// run plays a story in which an old copy of a member's folder is started. The copy lacks the member's later votes and
// log entries. So it must not act as that member, and no acknowledged write may be lost.
func (story rollback) run(t *testing.T) {
	t.Logf("the story: %+v", story)
	synctest.Test(t, func(t *testing.T) {
		dir := memoryDir(t)
		r := &rollbackRun{sim: newSim(t), rollback: story, memberID: fmt.Sprint("n", story.size)}
		r.dir, r.image = dir, filepath.Join(dir, "image")

		// The last member joins, and its folder is copied. It then stores writes that some members miss.
		r.startCluster(r.size - 1)
		r.mustAddEntries("n1", r.writesBeforeJoin)
		r.joinAndCopyOriginal()
		r.letMembersLag()

		// The copy starts, and must not take over the place of the member.
		stopWatching := r.watchForTakeover()
		r.startCopy()
		time.Sleep(r.waitAfterCopyStarts)
		stopWatching()
		r.checkNotJoinedWithOldKey()

		// The up-to-date members go down for a while. With the vote of the copy, the lagging ones would have a majority.
		r.loseLeader()

		// An operator repairs the cluster, and all acknowledged writes must still be there.
		r.followAdvice()
		r.checkAckedWrites()
	})
}

// joinAndCopyOriginal lets the last member, the original, join the cluster and store writes. It copies the node's
// folder once, at the stage of its life that the story names. Some stages are reached at a named step inside the node,
// where a hook takes the copy.
func (r *rollbackRun) joinAndCopyOriginal() {
	var once sync.Once
	takeImage := func() {
		once.Do(func() {
			if err := copyRunningFolder(r.image, filepath.Join(r.dataDir(r.memberID), r.memberID)); err != nil {
				r.t.Errorf("copy the folder of %s: %v", r.memberID, err)
			}
		})
	}
	var joining atomic.Bool // before its join, the node runs alone and passes some of the same steps
	copyAtStep := func(c *Config) {
		c.step = func(_ context.Context, at string) {
			if at == "join: started" {
				joining.Store(true)
			}
			if at == r.copyStep && joining.Load() {
				takeImage()
			}
		}
	}

	// The node joins at its start, as with --join, or after it has run alone.
	token := r.joinToken("n1")
	if r.joinsAtStart {
		r.mustStart(r.memberID, func(c *Config) {
			copyAtStep(c)
			c.Join = []string{token}
		})
	} else {
		r.mustStart(r.memberID, copyAtStep)
		r.await(r.memberID+" to lead itself", func() bool { return r.groupOf(r.memberID).Leadership() != nil })
		if r.copyStage == stageUnused {
			takeImage()
		}
		if err := r.node(r.memberID).JoinGroup(r.t.Context(), token); err != nil {
			r.t.Fatalf("the first join of %s: %v", r.memberID, err)
		}
	}
	r.awaitVoter(r.memberID)
	r.memberKey = r.node(r.memberID).identity().Folder
	r.makeLeader("n1") // the rest of the story takes n1 for the leader

	// These stages come after the join.
	switch r.copyStage {
	case stageVoting:
		takeImage()
	case stageRepairing: // a damaged replica makes the node fetch a new one
		r.crash(r.memberID)
		if err := os.WriteFile(r.replicaPath(r.memberID), []byte("no bolt file"), 0o600); err != nil {
			r.t.Fatal(err)
		}
		r.mustStart(r.memberID, copyAtStep)
	}

	r.mustAddEntries("n1", 3) // the copy lacks these writes
	r.awaitEqualReplicas()
	time.Sleep(2 * pingEvery) // all members see that the original is ahead of the copy
}

// letMembersLag makes the largest possible minority, from n2 on, miss some acknowledged writes. One more vote would let
// them elect a leader without these writes, and an old copy of another member's folder might give it. The minority is
// cut off or down. With the cause "slow link" it restarts, but a backlog keeps it behind.
func (r *rollbackRun) letMembersLag() {
	for i := range r.size / 2 {
		id := fmt.Sprint("n", 2+i)
		r.lagging = append(r.lagging, id)
		if r.lagCause == "cut off" {
			r.isolate(id)
		} else {
			r.crash(id)
		}
	}

	if r.lagCause == "slow link" {
		r.addBacklog() // large writes, which take many seconds on that link
	}
	r.mustAddEntries("n1", 3)

	if r.lagCause == "slow link" { // they return, so that the leader n1 keeps a majority if the original stops
		r.limitBandwidth([]string{"n1"}, r.lagging, megabit, time.Millisecond)
		for _, id := range r.lagging {
			r.mustStart(id, nil)
		}
	}
	time.Sleep(2 * pingEvery) // pings tell the members how far the others have got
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

// watchForTakeover checks, until stop is called, that the leader never records another address for the key of the
// copied member. That would mean that a copy of its folder on another machine has taken the member over. A new key at a
// new address is a proper replacement.
func (r *rollbackRun) watchForTakeover() (stop func()) {
	leader := r.groupOf("n1")
	ctx, cancel := context.WithCancel(r.t.Context())
	var watcher sync.WaitGroup

	watcher.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
			m, _, _ := leader.replica.Member(r.memberID)
			hasOldKey := m.Folder == r.memberKey
			hasMoved := m.Raft != raftAddrOf(r.memberID)
			if hasOldKey && hasMoved {
				r.t.Errorf("two machines share the member %s: its address has changed to %s", r.memberID, m.Raft)
				return
			}
		}
	})
	return func() {
		cancel()
		watcher.Wait()
	}
}

// startCopy starts a node on the old copy of the member's folder. If the story gives the copy a token, the copy also
// tries to join the cluster again.
func (r *rollbackRun) startCopy() {
	token := "" // the copy does not try to join
	switch r.rejoinToken {
	case "plain":
		token = r.joinToken("n1")
	case "replace":
		token = r.replacementToken("n1", r.memberID)
	}

	r.installCopy()
	if r.joinsAtStart || token == "" { // no join command follows the start
		r.bootCopy(token)
		return
	}

	const noTokenAtStart = ""
	copied := r.bootCopy(noTokenAtStart)
	time.Sleep(downAfter) // a copy that was made during a join resumes that join, and has its answer by now
	ctx, cancel := context.WithTimeout(r.t.Context(), 3*downAfter)
	defer cancel()
	// The join may fail, or succeed with a new key that the copy makes for it. Both are safe. Only a join with the
	// member's own key would be wrong, which the caller checks for a copy from before the member's join.
	_ = copied.JoinGroup(ctx, token)
}

// installCopy puts the old copy of the member's folder on a machine. That is either a second machine, while the
// original keeps running, or the original's own machine, which is crashed and erased first.
func (r *rollbackRun) installCopy() {
	if r.onSecondMachine {
		r.copyMachine = r.memberID + "b"
	} else {
		r.copyMachine = r.memberID
		r.crash(r.memberID)
	}
	r.emptyMachine()
	if err := os.Rename(r.image, filepath.Join(r.dataDir(r.copyMachine), r.memberID)); err != nil {
		r.t.Fatal(err)
	}
}

// bootCopy starts the machine that holds the old copy of the member's folder, with token in --join unless it is empty.
// The story may withhold the log from the copy, from its start or from a named step of the node on. The copy then stays
// outdated, which makes its vote dangerous.
func (r *rollbackRun) bootCopy(token string) *Node {
	if r.withholdLogFrom == "start" {
		r.withholdLog(r.copyMachine)
	}
	r.mustStart(r.copyMachine, func(c *Config) {
		c.ID = r.memberID
		if token != "" {
			c.Join = []string{token}
		}
		c.step = func(_ context.Context, at string) {
			if at == r.withholdLogFrom {
				r.withholdOnce.Do(func() { r.withholdLog(r.copyMachine) })
			}
		}
	})

	copied := r.node(r.copyMachine)
	go func() { // a real process ends when its node exits, which closes its connections
		select {
		case <-copied.Done():
			r.net.kill(raftAddrOf(r.copyMachine))
		case <-copied.ctx.Done(): // the test has stopped the node
		}
	}()
	return copied
}

// checkNotJoinedWithOldKey checks that a copy from before the join was not accepted with the key of the member.
func (r *rollbackRun) checkNotJoinedWithOldKey() {
	if r.copyStage != stageUnused && r.copyStage != stageAsking {
		return
	}
	copied := r.node(r.copyMachine)
	if copied.ClusterID() == r.node("n1").ClusterID() && copied.identity().Folder == r.memberKey {
		r.t.Errorf("the copy has joined as the member that %s was", r.memberID)
	}
}

func (r *rollbackRun) emptyMachine() {
	if err := os.RemoveAll(r.dataDir(r.copyMachine)); err != nil {
		r.t.Fatal(err)
	}
	if err := os.MkdirAll(r.dataDir(r.copyMachine), 0o700); err != nil {
		r.t.Fatal(err)
	}
}

// loseLeader crashes the leader and all other up-to-date members for a while. Only the old copy of a member's folder
// and the lagging members remain, which together would be a majority. If a lagging member wins an election, it must
// have all acknowledged writes.
func (r *rollbackRun) loseLeader() {
	var dead []string
	for _, id := range r.running() {
		isRemoved := r.node(id).folder.CurrentPhase() == datadir.Removed // the original, if the copy replaced it
		if id != r.copyMachine && !isRemoved && !slices.Contains(r.lagging, id) {
			r.crash(id)
			dead = append(dead, id)
		}
	}

	// End all faults among the remaining nodes, and give them time for an election.
	r.withholdOnce.Do(func() {}) // disarms the hook that would withhold the log from the copy at a later step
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

// followAdvice ends a story in which an old copy of a member's folder was started. It checks that no node has exited
// but the copy, or an original that the copy has replaced. It then repairs the cluster as an operator would. In the end
// all members must vote, and the member that was copied must accept a write.
func (r *rollbackRun) followAdvice() {
	for _, id := range r.running() {
		if why := r.node(id).Err(); why != nil && !r.mayExit(id, why) {
			r.t.Fatalf("%s exited with %d, but only the copy may be refused: %v", id, why.Code, why)
		}
	}

	if r.onSecondMachine { // the copy ran on a second machine, which is now turned off
		if r.isMember(r.memberID) && r.isMember(r.copyMachine) {
			r.t.Fatalf("both machines run as the member %s\n%s", r.memberID, r.describe())
		}
		r.crash(r.copyMachine)
	}
	if !r.isMember(r.memberID) { // it was refused or replaced, so it joins again with an empty folder
		token := r.discardMachine(r.memberID)
		r.mustStart(r.memberID, func(c *Config) { c.Join = []string{token} })
	}

	r.awaitVoter(r.memberID)
	r.awaitVoters(r.size)
	r.mustAddEntries(r.memberID, 1)
}

// mayExit reports whether the node on a machine has a reason to exit.
func (r *rollbackRun) mayExit(machine string, why *nodeerr.Exit) bool {
	if machine == r.copyMachine {
		return why.Code == nodeerr.ExitFolderRefused
	}
	return machine == r.memberID && r.rejoinToken == "replace" && r.node(machine).folder.CurrentPhase() == datadir.Removed
}

// isMember reports whether the node on a machine runs as a member of the story's cluster.
func (r *rollbackRun) isMember(machine string) bool {
	n := r.node(machine)
	return n.Err() == nil && n.folder.CurrentPhase() == datadir.Member && n.ClusterID() == r.node("n1").ClusterID()
}
