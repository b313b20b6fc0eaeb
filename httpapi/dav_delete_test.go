package httpapi

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"todod/deploy/testseed"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server"
)

// conditions returns the If-Match header for each file of a list, as an app remembers them.
func (w *world) conditions(list string) map[string]string {
	tags, _, _ := w.davSync("/dav/me/"+list+"/", "")
	all := map[string]string{}
	for href, tag := range tags {
		all[strings.TrimPrefix(href, "/dav/me/"+list+"/")] = "If-Match: " + tag
	}
	return all
}

func (w *world) wantFiles(list string, n int) {
	w.t.Helper()
	if all := w.conditions(list); len(all) != n {
		w.t.Errorf("%s has %d to-dos, want %d", list, len(all), n)
	}
}

func TestDAVDeleteLeavesSubtasks(t *testing.T) {
	t.Parallel()
	w := newDAVWorld(t)
	w.family("home")
	w.do("POST", "/v1/lists/home/entries", `{"title":"done","uid":"d","parent":2,"done":true}`).want(201, "")
	_, _, token := w.davSync("/dav/me/home/", "")

	w.do("DELETE", "/dav/me/home/c", "").want(204, "")
	w.wantChain("home", "p", "g")
	w.wantChain("home", "p", "d.ics")
	w.do("GET", "/dav/me/home/g", "").contains("RELATED-TO:p\r\n")
	if changed, gone, _ := w.davSync("/dav/me/home/", token); len(changed) != 2 || len(gone) != 1 {
		t.Errorf("a sync gives %v, and %v as gone", changed, gone)
	}

	w.do("POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, davFile{w, "home", "g"}.stored().Rev)).want(200, "")
	w.wantChain("home", "p", "c", "g")
	w.wantChain("home", "p", "c", "d.ics")

	w.do("DELETE", "/v1/lists/home/entries/1", "").want(204, "")
	w.wantFiles("home", 0)
}

// The subtasks of a to-do whose parent has not arrived yet wait for that parent.
func TestDAVDeletePassesOnAMissingParent(t *testing.T) {
	t.Parallel()
	w := newDAVWorld(t)
	w.file("home")
	w.putBelow("home", "c", "p").want(201, "")
	w.putBelow("home", "g", "c").want(201, "")
	match := w.conditions("home")
	w.do("DELETE", "/dav/me/home/c", "").want(204, "")
	w.putBelow("home", "p", "").want(201, "")
	w.wantChain("home", "p", "g")
	w.do("DELETE", "/dav/me/home/g", "", match["g"]).want(204, "")
}

// deleteDuring deletes a to-do of the list home. A change happens between the plan and the write.
func (w *world) deleteDuring(name string, change func(), header ...string) *answer {
	w.node.set(func(g *groupState) { g.beforeWrite = change })
	return w.do("DELETE", "/dav/me/home/"+name, "", header...)
}

func TestDAVDeleteTrashesASubtaskOfThatMoment(t *testing.T) {
	t.Parallel()
	w := newDAVWorld(t)
	w.file("home")
	w.putBelow("home", "p", "").want(201, "")
	w.deleteDuring("p", func() { w.putBelow("home", "c", "p").want(201, "") }).want(204, "")
	w.wantFiles("home", 0)
	w.do("POST", "/v1/lists/home/trash/1/restore", "").want(200, "")
	w.wantChain("home", "p", "c")
}

// A delete moves the subtasks up. If the tree changes between its plan and its write, it plans again.
func TestDAVDeletePlansAgain(t *testing.T) {
	const parent, child, grandchild = "p", "c", "g" // the files that family makes
	remove := func(name string) func(*world) {
		return func(w *world) { w.do("DELETE", "/dav/me/home/"+name, "").want(204, "") }
	}
	move := func(name string) func(*world) {
		return func(w *world) { w.putBelow("home", name, "other").want(204, "") }
	}
	for name, c := range map[string]struct {
		deleted string
		change  func(*world) // between the plan and the write
		chain   []string     // the grandchild with its ancestors afterwards, from the top
		left    int          // to-dos in the list
	}{
		"the parent is gone":    {child, remove(parent), []string{grandchild}, 2},
		"the subtask is gone":   {parent, remove(child), []string{grandchild}, 2},
		"the subtask has moved": {child, move(grandchild), []string{"other", grandchild}, 3},
		"the to-do has moved":   {child, move(child), []string{"other", grandchild}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newDAVWorld(t)
			w.family("home")
			w.putBelow("home", "other", "").want(201, "")
			w.deleteDuring(c.deleted, func() { c.change(w) }).want(204, "")
			w.wantChain("home", c.chain...)
			w.wantFiles("home", c.left)
		})
	}
}

