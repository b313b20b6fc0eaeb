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

// countdown returns the titles "PREFIX from" down to "PREFIX to".
func countdown(prefix string, from, to int) (titles []string) {
	for i := from; i >= to; i-- {
		titles = append(titles, fmt.Sprint(prefix, " ", i))
	}
	return titles
}

// fromNewestChange is the cursor for the first page of a history.
const fromNewestChange = 0

// wantTitles checks the titles that the changes of a to-do have set, newest first, from the cursor below on.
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
	n.wantOKFromRoot(addOp("busy", "x"))
	for i := range anchorEvery + 2 {
		n.wantOKFromRoot(titleOp("busy", 1, fmt.Sprint(i)))
	}
	n.wantOKFromRoot(deleteAndPurgeOps("busy", 1)...)
	n.do(sweepCommand(2))
}

// A to-do keeps only its newest 1,000 changes, also across the upgrade to the new layout of the history. So a busy
// to-do does not push the changes of a calm one out of the total limit.
func TestBusyKeyKeepsItsNewestChanges(t *testing.T) {
	const busy, calm = 1, 2 // entry IDs
	const kept = 1000
	n := newIndexedNode(t)
	n.r.limits.historyBytes = 1500 * 100 // room for about 1,500 changes
	n.do(addCommand("l", "busy"), addCommand("l", "calm"))
	n.retitle("l", calm, "calm", 1, 2)
	n.retitle("l", busy, "busy", 1, 600)
	n.do(versionCommand(linkedVersion))
	n.retitle("l", calm, "calm", 3, 4)

	const round = 300 // edits between two checks
	for edits := 600; edits < 2700; edits += round {
		newest := edits + round
		oldestKept := max(1, newest-kept+1)
		n.retitle("l", busy, "busy", edits+1, newest)
		n.wantTitles("l", busy, fromNewestChange, countdown("busy", newest, oldestKept))
		n.wantTitles("l", calm, fromNewestChange, countdown("calm", 4, 1))
		n.flush()
	}
	if rows := len(n.keysOf(string(tabTraces))); rows != kept+4 {
		t.Errorf("%d changes are stored, want %d of the busy to-do and 4 of the calm one", rows, kept)
	}
	n.checkHistory()
}

// A full history drops the changes of the person who has written most. Here Eve's large changes alternate with Bob's
// small ones, so dropping hers cuts the links between his. All of his must still be found, also after a restore.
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
		all := v.newTitles("l", 1, fromNewestChange)
		v.Close()
		// Eve's changes set no title.
		bobs := slices.DeleteFunc(slices.Clone(all), func(title string) bool { return title == "" })
		if !slices.Equal(bobs, countdown("bob", 50, 1)) || len(all) > 60 {
			t.Errorf("the history has %d changes, and of Bob's %q, want all 50 of his and at most 10 of Eve's", len(all), bobs)
		}
		n.checkHistory()
	}
}

// Cursors into the history and the activity stay valid when the cluster's version rises to the new layout.
func TestCursorsWorkAcrossTheRise(t *testing.T) {
	n := newIndexedNode(t)
	n.do(addCommand("l", "x"))
	n.retitle("l", 1, "title", 1, 40) // change number i sets "title i"

	// The first pages have changes 40 to 31.
	v := n.view()
	page, _, _ := v.History("l", 1, fromNewestChange, 10)
	_, place := v.Activity("l", "", ActivityPlace{}, 10)
	v.Close()

	n.do(versionCommand(linkedVersion))
	n.retitle("l", 1, "title", 41, 120)
	n.wantTitles("l", 1, page[9].Count, countdown("title", 30, 1))

	// Every cursor gives the changes below it, in either layout and beyond the newest change.
	for below := 1; below <= 122; below++ {
		n.wantTitles("l", 1, uint64(below), countdown("title", min(below-1, 120), 1))
	}

	v = n.view()
	defer v.Close()
	if rest, next := v.Activity("l", "", place, 100); len(rest) != 30 || rest[0].To.Title != "title 30" || next.Rev != 0 {
		t.Errorf("the activity goes on with %d changes, and then at %v, want 30 from title 30 and the end", len(rest), next)
	}
}

