package e2e_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"todod/deploy/need"
)

var (
	longNotes    = `"notes":"` + strings.Repeat("n", 16_000) + `"`
	largestTexts = longNotes + `,"x":{"a":"` + strings.Repeat("x", 96_000) + `"}`
)

// treeCluster is three nodes with the advised memory, which get changes of large trees of subtasks.
type treeCluster struct {
	*group
	t *testing.T
}

// addTree makes a list whose to-do 1 has so many subtasks with the given fields.
func (c treeCluster) addTree(list string, subtasks int, fields string) {
	n := c.leader()
	n.must(201, "POST", entriesPath(list), newEntry("top"))
	for perBatch := 1_000_000 / len(fields); subtasks > 0; subtasks -= perBatch {
		add := `{"op":"add","list":"` + list + `","parent":1,"title":"%d",` + fields + `}`
		n.must(200, "POST", "/v1/batch", commandsOf(min(subtasks, perBatch), add))
	}
}

// measure checks the memory of each node until all have applied what load has sent.
func (c treeCluster) measure(name string, load func()) {
	sampling, stop := context.WithCancel(c.t.Context())
	defer stop()
	peaks := make([]int, len(c.nodes))
	var samplers sync.WaitGroup
	for i, n := range c.nodes {
		samplers.Go(func() { peaks[i] = crowdedNode{node: n}.peakMiB(sampling) })
	}

	load()
	c.leader().add("other", name) // Apply takes it after the load has been written to the file
	for _, n := range c.nodes {
		waitFor(c.t, n.ID+" to catch up", func() error {
			return wantStatus(200)(n.do("GET", entriesPath("other")+"?consistency=linearizable", ""))
		})
	}
	stop()
	samplers.Wait()

	c.t.Logf("%s: %v MiB", name, peaks)
	for _, peak := range peaks {
		if peak == 0 || peak >= advisedMiB {
			c.t.Errorf("%s took %d MiB, want less than %d", name, peak, advisedMiB)
		}
	}
}

// send sends a write until it gets a status, and returns its rev. On a busy machine an attempt may run out of time.
func (c treeCluster) send(n *node, status int, method, path, body string) (rev string, err error) {
	key := fmt.Sprintf("%016x", []byte(method+path+body))
	for ctx, cancel := context.WithTimeout(c.t.Context(), waitTimeout); ; {
		answer, err := n.do(method, path, body, "Idempotency-Key", key[len(key)-min(len(key), 128):])
		if err != nil || answer.status != 503 && answer.status != 504 || ctx.Err() != nil {
			cancel()
			return answer.header.Get("Todod-Index"), wantStatus(status)(answer, err)
		}
	}
}

// change measures one write through a follower, and returns its rev.
func (c treeCluster) change(name string, status int, method, path, body string) (rev string) {
	c.measure(name, func() {
		var err error
		rev, err = c.send(c.others(c.leader())[0], status, method, path, body)
		must(c.t, err)
	})
	return rev
}

func (c treeCluster) undo(name, rev string) string {
	return c.change(name, 200, "POST", "/v1/undo", `{"rev":`+rev+`}`)
}

// atOnce measures the same write to to-do 1 of ten lists, through all nodes.
func (c treeCluster) atOnce(name string, status int, method, suffix, body string) {
	c.measure(name, func() {
		var clients sync.WaitGroup
		for i := range 10 {
			clients.Go(func() {
				path := fmt.Sprintf("/v1/lists/tree%d/%s", i, suffix)
				if _, err := c.send(c.nodes[i%len(c.nodes)], status, method, path, body); err != nil {
					c.t.Errorf("%s: %v", name, err)
				}
			})
		}
		clients.Wait()
	})
}

// Each of three nodes applies the change of the largest tree within the advised memory, and refuses a larger one.
// With CROWDS=all, they also get ten such changes at once.
func TestE2ECrowdsOfSubtasksFitTheAdvisedMemory_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	if raceFlag != "" {
		t.Skip("the race detector multiplies the memory")
	}
	c := treeCluster{startGroup(t, 3, func(n *node) { n.Env = []string{"GOMEMLIMIT=192MiB"} }), t}
	const top = "/v1/lists/large/entries/1"

	c.addTree("large", 188, largestTexts) // one more than fit into 20 MiB
	c.change("refused delete", 409, "DELETE", top+"?purge=false", "")
	c.nodes[0].must(204, "DELETE", "/v1/lists/large/entries/2", "")
	c.undo("undo of the delete", c.change("delete", 204, "DELETE", top, ""))
	c.undo("undo of the move", c.change("move", 200, "POST", top+"/move", `{"to":"moved"}`))
	if os.Getenv("CROWDS") != "all" {
		return
	}

	c.change("permanent deletion", 204, "DELETE", top+"?purge=true", "")
	c.addTree("huge", 600, largestTexts)
	c.change("refused delete of 600", 409, "DELETE", "/v1/lists/huge/entries/1", "")
	c.change("refused move of 600", 409, "POST", "/v1/lists/huge/entries/1/move", `{"to":"moved"}`)
	for i := range 10 {
		c.addTree(fmt.Sprint("tree", i), 999, longNotes)
	}
	c.atOnce("ten deletes", 204, "DELETE", "entries/1", "")
	c.atOnce("ten restores", 200, "POST", "trash/1/restore", "")
	c.atOnce("ten moves", 200, "POST", "entries/1/move", `{"to":"moved"}`)
}