func TestDAVDeleteSeesAnEditOfThatMoment(t *testing.T) {
	t.Parallel()
	w := newDAVWorld(t)
	w.family("home")
	edit := func() { w.do("PATCH", "/v1/lists/home/entries/2", `{"notes":"new"}`).want(200, "") }
	w.deleteDuring("c", edit, w.conditions("home")["c"]).want(412, "")
	w.wantChain("home", "p", "c", "g")
}

// A program changes one to-do before each attempt. That delays the DELETE of p only if it is p's direct subtask, 2.
func TestDAVDeleteDependsOnlyOnItsTree(t *testing.T) {
	t.Parallel()
	const most = server.MaxTries + 2
	for id, want := range map[string]int{"2": most, "3": 1, "4": 1} {
		w := newDAVWorld(t)
		w.family("home")
		w.putBelow("home", "other", "").want(201, "")
		edits := 0
		var edit func()
		edit = func() {
			edits++
			w.do("PATCH", "/v1/lists/home/entries/"+id, fmt.Sprintf(`{"notes":"%d"}`, edits)).want(200, "")
			if edits < most {
				w.node.set(func(g *groupState) { g.beforeWrite = edit })
			}
		}
		w.deleteDuring("p", edit).want(204, "")
		w.wantChain("home", "c", "g")
		if edits != want {
			t.Errorf("the DELETE met %d edits of to-do %s, want %d", edits, id, want)
		}
	}
}

// Home Assistant sends the DELETEs for all done items at once.
func TestDAVDeletesAtOnce(t *testing.T) {
	t.Parallel()
	w := newDAVWorld(t)
	w.family("home")
	for i := range 20 {
		w.putBelow("home", fmt.Sprint(i), "c").want(201, "")
	}
	var all sync.WaitGroup
	for name, match := range w.conditions("home") {
		all.Go(func() {
			if a := w.do("DELETE", "/dav/me/home/"+name, "", match); a.status != 204 {
				t.Errorf("%s: %d %s; want status 204", a.what, a.status, a.body)
			}
		})
	}
	all.Wait()
	w.wantFiles("home", 0)
}

// An app moves a tree by a PUT and a DELETE for each to-do, in any order, with the ETags of its last sync.
func TestDAVTreeMovesPieceByPiece(t *testing.T) {
	t.Parallel()
	w := newDAVWorld(t)
	parents := map[string]string{"p": "", "c": "p", "g": "c", "s": "p"}
	for _, seed := range testseed.Cases(t, 24) {
		from, to := fmt.Sprint("from", seed), fmt.Sprint("to", seed)
		w.family(from)
		w.putBelow(from, "s", "p").want(201, "")
		w.file(to)
		match := w.conditions(from)

		steps := strings.Fields("+p +c +g +s -p -c -g -s")
		for _, i := range rand.New(rand.NewPCG(seed, 3)).Perm(len(steps)) {
			if name := steps[i][1:]; steps[i][0] == '+' {
				w.putBelow(to, name, parents[name], "If-None-Match: *").want(201, "")
			} else {
				w.do("DELETE", "/dav/me/"+from+"/"+name, "", match[name]).want(204, "")
			}
		}
		w.wantFiles(from, 0)
		w.wantChain(to, "p", "c", "g")
		w.wantChain(to, "p", "s")
	}
}