// Once a to-do or its list is purged, no backup has its old titles. Sweeps, which delete leftover rows in steps, then
// erase the titles from the replica. Only the change log, which lasts a day, may keep them.
func TestPurgeErasesOldTitles(t *testing.T) {
	for name, purge := range map[string]func(n *node){
		"to-do": func(n *node) { n.do(todoCommand(deleteAndPurgeOps("l", 1)...)) },
		"list":  func(n *node) { n.do(todoCommand(todo.Op{Kind: todo.PurgeList, List: "l"})) },
		"moved to-do": func(n *node) {
			n.do(todoCommand(moveToListOp("l", 1, "other")), todoCommand(deleteAndPurgeOps("other", 2)...)) // its ID there is 2
		},
		"old trash": func(n *node) {
			n.do(todoCommand(deleteOp("l", 1)))
			n.passTime((todo.TrashDays + 1) * dayMS)
			n.do(purgeCommand(1000))
		},
	} {
		t.Run(name, func(t *testing.T) {
			// The to-do gets ten secret titles in the history's old storage layout, and 90 in the new one.
			n := newIndexedNode(t)
			n.do(addCommand("l", "secret 0"), addCommand("other", "x"))
			n.retitle("l", 1, "secret", 1, 10)
			n.do(versionCommand(linkedVersion))
			n.retitle("l", 1, "secret", 11, 100)
			n.retitle("other", 1, "kept", 1, 3)
			purge(n)

			// Check a backup before each of several small sweeps.
			const sweepRows = 13
			for swept := false; !swept; swept = n.r.garbage() == 0 {
				if bytes.Contains(n.backup(), []byte("secret")) {
					t.Fatal("a backup has an old title")
				}
				before := len(n.keysOf(string(tabTraces)))
				n.do(sweepCommand(sweepRows))
				if deleted := before - len(n.keysOf(string(tabTraces))); deleted > sweepRows {
					t.Fatalf("a sweep of %d rows deleted %d changes", sweepRows, deleted)
				}
			}
			n.wantTitles("other", 1, fromNewestChange, countdown("kept", 3, 1)) // the other to-do keeps its history

			v := n.view()
			defer v.Close()
			const belowAllTables, aboveAllTables = "!", "\xff" // a key begins with the letter of its table
			v.rows.Scan(belowAllTables, aboveAllTables, func(key string, payload []byte) bool {
				if key[0] != tabChange && strings.Contains(string(payload), "secret") {
					t.Errorf("the row %q has an old title", key)
				}
				return true
			})
		})
	}
}

// When a to-do's history is full, each edit also drops its oldest change. An edit still writes only a few rows on
// average. A single edit may write up to anchorEvery more, for index rows (anchors) of the oldest changes.
func TestPutWritesABoundedNumberOfRows(t *testing.T) {
	const fewRows = 10
	const edits = 2 * anchorEvery
	n := newCurrentNode(t)
	n.do(addCommand("l", "x"))
	n.retitle("l", 1, "title", 1, todo.MaxTraces)

	total := 0
	for i := range edits {
		n.flush() // so that the unflushed rows are those of one edit
		n.retitle("l", 1, "again", i, i)
		rows := n.unflushedRows()
		total += rows
		if rows > anchorEvery+fewRows {
			t.Fatalf("put %d wrote %d rows, want at most %d", i, rows, anchorEvery+fewRows)
		}
	}
	if total > edits*fewRows {
		t.Errorf("%d puts wrote %d rows, want at most %d", edits, total, edits*fewRows)
	}
}

// The activity ends at the list's oldest change, and does not page through the older changes of other lists.
func TestActivityOfAQuietListEndsEarly(t *testing.T) {
	n := newCurrentNode(t)
	// The busy list gets more changes than one page of activity scans. Only edits count as changes, not adds.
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
			t.Errorf("the activity of %s has %d changes, and goes on at %v, want %d and the end", list, len(page), next, want)
		}
	}
}

// Restoring the golden backup of any release and making a new backup gives the same lists and history, which is not empty.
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

// A list's activity is indexed by spans, which are ranges of spanRevs revs. It is read across all spans, also after a
// purge has emptied one in the middle.
func TestActivityAcrossSpans(t *testing.T) {
	n := newCurrentNode(t)
	n.do(addCommand("busy", "x"), addCommand("quiet", "stays"), addCommand("quiet", "goes"))

	// Each of four spans gets two edits of the quiet list, with the titles "span SPAN EDIT". Three edits of the busy list
	// follow each of them.
	const stays, goes = 1, 2 // entry IDs
	for span, id := range []uint64{stays, goes, stays, stays} {
		n.r.meta.Rev = uint64(span+1) * spanRevs // jump to the next span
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

	n.do(todoCommand(deleteAndPurgeOps("quiet", goes)...))
	n.finishSweeps()
	wantActivity("3 1", "3 0", "2 1", "2 0", "0 1", "0 0")
}
