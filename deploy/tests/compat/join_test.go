//go:build compat

package compat_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// The answer to a join is lost, and the node crashes. Its next request is a true retry and no copy, with either program and
// under either leader.
func TestJoinIsRepeatedInAMixedCluster(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ leader, before, after release }{
		{latest, current, current},
		{latest, current, latest},
		{current, latest, latest},
		{current, latest, current},
	} {
		t.Run(fmt.Sprintf("leader %s, node %s and then %s", c.leader, c.before, c.after), func(t *testing.T) {
			p, leader := newPerson(t), start(t, latest, 1)[0]
			if c.leader == current { // an older node can join only while the cluster keeps its version
				restart(t, leader, current, "--hold-version")
			}
			p.call(leader, "POST", "/v1/lists/home/entries", `{"title":"Milk"}`)

			var losing, lost atomic.Bool
			losing.Store(true)
			target := relay(t, leader.HTTP, func() bool {
				drop := losing.Load() && hasMember(t, leader, "n2")
				if drop {
					lost.Store(true)
				}
				return drop
			})

			n := newNode(t, c.before, "n2")
			restart(t, n, c.before)
			join := exec.CommandContext(soon(t), c.before.path("todod"), "join", target, "--server", n.HTTP)
			check(t, join.Start())
			waitFor(t, "the answer to be lost", lost.Load)
			n.Kill()
			check(t, join.Process.Kill())
			_ = join.Wait() // it was killed

			losing.Store(false)
			restart(t, n, c.after)
			waitVoters(t, leader, 2)
			wantIn(t, p.call(n, "GET", "/v1/lists/home/entries?consistency=linearizable", ""), "Milk")
		})
	}
}

// The image of an unused machine brings a new key, so the leader does not take its join for a retry of the member's.
func TestUnusedImageReplacesItsMemberUnderAnOlderLeader(t *testing.T) {
	t.Parallel()
	p, leader := newPerson(t), start(t, latest, 2)[0]
	lead(t, leader)
	p.call(leader, "POST", "/v1/lists/home/entries", `{"title":"Milk"}`)

	n := newNode(t, latest, "n3")
	restart(t, n, latest)
	rollBack := takeImage(t, n)
	restart(t, n, latest)
	p.run(0, latest, "todod", "join", leader.HTTP, "--server", n.HTTP)
	waitVersion(t, leader, 3)
	memberKey := readFile(t, n, "node.key")

	rollBack()
	n.Program = current.path("todod")
	check(t, n.Start())
	waitFor(t, "the old leader's call", func() bool { return strings.Contains(n.LastLines(100), "has lost its data folder") })
	printed := p.run(0, latest, "todod", "token", "--replace", n.ID, socket(leader))
	p.run(0, current, "todod", "join", regexp.MustCompile(`todod\d-\w+`).FindString(printed), "--server", n.HTTP)
	waitVersion(t, leader, 3)
	if readFile(t, n, "node.key") == memberKey {
		t.Error("the image has joined with the key of the old member, want a new key")
	}

	restart(t, n, latest)
	wantIn(t, p.call(n, "GET", "/v1/lists/home/entries?consistency=linearizable", ""), "Milk")
}

// The image has the answer to its join and no log. It must not vote as the member that the original became.
func TestImageWithoutALogExitsUnderAnOlderLeader(t *testing.T) {
	t.Parallel()
	leader := start(t, latest, 2)[0]
	lead(t, leader)

	n := newNode(t, current, "n3")
	nowhere, err := localnode.FreeAddr()
	check(t, err)
	check(t, n.Start("--join", leader.HTTP, "--advertise-raft", nowhere))
	waitFor(t, "the answer", func() bool { return strings.Contains(n.LastLines(100), "joined cluster") })
	rollBack := takeImage(t, n)
	restart(t, n, current)
	waitVersion(t, leader, 3)

	rollBack()
	check(t, n.Start())
	code, err := n.Process().Wait(soon(t))
	if err != nil || code != 73 {
		t.Errorf("the image has ended with %d and %v, want exit code 73:\n%s", code, err, n.LastLines(8))
	}
}

func TestJoinCommandOfTheLatestRelease(t *testing.T) {
	skipWithout(t, latest)
	t.Parallel()
	p, member := newPerson(t), start(t, current, 1)[0]
	p.call(member, "POST", "/v1/lists/home/entries", `{"title":"Milk"}`)
	n := newNode(t, current, "n2")
	restart(t, n, current)

	token := regexp.MustCompile(`todod\d-\w+`).FindString(p.run(0, latest, "todod", "token", "--server", member.HTTP))
	wantIn(t, p.run(0, latest, "todod", "join", token, "--server", n.HTTP), "n2 joined the cluster")
	wantIn(t, p.todo(latest, "ls home --server "+n.HTTP), "Milk")
}

// waitVoters waits until a node sees a number of voters, whatever the version of its cluster.
func waitVoters(t *testing.T, n *localnode.Node, voters int) {
	t.Helper()
	waitFor(t, "the voters", func() bool {
		c, err := n.Cluster(t.Context())
		voting := slices.DeleteFunc(c.Members, func(m api.Member) bool { return !m.Voter })
		return err == nil && len(voting) == voters
	})
}

// newNode returns a node of a release that has not started yet.
func newNode(t *testing.T, r release, id string) *localnode.Node {
	t.Helper()
	n, err := localnode.New(r.path("todod"), t.TempDir(), id)
	check(t, err)
	t.Cleanup(n.Kill)
	return n
}

// takeImage stops a node and copies its folder. rollBack kills the node, and puts the copy in the place of its folder.
func takeImage(t *testing.T, n *localnode.Node) (rollBack func()) {
	t.Helper()
	folder, image := filepath.Join(n.Data, n.ID), t.TempDir()
	check(t, n.Stop(soon(t)))
	check(t, localnode.CopyFolder(image, folder))

	return func() {
		n.Kill()
		check(t, os.RemoveAll(folder))
		check(t, localnode.CopyFolder(folder, image))
	}
}

// readFile returns a file of a node's folder.
func readFile(t *testing.T, n *localnode.Node, name string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(n.Data, n.ID, name))
	check(t, err)
	return string(b)
}

// hasMember reports whether a node lists a member. It asks until the node answers.
func hasMember(t *testing.T, n *localnode.Node, id string) bool {
	var c api.Cluster
	_ = localnode.Until(t.Context(), func() (err error) { // it fails only after the test has ended
		c, err = n.Cluster(t.Context())
		return err
	})
	return slices.ContainsFunc(c.Members, func(m api.Member) bool { return m.ID == id })
}

// relay returns an address that forwards connections to target. It calls drop for each piece of an answer, and closes the
// connection if drop returns true.
func relay(t *testing.T, target string, drop func() bool) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { listener.Close() })

	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go forward(client, target, drop)
		}
	}()
	return listener.Addr().String()
}

// forward serves one connection of relay.
func forward(client net.Conn, target string, drop func() bool) {
	defer client.Close()
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer server.Close()

	go func() {
		_, _ = io.Copy(server, client) // an error ends the connection
		server.Close()
	}()

	piece := make([]byte, 64<<10)
	for {
		size, err := server.Read(piece)
		if err != nil || drop() {
			return
		}
		if _, err := client.Write(piece[:size]); err != nil {
			return
		}
	}
}
