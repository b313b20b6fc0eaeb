package main

import (
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// restore makes a backup, changes lists, and restores the backup while a node is killed or paused, and perhaps behind a slow
// link. Afterwards all lists are as they were, at every node, and the rev is higher than before.
func (r *run) restore() {
	r.begin("restore")
	began, l, nodes := time.Now(), r.load, r.members()
	n := nodes[r.random.IntN(len(nodes))]
	file := filepath.Join(r.dir, "lists.backup")
	r.retryCommand("backup", file, "--server", n.HTTP)
	was := r.contents(n, "linearizable")
	for _, b := range l.all[:min(3, len(l.all))] {
		r.delete(b.listName(0))
		r.add(b.listName(1), "since")
	}
	l.album.changeUnrecorded()
	_, before := r.add("since", "since")

	if f := (fault{Pick: r.random.Uint64()}); r.random.IntN(2) == 0 {
		r.slowDown(f.pickNode(nodes).ID, slowLink(f, r.rateFor(file)), f.Pick/8%2 == 0)
	}
	var restored sync.WaitGroup
	restored.Go(func() { r.retryCommand("restore", file, "--yes", "--server", strings.Join(addrs(nodes), ",")) })
	random := rand.New(rand.NewPCG(r.random.Uint64(), 0))
	victim := nodes[random.IntN(len(nodes))]
	r.sleep(time.Duration(random.IntN(400)) * time.Millisecond)
	if random.IntN(2) == 0 {
		victim.kill()
		r.sleep(time.Duration(random.IntN(400)) * time.Millisecond)
		r.startAgain(victim)
	} else {
		r.pause(time.Duration(random.IntN(2000))*time.Millisecond, victim)
	}
	restored.Wait()

	r.awaitHealthy()
	if _, after := r.add("after", "after"); after <= before {
		r.violation("rev %d comes after rev %d, with a restore in between", after, before)
	}
	r.sameHashes()
	r.net.Heal()
	for _, n := range nodes {
		is := r.contents(n, "stale")
		for name, want := range was {
			if is[name] != want {
				r.violation("%s of %s was\n%sin the backup, and is\n%safter its restore", name, n.ID, want, is[name])
			}
		}
	}
	r.checkMover(l.mover)
	l.album.check()
	r.count("restores", 1)
	r.mark(began, "restore")
}

// contents returns a node's copy of the books and of a list that is created after the backup.
func (r *run) contents(n *node, level string) map[string]string {
	lists := []string{"since"}
	for _, b := range r.load.all {
		lists = append(lists, b.listName(0), b.listName(1))
	}
	all := map[string]string{}
	for _, name := range lists {
		all[name] = rows(r.entries(n, name, level))
	}
	return all
}
