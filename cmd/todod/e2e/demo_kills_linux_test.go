package e2e_test

import (
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// demoTitles are the titles of the steps that follow the six pauses of the demo.
var demoTitles = []string{"A to-do through", "A load", "of the leader", "again, under load", "falls silent", "against stored"}

// watchedDemo is a run of todod demo --web at a terminal. Its load is light.
type watchedDemo struct {
	*tryout
	group *group
	pids  map[string]int // of the nodes that run, by ID
}

func startWatchedDemo(t *testing.T) *watchedDemo {
	d := &watchedDemo{tryout: startTryout(t, "demo --web", true), group: &group{t: t}, pids: map[string]int{}}
	for range 3 {
		found := d.await(`(n\d) is process (\d+), http (\S+)`)
		d.pids[found[0]], _ = strconv.Atoi(found[1])
		d.group.nodes = append(d.group.nodes, &node{t: t, Node: &localnode.Node{ID: found[0], HTTP: found[2]}})
	}
	return d
}

var (
	demoStarts = regexp.MustCompile(`^(n\d) is (?:process |back; to kill it: kill -9 )(\d+)`)
	demoKills  = regexp.MustCompile(`^kill -9 of the leader, (n\d)`)
)

// readTo is like await, and notes which processes run.
func (d *watchedDemo) readTo(pattern string) {
	d.t.Helper()
	for want := regexp.MustCompile(pattern); ; {
		line := d.await(`(.+)`)[0]
		if found := demoStarts.FindStringSubmatch(line); found != nil {
			d.pids[found[1]], _ = strconv.Atoi(found[2])
		}
		if found := demoKills.FindStringSubmatch(line); found != nil {
			delete(d.pids, found[1])
		}
		if strings.Contains(line, "for 0 ms no write") {
			d.t.Errorf("the demo has measured no pause, although the leader failed: %s", line)
		}
		if want.MatchString(line) {
			return
		}
	}
}

// roles returns the leader and a follower among the nodes that run.
func (d *watchedDemo) roles() (leader, follower *node) {
	var running []*node
	for _, n := range d.group.nodes {
		if d.pids[n.ID] != 0 {
			running = append(running, n)
		}
	}
	leader = d.group.leader(running...)
	if running[0] == leader {
		return leader, running[1]
	}
	return leader, running[0]
}

func (d *watchedDemo) kill(nodes ...*node) {
	for _, n := range nodes {
		must(d.t, syscall.Kill(d.pids[n.ID], syscall.SIGKILL))
		delete(d.pids, n.ID)
	}
}

// wantNothingLost reads the result of the last step, and ends the demo.
func (d *watchedDemo) wantNothingLost() {
	for _, n := range d.group.nodes {
		d.readTo(`^stored on ` + n.ID + `: \d+, equal`)
	}
	d.readTo("Enter kills the leader")
	if len(d.pids) != len(d.group.nodes) {
		d.t.Errorf("the demo has announced the processes %v, want one for each node", d.pids)
	}
	d.press("\x03")
	d.wantCleanEnd(0)
}

// The user kills nodes at each pause of the demo, and in the middle of its steps.
func TestE2EDemoSurvivesKills_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	for name, victims := range map[string]func(leader, follower *node) []*node{
		"the leader": func(leader, _ *node) []*node { return []*node{leader} },
		"a follower": func(_, follower *node) []*node { return []*node{follower} },
		"two nodes":  func(leader, follower *node) []*node { return []*node{leader, follower} },
	} {
		t.Run(name+" at each pause", func(t *testing.T) {
			t.Parallel()
			killAtEachPause(startWatchedDemo(t), victims)
		})
	}
	t.Run("in the middle of steps", func(t *testing.T) {
		t.Parallel()
		killDuringSteps(startWatchedDemo(t))
	})
}

func killAtEachPause(d *watchedDemo, victims func(leader, follower *node) []*node) {
	for _, title := range demoTitles {
		d.readTo(demoPrompt)
		dead := victims(d.roles())
		d.kill(dead...)
		for range dead {
			d.readTo(`^n\d is dead, and starts again`)
		}
		d.press("\n")
		d.readTo(title)
	}
	d.wantNothingLost()
}

// killDuringSteps kills a follower in the three steps that last a second or more. In the last two, that ends the majority.
func killDuringSteps(d *watchedDemo) {
	for _, title := range demoTitles {
		d.readTo(demoPrompt)
		_, follower := d.roles()
		if title == "A to-do through" { // a node also returns without Enter
			d.kill(follower)
			d.readTo(follower.ID + " is back")
		}
		d.press("\n")
		d.readTo(title)

		switch title {
		case "A load", "of the leader", "falls silent":
			d.kill(follower)
			d.readTo(follower.ID + " died in the middle of this step, so the demo repeats the step")
			d.readTo(title)
		}
	}
	d.wantNothingLost()
}
