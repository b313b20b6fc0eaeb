package fsm

import (
	"strings"
	"testing"

	"todod/fsm/todo"
)

// markOp returns the operation that sets or clears the mark of a list of values.
func markOp(list string, values bool) todo.Op {
	fields := &todo.ListFields{Set2: todo.ListValues, ListMore: todo.ListMore{Values: values}}
	return todo.Op{Kind: todo.PatchList, List: list, ListFields: fields}
}

func (n *node) wantMark(list string, want bool) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	if got := v.rows.list(list).More.Get().Values; got != want {
		n.tb.Fatalf("the list %s has the mark %t, want %t", list, got, want)
	}
}

// goldenValueLists sets and clears the mark in each way, and leaves a marked list for the backup.
func goldenValueLists(n *node) {
	n.wantOKFromRoot(valueOp("settings", "k", "v", 0))
	n.wantOKFromRoot(addOp("settings", "a to-do"))
	refused := todoCommand(markOp("settings", true))
	refused.Principal = Root
	n.want(todo.HasToDo, refused)
	n.wantOKFromRoot(deleteOp("settings", 2))
	n.wantOKFromRoot(markOp("settings", true))
	n.wantMark("settings", true)
}

// The outcomes on lists of values that TestRandomLogs_Slow must reach.
const (
	heldValues  = "command after which a marked list had entries"
	lostMark    = "command that cleared a mark"
	refusedMark = "refusal to mark a list with a to-do"
)

// checkValueLists checks that no marked list holds a to-do, not even a list in the trash. res is the result of the last command.
func (g *randomLog) checkValueLists(res Result) {
	if res.Code == todo.HasToDo {
		g.succeeded[refusedMark]++
	}
	v := g.view()
	defer v.Close()
	hadMark := g.valueLists
	g.valueLists = map[uint64]bool{}

	v.rows.Scan(string(tabList), prefixEnd(string(tabList)), func(key string, payload []byte) bool {
		list := decodeList(trimTable(key), payload)
		if more := list.More.Get(); more.Undecided && !more.Values && list.Entries > 0 {
			g.t.Fatalf("entry %d: the list %d has to-dos, and is still undecided", len(g.log), list.Num)
		}
		if list.More.Get().Values {
			g.valueLists[list.Num] = true
		} else if hadMark[list.Num] {
			g.succeeded[lostMark]++
		}
		return true
	})

	for num := range g.valueLists {
		prefix := numKey(tabEntry, num)
		v.rows.Scan(prefix, prefixEnd(prefix), func(_ string, payload []byte) bool {
			e := new(entryBuffer).decode(payload)
			more := e.More.Get()
			hasPlans := e.Date != "" || more.Assignee != "" || more.Remind != nil
			if e.Title != more.UID || hasPlans || more.Parent != 0 || more.Thread.Len() > 0 {
				g.t.Fatalf("entry %d: the list of values %d holds the to-do %s", len(g.log), num, entryText(*e))
			}
			g.succeeded[heldValues]++
			return true
		})
	}
}

func TestAtVersion10OnlyAValueMarksTheListThatItCreates(t *testing.T) {
	n := nodeAt(t, 10)
	keyedToDo := valueOp("keyed", "milk", "", 0)
	keyedToDo.MarkToDo()

	n.want(todo.OK, todoCommand(valueOp("app", "a", "1", 0), valueOp("app", "b", "2", 30)))
	n.want(todo.OK, todoCommand(valueOp("mixed", "a", "1", 0), addOp("mixed", "milk")))
	n.want(todo.OK, todoCommand(addOp("home", "milk")))
	n.want(todo.OK, todoCommand(deleteOp("home", 1), valueOp("home", "wifi", "secret", 0)))
	n.want(todo.OK, todoCommand(moveToListOp("app", 1, "moved")))
	n.want(todo.OK, todoCommand(keyedToDo))

	n.wantMark("app", true)
	for _, list := range []string{"mixed", "home", "moved", "keyed"} {
		n.wantMark(list, false)
	}
	if entries, values := n.r.CountEntries(); entries != 6 || values != 1 {
		t.Errorf("counted %d entries and %d values, want 6 and 1", entries, values)
	}

	old := newNode(t)
	old.do(versionCommand(9))
	old.want(todo.OK, todoCommand(valueOp("app", "a", "1", 0)))
	old.wantMark("app", false)
}

// From version 11, a value refuses what would make it a to-do. In version 10, that clears the mark too.
func TestEveryToDoClearsTheMark(t *testing.T) {
	patch := func(set todo.FieldSet, more todo.More) todo.Op {
		return todo.Op{Kind: todo.Patch, List: "app", ID: 2, Fields: todo.Fields{Set: set, More: &more}}
	}
	keyedToDo := valueOp("app", "milk", "", 0)
	keyedToDo.MarkToDo()
	const deletedAt = 3 // the rev at which the list lost its to-do

	for name, c := range map[string]struct {
		op       todo.Op
		keepMark bool
		refused  bool // from version 11
	}{
		"an add":              {op: addOp("app", "milk")},
		"a key as the title":  {op: keyedToDo},
		"a new title":         {op: titleOp("app", 2, "Renew it"), refused: true},
		"a start":             {op: patch(todo.FieldStart, todo.More{Start: "2040-01-01"}), refused: true},
		"a priority":          {op: patch(todo.FieldPriority, todo.More{Priority: 1}), refused: true},
		"a comment":           {op: commentOp("app", 2, "why?"), refused: true},
		"a subtask":           {op: subtaskOfValue("app", 2), refused: true},
		"a move":              {op: moveToListOp("home", 1, "app")},
		"a copy":              {op: todo.Op{Kind: todo.Copy, List: "home", ID: 1, To: "app"}},
		"a restore":           {op: untrashOp("app", 1)},
		"an undo of a delete": {op: todo.Op{Kind: todo.Undo, Rev: deletedAt}},

		"a put":    {op: valueOp("app", "k", "new", 0), keepMark: true},
		"a tick":   {op: doneOp("app", 2), keepMark: true},
		"a tag":    {op: patch(todo.FieldTags, todo.More{Tags: []string{"db"}}), keepMark: true},
		"a delete": {op: deleteOp("app", 2), keepMark: true},
	} {
		t.Run(name, func(t *testing.T) {
			for _, version := range []uint64{10, 11} {
				n := nodeAt(t, version)
				n.want(todo.OK, todoCommand(addOp("home", "bread")))
				n.want(todo.OK, todoCommand(addOp("app", "old"), valueOp("app", "k", "v", 0)))
				n.want(todo.OK, todoCommand(deleteOp("app", 1)))
				n.want(todo.OK, todoCommand(markOp("app", true)))

				if c.refused && version == 11 {
					n.want(todo.OnlyValues, todoCommand(c.op))
					n.wantMark("app", true)
					continue
				}
				n.want(todo.OK, todoCommand(c.op))
				n.wantMark("app", c.keepMark)
			}
		})
	}
}

