// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The operator of TestE2EFollowTheAdvice_Slow knows no remedy. It does only what these phrases tell it.
var (
	startAgain   = regexp.MustCompile(`start (the|this) node again`)
	namedLoss    = regexp.MustCompile(`loses (?:any )?log entr(?:y|ies) (?:from )?(\d+).*--accept-loss`)
	tokenCommand = regexp.MustCompile(`'todod (token[^']*)'`)
)

const (
	ifItStays    = "If the error stays"
	recoverSteps = "'todod recover --help'"
	ifNoLeader   = "if none is elected, follow " + recoverSteps
)

// settle starts those of the nodes that have not run yet, and does what they say until all of them know a leader.
func (o *operator) settle(nodes ...*node) {
	for _, n := range nodes {
		if !n.Running() && !hasFailed(n) {
			n.start()
		}
	}
	for range 12 {
		n, said := o.awaitComplaint(nodes)
		if n == nil {
			return
		}
		o.t.Logf("%s: %s", n.ID, said)
		o.follow(n, o.nextStep(n, said))
	}
	o.t.Fatal("the advice does not end")
}

func hasFailed(n *node) bool { return n.Process() != nil && !n.Running() && n.Process().Code > 0 }

// awaitComplaint returns a node that has exited or cannot get a replica, and its message. It returns nil once all know a leader.
func (o *operator) awaitComplaint(nodes []*node) (n *node, said string) {
	waitFor(o.t, "a leader or an exit", func() error {
		if i := slices.IndexFunc(nodes, hasFailed); i >= 0 {
			n, said = nodes[i], nodes[i].LastLines(1)
			return nil
		}
		led, stuck := 0, 0
		for _, n := range nodes {
			if c, err := n.cluster(); err == nil && c.Leader != "" {
				led++
			} else if a, _ := n.get("/v1/lists?consistency=stale"); strings.Contains(a.body, recoverSteps) {
				said = a.body
				stuck++
			}
		}
		if stuck == len(o.nodes) {
			n = nodes[0]
		} else if led < len(nodes) {
			return errors.New("a node knows no leader")
		}
		return nil
	})
	return n, said
}

// nextStep returns the part of a message that has not been tried yet.
func (o *operator) nextStep(n *node, said string) string {
	steps := strings.Split(said, ifItStays)
	tried := o.heard[n.ID+said]
	if tried == len(steps) {
		o.t.Fatalf("the advice leads in a circle: %s", said)
	}
	o.heard[n.ID+said]++
	return steps[tried]
}

// follow does what a node has said, and starts it.
func (o *operator) follow(n *node, said string) {
	t := o.t
	switch {
	case strings.Contains(said, "run the todod that wrote it"), strings.Contains(said, "newer todod"):
		t.Skip("the flipped bit is in a format number, so the files claim to be those of a later release")
	case o.sole() && strings.Contains(said, "join"):
		t.Fatalf("a sole node has nobody to join: %s", said)
	case strings.Contains(said, "run 'todod recover' here"):
		o.recover(n)
	case strings.Contains(said, ifNoLeader) && !o.canElect(o.others(n)):
		o.recoverCluster()
	case strings.Contains(said, "'todod reset --join TOKEN"):
		o.joinAgain(n, said)
	case strings.Contains(said, recoverSteps):
		o.recoverCluster()
	case strings.Contains(said, "start it with the token in --join"):
		o.startWithToken(n, said)
	case startAgain.MatchString(said):
		n.start()
	default:
		t.Fatalf("%s exited with %d, and gives no advice: %s", n.ID, n.Process().Code, said)
	}
}

// canElect starts the other two nodes of three, and reports whether both stay up and one of them has a replica.
func (o *operator) canElect(nodes []*node) bool {
	states := []string{o.awaitState(nodes[0]), o.awaitState(nodes[1])}
	return slices.Contains(states, "member") && !slices.Contains(states, "")
}

// awaitState starts a node unless it runs, and returns the state in its status, or "" if it exits.
func (o *operator) awaitState(n *node) (state string) {
	if !n.Running() {
		n.start()
	}
	waitFor(o.t, n.ID+" to answer or to exit", func() error {
		if !n.Running() {
			return nil
		}
		c, err := n.cluster()
		state = c.State
		return err
	})
	return state
}

// recover makes a node a new cluster, and starts it.
func (o *operator) recover(n *node) {
	t, dir := o.t, filepath.Join(n.Data, n.ID)
	o.repairs++
	before := slices.DeleteFunc([]string{"raft.db", "replica.db", oldSegment, newSegment}, func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err != nil
	})
	out, said, code := command(t, "recover", "--yes", "--data", n.Data)
	if loss := namedLoss.FindStringSubmatch(said); code != 0 && loss != nil {
		t.Log(said)
		o.lostFrom, _ = strconv.ParseUint(loss[1], 10, 64)
		out, said, code = command(t, "recover", "--yes", "--accept-loss", "--data", n.Data)
	}
	if code != 0 || o.sole() && strings.Contains(out+said, "join") {
		t.Fatalf("recover exited with %d: %s%s", code, out, said)
	}
	for _, name := range before {
		if _, err := os.Stat(filepath.Join(dir, "before-recover-1", name)); err != nil {
			t.Errorf("%s is not kept: %v", name, err)
		}
	}
	n.start()
}

// recoverCluster follows the three steps of 'todod recover --help'.
func (o *operator) recoverCluster() {
	shown := map[*node]recoverInfo{}
	for _, n := range o.nodes {
		n.Kill()
		shown[n] = n.recoverInfo()
	}
	best := slices.MaxFunc(o.nodes, func(a, b *node) int {
		return cmp.Or(cmp.Compare(shown[a].LastTerm, shown[b].LastTerm), cmp.Compare(shown[a].LastIndex, shown[b].LastIndex))
	})
	o.recover(best)
	waitReady(o.t, best)

	token := strings.TrimSpace(wantCommand(o.t, 0, "token", "--server", best.HTTP))
	for _, n := range o.others(best) {
		wantCommand(o.t, 0, "recover", "--join", token, "--data", n.Data)
		n.start()
	}
}

// member starts all nodes but one, and returns one of them when they are ready.
func (o *operator) member(but *node) *node {
	rest := o.others(but)
	startAll(&group{nodes: rest})
	o.waitReady(rest...)
	return rest[0]
}

// token makes the token for a node with the command that a message names.
func (o *operator) token(n *node, said string) string {
	named := tokenCommand.FindStringSubmatch(said)
	if named == nil {
		o.t.Fatalf("no command for a token is named: %s", said)
	}
	return strings.TrimSpace(wantCommand(o.t, 0, append(strings.Fields(named[1]), "--server", o.member(n).HTTP)...))
}

// startWithToken changes TODOD_JOIN and no other setting.
func (o *operator) startWithToken(n *node, said string) {
	n.Env = append(n.Env, "TODOD_JOIN="+o.token(n, said))
	n.start()
}

// joinAgain resets a node with the token that a message names, and starts it with its settings unchanged.
func (o *operator) joinAgain(n *node, advice string) {
	o.repairs++
	line := withToken(advisedLine(o.t, advice, "reset"), o.token(n, advice))
	wantCommand(o.t, 0, append(line, "--yes")...)
	n.start()
}
