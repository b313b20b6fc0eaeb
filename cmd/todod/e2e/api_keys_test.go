package e2e_test

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
)

func TestE2ERacingPutsMakeOneToDo(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	const keys = 20
	put := func(n *node, key, racer int) (response, error) {
		return n.do("PUT", fmt.Sprint("/v1/lists/work/keys/", key), newEntry(fmt.Sprint("by ", racer)),
			"Idempotency-Key", fmt.Sprintf("the-put-of-key-%d-by-%d", key, racer))
	}
	var answers [keys][3]response
	for key := range keys {
		var racers sync.WaitGroup
		for racer, n := range g.nodes {
			racers.Go(func() {
				var err error
				if answers[key][racer], err = put(n, key, racer); err != nil {
					t.Error(err)
				}
			})
		}
		racers.Wait()
		statuses := []int{answers[key][0].status, answers[key][1].status, answers[key][2].status}
		slices.Sort(statuses)
		if !slices.Equal(statuses, []int{200, 200, 201}) {
			t.Fatalf("key %d was answered with %v", key, statuses)
		}
	}

	// A retry gets its first answer, after a delete and from another leader.
	leader := g.leader()
	leader.must(http.StatusNoContent, "DELETE", "/v1/lists/work/keys/0", "")
	leader.Kill()
	left := g.others(leader)
	g.leader(left...)
	for key := range keys {
		for racer, first := range answers[key] {
			if again, err := put(left[0], key, racer); err != nil || again.status != first.status || string(again.body) != string(first.body) {
				t.Errorf("key %d was answered with %+v, and then with %+v, %v", key, first, again, err)
			}
		}
	}
	if all, err := left[1].entries("work", "linearizable"); err != nil || len(all) != keys-1 {
		t.Errorf("the list has %d to-dos, %v", len(all), err)
	}
}

func TestE2ETextAtFollowersThroughAFailover(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	leader := g.leader()
	followers := g.others(leader)
	const path = "/v1/lists/home/keys/milk"
	const curlType = "application/x-www-form-urlencoded"

	followers[0].must(201, "PUT", path, "Buy milk", "Content-Type", curlType)
	wantText(t, followers[1], "GET", path+"?raw", "Buy milk\n")

	leader.Kill()
	waitFor(t, "a put of text without the old leader", func() error {
		return wantStatus(200)(followers[1].do("PUT", path, "Buy oat milk\nTwo", "Content-Type", curlType))
	})
	g.leader(followers...)
	wantText(t, followers[0], "GET", path+"?raw", "Buy oat milk\nTwo")
}
