package e2e_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
)

// An app sends 100 DELETEs at once to a follower, while a program writes to the same list. The list has 25 chains of five
// to-dos, and the lowest of each must stay.
func TestE2ECalDAVDeletesAtOnce(t *testing.T) {
	t.Parallel()
	skipInShortRace(t)
	g := newGroup(t, 3)
	leader := g.leader()
	follower := g.others(leader)[0]

	var adds, paths []string
	for id := 1; id <= 125; id++ {
		title, parent := "kept", ""
		if id%5 != 0 {
			title = "deleted"
			paths = append(paths, fmt.Sprintf("/dav/me/home/%d.ics", id))
		}
		if id%5 != 1 {
			parent = fmt.Sprint(`,"parent":`, id-1)
		}
		adds = append(adds, fmt.Sprintf(`{"op":"add","list":"home","uid":"%d","title":%q%s}`, id, title, parent))
	}
	leader.must(200, "POST", "/v1/batch", `{"commands":[`+strings.Join(adds, ",")+`]}`)
	leader.must(201, "POST", entriesPath("home"), newEntry("counter"))

	send := func(n *node, status int, method, path, body string) {
		if a, err := n.do(method, path, body); err != nil || a.status != status {
			t.Errorf("%s %s answered %d %s, %v; want status %d", method, path, a.status, a.body, err, status)
		}
	}
	var writer, deletes sync.WaitGroup
	writing, stop := context.WithCancel(t.Context())
	writer.Go(func() {
		for i := 0; writing.Err() == nil; i++ {
			send(leader, 200, "PATCH", entriesPath("home")+"/126", fmt.Sprintf(`{"notes":"%d"}`, i))
		}
	})
	for _, path := range paths {
		deletes.Go(func() { send(follower, 204, "DELETE", path, "") })
	}
	deletes.Wait()
	stop()
	writer.Wait()

	left := follower.must(200, "GET", entriesPath("home")+"?fields=title,parent", "").body
	must(t, containsText(left, "["+strings.Repeat(`{"title":"kept"},`, 25)+`{"title":"counter"}]`))
}