// A node may stamp a command just before the cluster's version rises.
func TestLateToDoOfVersion9ClearsTheMark(t *testing.T) {
	n := newCurrentNode(t)
	n.want(todo.OK, todoCommand(valueOp("app", "k", "v", 0)))
	late := todoCommand(addOp("app", "milk"))
	late.Version = 9
	n.late = true
	n.want(todo.OK, late)
	n.wantMark("app", false)
}

func TestNoMarkHidesAToDo(t *testing.T) {
	n := newCurrentNode(t)
	n.want(todo.OK, todoCommand(valueOp("app", "k", "v", 0)))
	cleared := n.want(todo.OK, todoCommand(markOp("app", false)))
	n.want(todo.OK, todoCommand(addOp("app", "milk")))

	refusal := n.want(todo.HasToDo, todoCommand(markOp("app", true)))
	if got := refusal.Items[0].Entry.Title; got != "milk" {
		t.Errorf("the refusal names %q, want milk", got)
	}
	n.want(todo.UndoConflict, todoCommand(todo.Op{Kind: todo.Undo, Rev: cleared.Rev}))
	n.wantMark("app", false)

	n.want(todo.OK, todoCommand(deleteOp("app", 2)))
	n.want(todo.OK, todoCommand(todo.Op{Kind: todo.Undo, Rev: cleared.Rev}))
	n.wantMark("app", true)

	n.want(todo.OK, todoCommand(addOp("app", "bread"), deleteListOp("app")))
	n.want(todo.OK, todoCommand(untrashListOp("app", "")))
	n.wantMark("app", false)
}

func TestOnlyTheOwnerChangesTheMark(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	n.want(todo.OK, as("ann", addOp("app", "bread"), deleteOp("app", 1)))
	n.want(todo.OK, as("ann", shareOp("app", "eve", todo.Write)))
	n.want(NotOwnersMark, as("eve", markOp("ann/app", true)))
	marked := n.want(todo.OK, as("ann", markOp("app", true)))
	n.want(NotOwnersMark, as("eve", markOp("ann/app", false)))
	n.want(Forbidden, as("eve", todo.Op{Kind: todo.Undo, Rev: marked.Rev}))
	n.want(todo.OK, as("eve", markOp("ann/app", true))) // it changes nothing

	n.want(todo.OK, as("eve", addOp("ann/app", "milk")))
	n.wantMark("app", false)
}

func TestProgramHidesNoSharedList(t *testing.T) {
	n := newProgramNode(t)
	n.want(todo.OK, as("token", valueOp("older", "k", "v", 0)))
	for _, list := range []string{"app", "older"} {
		n.want(todo.OK, as("ann", shareOp(list, "robot", todo.Read)))
		n.want(todo.OK, as("ann", shareOp(list, "eve", todo.Read)))
	}

	for _, op := range []todo.Op{
		valueOp("app", "ran", "1", 0),
		valueOp("robot/app", "ran", "1", 0),
		{Kind: todo.AddList, List: "app"},
		moveToListOp("older", 1, "app"),
		renameListOp("older", "app"),
	} {
		n.want(HidesShared, as("token", op))
	}

	n.want(todo.OK, as("token", valueOp("older", "k", "it keeps a list that it had", 0)))
	n.want(todo.OK, as("token", valueOp("own", "k", "v", 0)))
	n.want(todo.OK, as("eve", valueOp("app", "k", "a person may", 0)))

	late := as("token", valueOp("app", "ran", "1", 0))
	late.Version = 9
	n.late = true
	n.want(todo.OK, late)
}

func TestTrashOfAllHidesOnlyValues(t *testing.T) {
	n := newCurrentNode(t)
	n.want(todo.OK, todoCommand(addOp("app", "milk"), valueOp("app", "k", "v", 0)))
	n.want(todo.OK, todoCommand(deleteOp("app", 1), deleteOp("app", 2)))
	n.want(todo.OK, todoCommand(markOp("app", true)))

	v := n.view()
	defer v.Close()
	for want, withValues := range map[string]bool{"milk": false, "k milk": true} {
		var titles []string
		for _, trashed := range first(v.TrashOfAll("", 10, withValues)) {
			titles = append(titles, trashed.Entry.Title)
		}
		if got := strings.Join(titles, " "); got != want {
			t.Errorf("with values %t, the trash has %q, want %q", withValues, got, want)
		}
	}
}
