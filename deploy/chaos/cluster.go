package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"todod/httpapi/api"
)

// members returns the nodes of the cluster, running or not.
func (r *run) members() []*node {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.nodes)
}

func (r *run) setMembers(nodes []*node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.nodes = nodes
}

func addrs(nodes []*node) (all []string) {
	for _, n := range nodes {
		all = append(all, n.HTTP)
	}
	return all
}

func names(nodes ...*node) (all []string) {
	for _, n := range nodes {
		all = append(all, n.ID)
	}
	return all
}

// except returns a copy of nodes that omits the nodes in without.
func except(nodes []*node, without ...*node) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return slices.Contains(without, n) })
}

// client returns a client for the given nodes. It retries a request until it is answered.
func (r *run) client(nodes ...*node) *api.Client { return r.http.client("", nodes...) }

// cluster returns the cluster as a node sees it.
func (r *run) cluster(n *node) (api.Cluster, error) {
	ctx, cancel := context.WithTimeout(r.ctx, time.Second)
	defer cancel()
	return r.client(n).Cluster(ctx)
}

// leader waits until the running nodes in among agree that one of them is the leader. among defaults to all members.
func (r *run) leader(among ...*node) (leader *node) {
	if len(among) == 0 {
		among = r.members()
	}
	r.await("a leader", func() error {
		among := slices.DeleteFunc(slices.Clone(among), func(n *node) bool { return !n.Running() })
		votes := map[string]int{}
		for _, n := range among {
			c, err := r.cluster(n)
			if err != nil {
				return fmt.Errorf("%s: %w", n.ID, err)
			}
			votes[c.Leader]++
		}
		i := slices.IndexFunc(among, func(n *node) bool { return votes[n.ID] == len(among) })
		if i < 0 {
			return fmt.Errorf("they name %v", votes)
		}
		leader = among[i]
		return nil
	})
	return leader
}

// awaitAlive waits until n reports the other nodes as alive.
func (r *run) awaitAlive(n *node, others ...*node) {
	r.await(fmt.Sprintf("%s to see %v", n.ID, names(others...)), func() error {
		c, err := r.cluster(n)
		for _, m := range c.Members {
			if slices.Contains(names(others...), m.ID) && (m.Alive == nil || !*m.Alive) {
				return fmt.Errorf("it does not see %s", m.ID)
			}
		}
		return err
	})
}

// follower picks a member other than the leader.
func (r *run) follower(f fault) *node { return f.pickNode(except(r.members(), r.leader())) }

// awaitReady waits until nodes serve.
func (r *run) awaitReady(nodes ...*node) {
	ctx, cancel := r.timeoutContext()
	defer cancel()
	for _, n := range nodes {
		r.must(n.Ready(ctx))
	}
}

// awaitVoters waits until every member sees all members, and no others, as voters.
func (r *run) awaitVoters() {
	all := r.members()
	r.await("all to vote", func() error {
		for _, n := range all {
			c, err := r.cluster(n)
			if err != nil {
				return err
			}
			if len(c.Members) != len(all) || slices.ContainsFunc(c.Members, func(m api.Member) bool { return !m.Voter }) {
				return fmt.Errorf("%s sees %+v, want %d voters", n.ID, c.Members, len(all))
			}
		}
		return nil
	})
}

// awaitHealthy waits until all members serve and agree on a leader.
func (r *run) awaitHealthy() {
	r.awaitReady(r.members()...)
	r.leader()
}

// awaitWrites waits until the given number of additional writes is acknowledged.
func (r *run) awaitWrites(more int) {
	want := r.count(acknowledged, 0) + more
	r.await("writes to be acknowledged", func() error {
		if got := r.count(acknowledged, 0); got < want {
			return fmt.Errorf("%d of %d", got, want)
		}
		return nil
	})
}

// command runs todod and waits for it to exit.
func (r *run) command(args ...string) (out string, code int) {
	ctx, cancel := r.timeoutContext()
	defer cancel()
	cmd := exec.CommandContext(ctx, r.bin, args...)
	cmd.Env = append(os.Environ(), "TODOD_CREDENTIALS="+r.credentials())
	b, err := cmd.CombinedOutput()
	_, isExitError := errors.AsType[*exec.ExitError](err)
	if ctx.Err() != nil || err != nil && !isExitError {
		r.fatal("todod %s: %v", args[0], err)
	}
	return strings.TrimSpace(string(b)), cmd.ProcessState.ExitCode()
}

// retryCommand repeats a todod command until it succeeds.
func (r *run) retryCommand(args ...string) {
	r.await("todod "+args[0], func() error {
		if out, code := r.command(args...); code != 0 {
			return fmt.Errorf("exit code %d: %s", code, out)
		}
		return nil
	})
}

// join adds a node; victim, if not nil, is killed meanwhile. The first node creates the cluster.
func (r *run) join(f fault, victim *node) {
	old := r.members()
	n := r.newNode()
	r.detail("%s", n.ID)
	since := time.Now()
	r.watch.follow(n)
	n.start(addrs(old)...)

	if victim != nil {
		r.detail("kill %s", victim.ID)
		r.sleep(f.between(0, 300*time.Millisecond))
		victim.kill()
		r.sleep(f.between(0, 300*time.Millisecond))
		r.startAgain(victim)
	}

	r.awaitReady(n)
	if len(old) == 0 {
		r.signUp(n)
		r.trust(n)
	}
	r.saveSession(n)

	r.setMembers(append(old, n))
	r.awaitVoters()
	if len(old) > 0 {
		r.watch.awaitEvent("member_added", n.ID, since)
	}
}

// leave removes a running node with 'todod leave'.
func (r *run) leave(f fault) {
	n := f.pickNode(r.members())
	r.detail("%s", n.ID)
	since := time.Now()
	codes := []int{exitClean, exitRefused} // exitRefused if it first learns of its removal from its peers
	n.allowExit(codes...)
	r.command("leave", "--server", n.HTTP)
	r.remove(n)
	n.awaitExit(codes...)
	r.watch.awaitEvent("member_removed", n.ID, since)
	if f.Part < 0.5 { // its folder is kept but cannot be used any more
		n.start()
		n.awaitExit(exitRefused)
	}
}

// remove asks the other members to remove a node, unless they already have.
func (r *run) remove(n *node) {
	rest := except(r.members(), n)
	r.await("todod remove", func() error {
		out, code := r.command("remove", n.ID, "--server", strings.Join(addrs(rest), ","))
		if code != 0 && code != exitNotFound {
			return fmt.Errorf("exit code %d: %s", code, out)
		}
		return nil
	})
	r.setMembers(rest)
}

// replace replaces a node that can no longer be used.
func (r *run) replace(n *node) {
	n.kill()
	r.remove(n)
	r.unmount(n)
	r.must(os.RemoveAll(n.Data))
	r.join(fault{}, nil)
}
