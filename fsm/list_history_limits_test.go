package fsm

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// newIndexedNode returns a node whose cluster is about to rise to the linked layout.
func newIndexedNode(t *testing.T) *node {
	n := newNode(t)
	n.do(versionCommand(indexedVersion))
	return n
}

// retitle gives a to-do the titles "PREFIX from" to "PREFIX to", each in its own command.
func (n *node) retitle(list string, id uint64, prefix string, from, to int) {
	for i := from; i <= to; i++ {
		n.want(todo.OK, todoCommand(titleOp(list, id, fmt.Sprint(prefix, " ", i))))
	}
}

// newTitles returns the titles that the changes of a to-do have set, newest first, from a cursor on.
func (v *View) newTitles(list string, id, below uint64) (titles []string) {
	for more := true; more; {
		var page []Trace
		page, more, _ = v.History(list, id, below, 50)
		for _, t := range page {
			below = t.Count
			if t.Kind != todo.Add {
				titles = append(titles, t.To.Title)
			}
		}
	}
	return titles
}

func countdown(prefix string, from, to int) (titles []string) {
	for i := from; i >= to; i-- {
		titles = append(titles, fmt.Sprint(prefix, " ", i))
	}
	return titles
}

func (n *node) wantTitles(list string, id, below uint64, want []string) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	if got := v.newTitles(list, id, below); !slices.Equal(got, want) {
		n.tb.Fatalf("to-do %d of %s has the changes %q, want %q", id, list, got, want)
	}
}

// goldenAnchors gives a to-do a regular anchor, and sweeps its history in steps.
func goldenAnchors(n *node) {
	send := func(ops ...todo.Op) {
		c := todoCommand(ops...)
		c.Principal = Root
		n.want(todo.OK, c)
	}
	send(addOp("busy", "x"))
	for i := range anchorEvery + 2 {
		send(titleOp("busy", 1, fmt.Sprint(i)))
	}
	send(deleteAndPurgeOps("busy", 1)...)
	n.do(sweepCommand(2))
}

// The total limit has room for about 1,500 changes, so it would take the other to-do's if the busy key kept more than 1,000.
func TestBusyKeyKeepsItsNewestChanges(t *testing.T) {
	n := newIndexedNode(t)
	n.r.limits.historyBytes = 1500 * 100
	n.do(addCommand("l", "busy"), addCommand("l", "calm"))
	n.retitle("l", 2, "calm", 1, 2)
	n.retitle("l", 1, "busy", 1, 600)
	n.do(versionCommand(linkedVersion))
	n.retitle("l", 2, "calm", 3, 4)

	for last := 600; last < 2700; last += 300 {
		n.retitle("l", 1, "busy", last+1, last+300)
		n.wantTitles("l", 1, 0, countdown("busy", last+300, max(1, last+300-999)))
		n.wantTitles("l", 2, 0, countdown("calm", 4, 1))
		n.flush()
	}
	if rows := len(n.keysOf(string(tabTraces))); rows != 1000+4 {
		t.Errorf("%d changes are stored", rows)
	}
	n.checkHistory()
}

// The guest's changes lie between the owner's, so trimming them cuts every link.
func TestFairTrimmingHidesNoKeptChange(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("bob", "eve")
	n.r.limits.historyBytes = 20_000
	n.do(as("bob", addOp("l", "x")), as("bob", shareOp("l", "eve", todo.Write)))
	for i := 1; i <= 50; i++ {
		n.want(todo.OK, as("bob", titleOp("l", 1, fmt.Sprint("bob ", i))))
		n.want(todo.OK, as("eve", notesOp(todo.Patch, "bob/l", 1, fmt.Sprintf("%1000d", i))))
	}

	other := newCurrentNode(t)
	other.restoreFrom(n.backup())
	for _, n := range []*node{n, other} {
		v := n.view()
		all := v.newTitles("l", 1, 0)
		v.Close()
		bobs := slices.DeleteFunc(slices.Clone(all), func(title string) bool { return title == "" })
		if !slices.Equal(bobs, countdown("bob", 50, 1)) || len(all) > 60 {
			t.Errorf("the history has %d changes, and of Bob's %q", len(all), bobs)
		}
		n.checkHistory()
	}
}

func TestCursorsWorkAcrossTheRise(t *testing.T) {
	n := newIndexedNode(t)
	n.do(addCommand("l", "x"))
	n.retitle("l", 1, "title", 1, 40)
	v := n.view()
	page, _, _ := v.History("l", 1, 0, 10)
	_, place := v.Activity("l", "", ActivityPlace{}, 10)
	v.Close()

	n.do(versionCommand(linkedVersion))
	n.retitle("l", 1, "title", 41, 120)
	n.wantTitles("l", 1, page[9].Count, countdown("title", 30, 1))
	for below := 1; below <= 122; below++ {
		n.wantTitles("l", 1, uint64(below), countdown("title", min(below-1, 120), 1))
	}

	v = n.view()
	defer v.Close()
	if rest, next := v.Activity("l", "", place, 100); len(rest) != 30 || rest[0].To.Title != "title 30" || next.Rev != 0 {
		t.Errorf("the activity goes on with %d changes, and then at %v", len(rest), next)
	}
}

