//go:build compat

package compat_test

import (
	"fmt"
	"sync"
	"testing"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// A value is put, watched and read at every node of a mixed cluster, under a leader of each release. Then the nodes exchange
// their programs.
func TestValuesInAMixedCluster(t *testing.T) {
	t.Parallel()
	p, nodes := newPerson(t), start(t, latest, 3)
	upgraded, old := nodes[0], nodes[1]
	restart(t, upgraded, current)
	p.call(old, "POST", "/v1/lists/app/entries", `{"title":"Creates the list"}`)

	var value string
	for _, leader := range []*localnode.Node{old, upgraded} {
		lead(t, leader)
		value = "  [ ] led by " + leader.ID + " \r\n\ttomorrow #home\n\n"
		since := fmt.Sprint(get[api.List](p, leader, "/v1/lists/app").Rev)

		var watchers sync.WaitGroup
		for _, n := range nodes {
			watchers.Go(func() { wantEvent(t, n, since, value) })
		}
		p.call(upgraded, "PUT", "/v1/lists/app/values/db/main", value)
		watchers.Wait()

		wantValue(t, nodes, value)
	}

	restart(t, upgraded, latest)
	restart(t, old, current)
	wantValue(t, nodes, value)
	if got := p.call(old, "GET", "/v1/lists/app/values/db/main?consistency=linearizable", ""); got != value {
		t.Errorf("after the exchange of the programs, curl gets %q, want %q", got, value)
	}
}

// wantEvent waits at a node for the first change after a rev, and checks its value.
func wantEvent(t *testing.T, n *localnode.Node, since, want string) {
	c := n.Client()
	defer c.Close()

	for change, err := range c.WatchKey(soon(t), "app", "db/main", since) {
		if err != nil || len(change.Items) != 1 || change.Items[0].Entry.Notes != want {
			t.Errorf("%s sends %+v and %v, want the value %q", n.ID, change, err, want)
		}
		return
	}
	t.Errorf("%s sends no event, want the value %q", n.ID, want)
}

// wantValue reads the key at every node with the Go client.
func wantValue(t *testing.T, nodes []*localnode.Node, want string) {
	t.Helper()
	for _, n := range nodes {
		c := n.Client()
		got, _, err := c.GetValue(soon(t), "app", "db/main", api.ReadOptions{Consistency: "linearizable"})
		c.Close()
		if err != nil || got != want {
			t.Errorf("%s returns %q and %v, want %q", n.ID, got, err, want)
		}
	}
}
