package history

import (
	"fmt"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

// Kind is the type of a list operation.
type Kind string

// The kinds of operation on lists.
const (
	Read   Kind = "read"
	Add    Kind = "add"
	Both   Kind = "both"   // a batch: the same title is added to both lists of the book
	Tick   Kind = "tick"   // an entry is marked as done
	Delete Kind = "delete" // an entry is deleted
)

// ListOp is an operation on a list. A book is a pair of lists that one batch can change together.
type ListOp struct {
	Kind  Kind
	Book  string
	List  int    // 0 or 1
	Title string // of Add and Both
	ID    uint64 // of Tick and Delete
}

func (op ListOp) key() string { return op.Book }

// ListResult is the result of a ListOp.
type ListResult struct {
	Unknown bool
	Missing bool      // Tick, Delete: there is no such entry
	IDs     [2]uint64 // Add: in [0]; Both: in both lists; 0 for not known
	Rows    string    // Read: all entries, formatted by Row
}

// Row formats an entry for ListResult.Rows.
func Row(id uint64, title string, done bool) string {
	mark := ""
	if done {
		mark = "+"
	}
	return fmt.Sprintf("%d %s%s\n", id, title, mark)
}

// book is the state of two lists: their rows in order, and the highest id ever assigned in each.
type book struct {
	rows [2]string
	last [2]uint64
}

// Lists is the model of to-do lists: ids count up from 1 without a gap, also after deletions, and a read returns all entries in
// order.
var Lists = porcupine.Model{
	Init: func() any { return book{} },
	Step: func(state, input, output any) (bool, any) {
		return state.(book).step(input.(ListOp), output.(ListResult))
	},
	DescribeOperation: describe,
}

func (s book) step(in ListOp, out ListResult) (bool, book) {
	switch in.Kind {
	case Read:
		return s.rows[in.List] == out.Rows, s
	case Add:
		return s.add(in.List, in.Title, out.IDs[0])
	case Both:
		ok, s := s.add(0, in.Title, out.IDs[0])
		if !ok {
			return false, s
		}
		return s.add(1, in.Title, out.IDs[1])
	}

	from, to, there := find(s.rows[in.List], in.ID)
	if out.Missing || !there {
		return out.Unknown || out.Missing && !there, s
	}

	rows := s.rows[in.List]
	row := ""
	if in.Kind == Tick {
		row = strings.TrimSuffix(rows[from:to-1], "+") + "+\n"
	}
	s.rows[in.List] = rows[:from] + row + rows[to:]
	return true, s
}

// add adds an entry, which must get the id given unless that is 0.
func (s book) add(list int, title string, id uint64) (bool, book) {
	s.last[list]++
	if id != 0 && id != s.last[list] {
		return false, s
	}
	s.rows[list] += Row(s.last[list], title, false)
	return true, s
}

// find returns where the row of an entry begins and ends.
func find(rows string, id uint64) (from, to int, there bool) {
	from = strings.Index("\n"+rows, fmt.Sprintf("\n%d ", id))
	if from < 0 {
		return 0, 0, false
	}
	return from, from + strings.IndexByte(rows[from:], '\n') + 1, true
}

// Settle records a final read of a book and uses it to resolve unknown outcomes. It drops operations whose effect was never seen
// and fills in the ids of the others. Otherwise the checker would have to try each at every point in the history. Clients must
// only delete entries that they have seen.
func (h *History) Settle(name string, rows [2]string) {
	for list := range rows {
		h.Record(0, ListOp{Kind: Read, Book: name, List: list}, func() (any, string) { return ListResult{Rows: rows[list]}, Done })
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	seen := h.seen(name)
	h.ops[name] = slices.DeleteFunc(h.ops[name], func(op porcupine.Operation) bool {
		in, out := op.Input.(ListOp), op.Output.(ListResult)
		if !out.Unknown {
			return false
		}
		switch in.Kind {
		case Add:
			return seen[in.List][in.Title] == 0
		case Both:
			return seen[0][in.Title] == 0 && seen[1][in.Title] == 0
		}
		from, to, there := find(rows[in.List], in.ID)
		return there && (in.Kind == Delete || !strings.HasSuffix(rows[in.List][from:to], "+\n"))
	})

	for i := range h.ops[name] {
		in, out := h.ops[name][i].Input.(ListOp), h.ops[name][i].Output.(ListResult)
		if !out.Unknown {
			continue
		}
		switch in.Kind {
		case Add:
			out.IDs[0] = seen[in.List][in.Title]
		case Both:
			out.IDs = [2]uint64{seen[0][in.Title], seen[1][in.Title]}
		}
		h.ops[name][i].Output = out
	}
}

// seen returns, for each list of a book, the id with which each title was read.
func (h *History) seen(name string) (ids [2]map[string]uint64) {
	ids = [2]map[string]uint64{{}, {}}
	var last [2]string // most reads are equal to the one before
	for _, op := range h.ops[name] {
		in, out := op.Input.(ListOp), op.Output.(ListResult)
		if in.Kind != Read || last[in.List] == out.Rows {
			continue
		}
		last[in.List] = out.Rows
		for row := range strings.Lines(out.Rows) {
			var id uint64
			var title string
			if _, err := fmt.Sscanf(row, "%d %s", &id, &title); err == nil {
				ids[in.List][strings.TrimSuffix(title, "+")] = id
			}
		}
	}
	return ids
}
