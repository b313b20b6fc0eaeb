//go:build compat

package compat_test

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// putTitle puts a title under a key of Bob's list, and returns the to-do.
func (u *upgrade) putTitle(n *localnode.Node, key, title string) api.Entry {
	u.bob.call(n, "PUT", "/v1/lists/home/keys/"+key, `{"title":"`+title+`"}`, "Idempotency-Key", "the-key-of-"+title)
	return get[api.Entry](u.bob, n, "/v1/lists/home/keys/"+key)
}

func historyPath(id uint64) string {
	return fmt.Sprint("/v1/lists/home/entries/", id, "/history?limit=7")
}

// newTitles returns the titles that the changes of a to-do have set, newest first, from a cursor on.
func (u *upgrade) newTitles(n *localnode.Node, id uint64, cursor string) (titles []string) {
	for more := true; more; more = cursor != "" {
		page := get[api.History](u.bob, n, strings.TrimSuffix(historyPath(id)+"&cursor="+cursor, "&cursor="))
		for _, c := range page.Changes {
			var title string
			if json.Unmarshal(c.Fields["title"].To, &title) == nil {
				titles = append(titles, title)
			}
		}
		cursor = page.Next
	}
	return titles
}

func (u *upgrade) wantTitles(id uint64, cursor string, want []string) {
	u.t.Helper()
	for _, n := range u.nodes {
		if got := u.newTitles(n, id, cursor); !slices.Equal(got, want) {
			u.t.Errorf("%s has the changes %q, want %q", n.ID, got, want)
		}
	}
}

func countdown(prefix string, from, to int64) (titles []string) {
	for i := from; i >= to; i-- {
		titles = append(titles, fmt.Sprint(prefix, "-", i))
	}
	return titles
}

// startPuts starts a script that rewrites one key.
func (u *upgrade) startPuts() (stop func()) {
	w := &writer{name: "busy", send: func(n *localnode.Node, title string) (int, string) {
		return u.bob.try(n, "PUT", "/v1/lists/home/keys/busy", `{"title":"`+title+`"}`, "Idempotency-Key", "the-key-of-"+title)
	}}
	u.writers = []*writer{w}
	ctx, cancel := context.WithCancel(u.t.Context())
	var running sync.WaitGroup
	running.Go(func() { w.run(ctx, u) })
	return func() { cancel(); running.Wait() }
}

// Version 6 stores the history in another layout than 0.5.0 does.
func TestHistoryAcrossTheUpgrade(t *testing.T) {
	t.Parallel()
	u := startUpgrade(t, format5)
	n1, n2, n3 := u.nodes[0], u.nodes[1], u.nodes[2]
	var calm []api.Entry
	for i := range 11 {
		calm = append(calm, u.putTitle(n1, "calm", fmt.Sprint("calm-", i)))
	}
	cursor := get[api.History](u.bob, n2, historyPath(calm[0].ID)).Next
	busy := u.putTitle(n1, "busy", "first")
	stop := u.startPuts()
	defer stop()

	u.settle(format5.version())
	upgradeAll(t, u.nodes)
	puts := &u.writers[0].acked
	atRise := puts.Load()
	waitFor(t, "puts at the new version", func() bool { return puts.Load() > atRise+40 || t.Failed() })
	stop()

	t.Log("each put is in the history once, and an old cursor goes on")
	last := puts.Load()
	u.putTitle(n1, "busy", fmt.Sprint("busy-", last)) // the script may have been stopped in this put
	u.wantTitles(busy.ID, "", countdown("busy", last, max(0, last-999)))
	calm = append(calm, u.putTitle(n3, "calm", "calm-11"))
	u.wantTitles(calm[0].ID, cursor, countdown("calm", 3, 1))

	t.Log("undo goes back step by step, from the new layout into the old one")
	for i := 11; i > 8; i-- {
		u.bob.call(u.nodes[i%3], "POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, calm[i].Rev))
	}
	u.wantTitles(calm[0].ID, "", append([]string{"calm-8", "calm-9", "calm-10"}, countdown("calm", 11, 1)...))
	hash := func(n *localnode.Node) api.Hash { return get[api.Hash](u.ann, n, "/v1/hash") }
	waitFor(t, "equal hashes", func() bool { first := hash(n1); return first == hash(n2) && first == hash(n3) })

	t.Log("a backup has both parts")
	u.ann.run(0, current, "todod", "backup", "new.backup", socket(n1))
	u.putTitle(n1, "busy", "after-the-backup")
	u.ann.run(0, current, "todod", "restore", "new.backup", socket(n1))
	u.wantTitles(busy.ID, "", countdown("busy", last, max(0, last-999)))

	t.Log("0.5.0 restores that backup too")
	back := &upgrade{t: t, nodes: start(t, format5, 1)}
	u.ann.run(0, format5, "todod", "restore", "new.backup", socket(back.nodes[0]))
	back.bob = newPerson(t)
	link := regexp.MustCompile(`http\S+`).FindString(back.bob.run(0, format5, "todod", "user", "reset", "bob", socket(back.nodes[0])))
	said := back.bob.todo(format5, "config server "+back.nodes[0].HTTP, "login "+link, "token phone")
	back.bob.token = regexp.MustCompile(`tdd_\w+`).FindString(said)
	back.wantTitles(busy.ID, "", countdown("busy", last, max(0, last-999)))
}