// Only the change rows, which last a day, may keep a title.
// No backup has the old titles of a purged to-do or list, and the sweeps erase them.
func TestPurgeErasesOldTitles(t *testing.T) {
	for name, purge := range map[string]func(n *node){
		"to-do": func(n *node) { n.do(todoCommand(deleteAndPurgeOps("l", 1)...)) },
		"list":  func(n *node) { n.do(todoCommand(todo.Op{Kind: todo.PurgeList, List: "l"})) },
		"moved to-do": func(n *node) {
			n.do(todoCommand(moveToListOp("l", 1, "other")), todoCommand(deleteAndPurgeOps("other", 2)...))
		},
		"old trash": func(n *node) {
			n.do(todoCommand(deleteOp("l", 1)))
			n.passTime((todo.TrashDays + 1) * dayMS)
			n.do(purgeCommand(1000))
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newIndexedNode(t)
			n.do(addCommand("l", "secret 0"), addCommand("other", "x"))
			n.retitle("l", 1, "secret", 1, 10)
			n.do(versionCommand(linkedVersion))
			n.retitle("l", 1, "secret", 11, 100)
			n.retitle("other", 1, "kept", 1, 3)
			purge(n)

			for swept := false; !swept; swept = n.r.Garbage() == 0 {
				if bytes.Contains(n.backup(), []byte("secret")) {
					t.Fatal("a backup has an old title")
				}
				before := len(n.keysOf(string(tabTraces)))
				n.do(sweepCommand(13))
				if deleted := before - len(n.keysOf(string(tabTraces))); deleted > 13 {
					t.Fatalf("a sweep of 13 rows deleted %d changes", deleted)
				}
			}
			n.wantTitles("other", 1, 0, countdown("kept", 3, 1))

			v := n.view()
			defer v.Close()
			v.rows.Scan("!", "\xff", func(key string, payload []byte) bool {
				if key[0] != tabChange && strings.Contains(string(payload), "secret") {
					t.Errorf("the row %q has an old title", key)
				}
				return true
			})
		})
	}
}

// A put writes a few rows, and at the limit of its to-do at most one run of anchors more.
func TestPutWritesABoundedNumberOfRows(t *testing.T) {
	n := newCurrentNode(t)
	n.do(addCommand("l", "x"))
	n.retitle("l", 1, "title", 1, todo.MaxTraces)
	total := 0
	for i := range 2 * anchorEvery {
		n.flush()
		n.retitle("l", 1, "again", i, i)
		rows := n.unflushedRows()
		total += rows
		if rows > anchorEvery+10 {
			t.Fatalf("put %d wrote %d rows", i, rows)
		}
	}
	if total > 2*anchorEvery*10 {
		t.Errorf("%d puts wrote %d rows", 2*anchorEvery, total)
	}
}

// The activity ends at the list's oldest change, and does not page through the older changes of other lists.
func TestActivityOfAQuietListEndsEarly(t *testing.T) {
	n := newCurrentNode(t)
	n.do(todoCommand(slices.Repeat([]todo.Op{addOp("busy", "x")}, todo.MaxBatch)...), addCommand("quiet", "x"))
	for round := range maxActivityScan/todo.MaxBatch + 1 {
		n.do(todoCommand(eachID(titleOp("busy", 0, fmt.Sprint(round)), 1, todo.MaxBatch)...))
	}
	n.do(addCommand("unchanged", "x"))
	n.retitle("quiet", 1, "title", 1, 2)

	v := n.view()
	defer v.Close()
	for list, want := range map[string]int{"quiet": 2, "unchanged": 0} {
		if page, next := v.Activity(list, "", ActivityPlace{}, 10); len(page) != want || next.Rev != 0 {
			t.Errorf("the activity of %s has %d changes, and goes on at %v", list, len(page), next)
		}
	}
}

func TestBackupsOfAllReleasesKeepTheirHistory(t *testing.T) {
	eachRelease(t, func(t *testing.T, dir string) {
		backup, err := os.ReadFile(filepath.Join(dir, "lists.backup"))
		if err != nil {
			t.Fatal(err)
		}
		n := newCurrentNode(t)
		n.restoreFrom(backup)
		want := tracesInBackup(t, backup)
		if got := tracesInBackup(t, n.backup()); !slices.Equal(got, want) || len(n.keysOf(string(tabTraces))) == 0 {
			t.Errorf("the restored cluster has the lists and changes\n%q, want\n%q", got, want)
		}
		n.checkHistory()
	})
}

// Each span of revs has two changes of the quiet list. Purging a to-do empties the one in the middle.
func TestActivityAcrossSpans(t *testing.T) {
	n := newCurrentNode(t)
	n.do(addCommand("busy", "x"), addCommand("quiet", "stays"), addCommand("quiet", "goes"))
	for span, id := range []uint64{1, 2, 1, 1} {
		n.r.meta.Rev = uint64(span+1) * spanRevs
		for i := range 2 {
			n.retitle("quiet", id, fmt.Sprint("span ", span), i, i)
			n.retitle("busy", 1, fmt.Sprint("span ", span), 3*i, 3*i+2)
		}
	}
	wantActivity := func(want ...string) {
		t.Helper()
		n.checkHistory()
		v := n.view()
		defer v.Close()
		var got []string
		for _, a := range first(v.Activity("quiet", "", ActivityPlace{}, 100)) {
			got = append(got, strings.TrimPrefix(a.To.Title, "span "))
		}
		if !slices.Equal(got, want) {
			t.Errorf("the activity has %q, want %q", got, want)
		}
	}
	wantActivity("3 1", "3 0", "2 1", "2 0", "1 1", "1 0", "0 1", "0 0")
	n.do(todoCommand(deleteAndPurgeOps("quiet", 2)...))
	n.finishSweeps()
	wantActivity("3 1", "3 0", "2 1", "2 0", "0 1", "0 0")
}
