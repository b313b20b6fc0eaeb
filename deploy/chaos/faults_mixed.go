package main

import (
	"math/rand/v2"
	"syscall"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/chaos/cable"
)

// mayhem injects a series of small faults into random nodes without waiting for recovery. At the end it repairs everything.
func (r *run) mayhem(f fault) {
	random := rand.New(rand.NewPCG(f.Pick, 0))
	all := r.members()
	asked := map[*localnode.Process]bool{} // processes that were sent SIGTERM

	for range 5 + random.IntN(12) {
		n, other := all[random.IntN(len(all))], all[random.IntN(len(all))]
		if which := random.IntN(12); which > 0 {
			r.smallFault(which, n, other)
		} else if p := n.Process(); n.Running() && !asked[p] {
			r.detail("term %s,", n.ID)
			asked[p] = true
			n.allowExit(exitClean, exitKilled) // a process that has just started does not handle signals yet
			n.Signal(syscall.SIGTERM)
		}
		r.sleep(time.Duration(random.IntN(400)) * time.Millisecond)
	}

	r.net.Heal()
	for _, n := range all {
		n.Signal(syscall.SIGCONT)
		n.shiftClock(0)
		if asked[n.Process()] {
			n.awaitExit(exitClean, exitKilled)
		}
		if !n.Running() {
			r.startAgain(n)
		}
	}
}

func (r *run) smallFault(which int, n, other *node) {
	switch which {
	case 1, 2, 3:
		if n.Running() {
			r.detail("kill %s,", n.ID)
			n.kill()
		} else {
			r.detail("start %s,", n.ID)
			r.startAgain(n)
		}
	case 4, 5:
		r.detail("stop %s,", n.ID)
		n.Signal(syscall.SIGSTOP)
	case 6, 7:
		r.detail("cont %s,", n.ID)
		n.Signal(syscall.SIGCONT)
	case 8:
		r.detail("%s does not hear %s,", other.ID, n.ID)
		r.net.Set(n.ID, other.ID, cable.Link{Cut: true})
	case 9:
		r.detail("heal,")
		r.net.Heal()
	case 10:
		r.detail("reset %s,", n.ID)
		r.net.Reset(n.ID)
	case 11:
		r.detail("%s a minute ahead,", n.ID)
		n.shiftClock(time.Minute)
	}
}

// splitAndKill cuts the leader off, kills the next one and maybe the old one too, and heals the network before or after they start.
func (r *run) splitAndKill(f fault) {
	old := r.leader()
	rest := except(r.members(), old)
	r.net.Cut(names(old), names(rest...))
	next := r.leader(rest...)
	r.detail("%s is cut off, %s leads,", old.ID, next.ID)
	r.sleep(f.between(0, time.Second))
	victims := []*node{old, next}[f.Pick%2:]
	for _, n := range victims {
		r.detail("kill %s,", n.ID)
		n.kill()
	}
	if f.Pick/2%2 == 0 {
		r.net.Heal()
		r.sleep(f.between(0, time.Second))
	}
	r.startAgain(victims...)
}