// An earlier ETag outlasts the deletion of the parent, but no change that somebody has made to the subtask.
func TestDAVDeleteSeesOtherChanges(t *testing.T) {
	t.Parallel()
	w := newDAVWorld(t)
	w.family("home")
	w.putBelow("home", "other", "").want(201, "")
	w.putBelow("home", "kept", "p").want(201, "")
	w.putBelow("home", "moved", "p").want(201, "")
	match := w.conditions("home")
	w.do("PATCH", "/v1/lists/home/entries/2", `{"notes":"new"}`).want(200, "")
	w.putBelow("home", "moved", "other").want(204, "")

	w.do("DELETE", "/dav/me/home/p", "", match["p"]).want(204, "")
	w.do("DELETE", "/dav/me/home/c", "", match["c"]).want(412, "")
	w.do("DELETE", "/dav/me/home/moved", "", match["moved"]).want(412, "")
	w.putBelow("home", "kept", "other", match["kept"]).want(204, "")
	w.wantChain("home", "other", "kept")
}

func TestDAVDeleteByGuests(t *testing.T) {
	p := newChores(t)
	p.as("ann", "POST", "/v1/lists/home/entries", `{"title":"Paper","parent":1}`).want(201, "")
	path := guestList(p.device("eve")) + "bins.ics"
	p.phone("bob", "DELETE", path, "").want(403, "")
	p.phone("eve", "DELETE", path, "").want(204, "")
	p.as("ann", "GET", "/v1/lists/home/entries/2", "").want(200, "").omits("parent")

	var activity api.Activity
	p.as("ann", "GET", "/v1/lists/home/activity", "").want(200, "").decode(&activity)
	if len(activity.Changes) != 4 { // two were added, one is deleted and one has lost its parent
		t.Errorf("the activity is %+v", activity.Changes)
	}
}

func TestDAVDeleteWithMoreSubtasksThanABatch(t *testing.T) {
	t.Parallel()
	w := newDAVWorld(t)
	for list, c := range map[string]struct{ subtasks, bytes int }{"many": {todo.MaxDescendants, 0}, "large": {150, todo.MaxNotes}} {
		w.file(list)
		w.putBelow(list, "p", "").want(201, "")
		add := fmt.Sprintf(`{"op":"add","list":%q,"title":"c","parent":1,"notes":%q}`, list, strings.Repeat("n", c.bytes))
		for range 3 {
			commands := strings.Repeat(","+add, c.subtasks/3)[1:]
			w.do("POST", "/v1/batch", `{"commands":[`+commands+`]}`).want(200, "")
		}
		w.do("DELETE", "/dav/me/"+list+"/p", "").want(204, "")
		w.do("GET", "/v1/lists/"+list, "").contains(fmt.Sprintf(`"open":%d`, c.subtasks))
	}
}

// The tree is p, c and many large subtasks of c. The first batch of c's DELETE comes between the plan and the write of p's.
func TestDAVDeleteSeesAHalfDeletedSubtask(t *testing.T) {
	t.Parallel()
	w := newDAVWorld(t)
	w.file("home")
	w.putBelow("home", "p", "").want(201, "")
	w.putBelow("home", "c", "p").want(201, "")
	add := fmt.Sprintf(`{"op":"add","list":"home","title":"g","parent":2,"notes":%q}`, strings.Repeat("n", todo.MaxNotes))
	for range 2 {
		w.do("POST", "/v1/batch", `{"commands":[`+strings.Repeat(","+add, 40)[1:]+`]}`).want(200, "")
	}

	halfDone, goOn := make(chan struct{}), make(chan struct{})
	pause := func() {
		close(halfDone)
		<-goOn
	}
	pauseNextBatch := func() { w.node.set(func(g *groupState) { g.beforeWrite = pause }) }
	second := make(chan *answer)
	first := w.deleteDuring("p", func() {
		go func() { second <- w.deleteDuring("c", pauseNextBatch) }()
		<-halfDone
	})
	close(goOn)

	(<-second).want(204, "")
	first.want(204, "")
	w.wantFiles("home", 80)
}
