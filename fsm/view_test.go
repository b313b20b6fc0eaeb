package fsm

import (
	"strings"
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

func (n *node) wantOpenTransactions(t *testing.T, when string, open int) {
	t.Helper()
	if got := n.r.store.DB().Stats().OpenTxN; got != open {
		t.Errorf("%s: %d transactions are open, want %d", when, got, open)
	}
}

// A closed view leaves its transaction to the next one, which sees what was applied since. A flush ends all pooled
// transactions before it writes.
func TestViewsReuseTransactions(t *testing.T) {
	n := newNode(t)
	n.do(addCommand("bob", "one"))
	n.flushAndCheck()

	// Two transactions stay open in the pool. titles opens a third view, which reuses one of them.
	one, two := n.view(), n.view()
	n.wantOpenTransactions(t, "two views", 2)
	one.Close()
	one.Close() // a second Close does nothing
	two.Close()
	n.wantOpenTransactions(t, "both views closed", 2)
	n.do(addCommand("bob", "two"))
	if got := n.titles("bob"); got != "one two" {
		t.Errorf("view on a pooled transaction: got %q, want both entries", got)
	}
	n.wantOpenTransactions(t, "third view closed", 2)

	// At each step of a flush, only a view in use keeps its transaction. Views that close meanwhile are not pooled.
	inUse := n.view()
	n.r.store.Step = func(step string) {
		if !strings.HasPrefix(step, "flush: ") {
			return
		}
		n.wantOpenTransactions(t, step, 1)
		if got := n.titles("bob"); got != "one two" {
			t.Errorf("%s: a view has %q", step, got)
		}
		n.wantOpenTransactions(t, step+", and a view", 1)
	}
	n.flush()

	// A transaction from before the flush is not pooled either, but a new transaction is.
	inUse.Close()
	n.wantOpenTransactions(t, "after the flush", 0)
	if got := n.titles("bob"); got != "one two" {
		t.Errorf("after the flush a view has %q", got)
	}
	n.wantOpenTransactions(t, "and a view", 1)
}

// The pool of transactions is bounded and does not block Close.
func TestTransactionPoolIsBounded(t *testing.T) {
	n := newNode(t)
	views := make([]*View, 100)
	for i := range views {
		views[i] = n.view()
	}
	for _, v := range views {
		v.Close()
	}
	const poolSize = 64
	n.wantOpenTransactions(t, "all views closed", poolSize)
	if err := n.r.Close(); err != nil {
		t.Error(err)
	}
}

// A scan within another scan of the same list has its own cursor.
func TestNestedScans(t *testing.T) {
	n := newNode(t)
	n.do(addCommand("bob", "one"), addCommand("bob", "two"), addCommand("bob", "three"))
	n.flushAndCheck()
	v := n.view()
	defer v.Close()
	for range 2 { // first with new cursors, then with reused ones
		seen := ""
		// For each entry, collect the titles of the entries after it.
		v.Scan("bob", &Query{}, func(e *todo.Entry) bool {
			id := e.ID
			v.Scan("bob", &Query{After: Position{ID: id}}, func(e *todo.Entry) bool {
				seen += e.Title + " "
				return true
			})
			return true
		})
		if want := "two three three "; seen != want {
			t.Errorf("saw %q, want %q", seen, want)
		}
	}
}

// The entries of a day are found whether their IDs are consecutive or not, in the file and in memory, changed and
// deleted.
func TestEntriesOfADayWithGaps(t *testing.T) {
	n := newNode(t)
	on := func(title, date string) *machine.Command {
		return todoCommand(todo.Op{Kind: todo.Add, List: "bob", Fields: todo.Fields{Title: title, Date: date}})
	}
	const day, other = "2018-12-19", "2018-12-20"
	n.do(on("1", day), on("2", day), on("3", other), on("4", day), on("5", day), on("6", day), on("7", day))
	see := func(want string) {
		t.Helper()
		v := n.view()
		defer v.Close()
		page, _ := v.Entries("bob", Query{Date: day, Limit: 9})
		var titles []string
		for _, e := range page {
			titles = append(titles, e.Title)
		}
		if got := strings.Join(titles, " "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	see("1 2 4 5 6 7")
	n.flushAndCheck()
	see("1 2 4 5 6 7")

	// Changes in memory overlay the rows in the file.
	n.do(todoCommand(titleOp("bob", 2, "two")), todoCommand(deleteOp("bob", 5)), on("8", day))
	see("1 two 4 6 7 8")
	n.flushAndCheck()
	see("1 two 4 6 7 8")
}
