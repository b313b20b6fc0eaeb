package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"sync"
	"time"
)

// The minimum and maximum size of the cluster.
const minMembers, maxMembers = 3, 5

// clusterFaults change the members, the leader, the clocks and the snapshots.
func clusterFaults() []kind {
	return []kind{
		{"transfer", 2, "", "leadership is transferred", func(r *run, f fault) {
			to, since := r.follower(f), time.Now()
			r.detail("to %s", to.ID)
			r.transferTo(to)
			r.watch.awaitEvent("leader_changed", to.ID, since)
		}},
		{"transfer-and-kill", 1, "", "leadership is transferred, and the old or the new leader killed meanwhile", (*run).transferAndKill},
		{"member-in", 1, "", "another node joins", func(r *run, f fault) {
			if len(r.members()) >= maxMembers {
				r.leave(f)
			} else {
				r.join(f, nil)
			}
		}},
		{"member-in-and-kill", 1, "", "another node joins, and the leader is killed meanwhile", func(r *run, f fault) {
			if len(r.members()) >= maxMembers {
				r.leave(f)
			} else {
				r.join(f, r.leader())
			}
		}},
		{"member-out", 1, "", "a node leaves, the leader as well as another", func(r *run, f fault) {
			if len(r.members()) <= minMembers {
				r.join(f, nil)
			} else {
				r.leave(f)
			}
		}},
		{"member-dead", 1, "", "a node does not come back and is replaced", func(r *run, f fault) {
			n := r.follower(f)
			r.detail("%s", n.ID)
			r.replace(n)
		}},
		{"clock-jump", 1, "", "the leader's clock is two years ahead, and then right again", func(r *run, f fault) {
			r.clock(f, r.leader(), 2*365*24*time.Hour)
		}},
		{"clock-back", 1, "", "a clock goes back an hour, and then is right again", func(r *run, f fault) {
			r.clock(f, f.pickNode(r.members()), -time.Hour)
		}},
		{"backup", 1, "", "a backup from any node, which is verified", (*run).backup},
		{"mayhem", 4, "", "many small faults on any nodes, without regard to each other", (*run).mayhem},
		{"split-and-kill", 1, "", "the leader is cut off, and the next one killed", (*run).splitAndKill},
		{"snapshot-storm", 1, "", "all truncate their logs all the time, and one is away meanwhile", (*run).snapshotStorm},
	}
}

func (r *run) transferTo(n *node) {
	r.await(n.ID+" to lead", func() error {
		leader := r.leader()
		if leader == n {
			return nil
		}
		out, code := r.command("transfer", n.ID, "--server", leader.HTTP)
		if code != 0 {
			return fmt.Errorf("exit code %d: %s", code, out)
		}
		return nil
	})
}

func (r *run) transferAndKill(f fault) {
	leader := r.leader()
	to := f.pickNode(except(r.members(), leader))
	victim := leader
	if f.Pick/8%2 == 0 {
		victim = to
	}
	r.detail("from %s to %s, kill %s", leader.ID, to.ID, victim.ID)
	var transfer sync.WaitGroup
	transfer.Go(func() { r.command("transfer", to.ID, "--server", leader.HTTP) }) // it may fail
	r.sleep(f.between(0, 60*time.Millisecond))
	victim.kill()
	transfer.Wait()
	r.startAgain(victim)
}

func (r *run) clock(f fault, n *node, off time.Duration) {
	r.detail("%s by %v", n.ID, off)
	n.shiftClock(off)
	r.sleep(f.between(300*time.Millisecond, 3*time.Second))
	n.shiftClock(0)
}

func (r *run) snapshotStorm(f fault) {
	away := r.follower(f)
	r.detail("%s is away", away.ID)
	for _, n := range r.members() {
		n.storm = true
	}
	away.kill()
	r.restart(except(r.members(), away)...)
	r.awaitWrites(200)
	r.startAgain(away)
	if f.Pick/8%2 == 0 { // while it receives a snapshot
		r.sleep(f.between(0, 500*time.Millisecond))
		away.kill()
		r.startAgain(away)
	}
	r.awaitReady(away)
	for _, n := range r.members() {
		n.storm = false
	}
}

// backup takes a backup under load and verifies that it includes all previously acknowledged writes.
func (r *run) backup(f fault) {
	n := f.pickNode(r.members())
	file, before := filepath.Join(r.dir, "lists.backup"), r.load.rev.Load()
	r.retryCommand("backup", file, "--server", n.HTTP)
	var about struct{ Rev, Entries uint64 }
	out, code := r.command("verify", file, "--output", "json")
	if err := json.Unmarshal([]byte(out), &about); err != nil || code != 0 {
		r.fatal("verify the backup: exit code %d: %s", code, out)
	}
	if about.Rev < before {
		r.violation("a backup at %s is of rev %d, and rev %d was acknowledged before it began", n.ID, about.Rev, before)
	}
	r.detail("at %s, rev %d, %d entries", n.ID, about.Rev, about.Entries)
}
