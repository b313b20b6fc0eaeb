package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// A message to bob about ann's list adds her name to the list's title only while bob sees another list of that title.
func TestMessagesNameTheOwnerOnlyOfNamesakes(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "bins")), as("ann", assignOp("l", 1, "bob")))
	want := func(when, title string) {
		t.Helper()
		m := n.waitingFor("bob")[0]
		if got := m.ListTitles["ann/l"]; got != title || m.Notices[0].List != "ann/l" {
			t.Errorf("%s: the list %s has the title %q, want %q", when, m.Notices[0].List, got, title)
		}
	}
	retitle := func(list, title string) todo.Op {
		fields := &todo.ListFields{Set: todo.ListTitle, ListMore: todo.ListMore{Title: title}}
		return todo.Op{Kind: todo.PatchList, List: list, ListFields: fields}
	}

	n.do(as("eve", addOp("l", "hidden")))
	want("beside a list that Bob cannot see", "l")
	n.do(as("eve", shareOp("l", "bob", todo.Read)))
	want("beside Eve's shared list", "l (ann)")
	n.do(as("ann", retitle("l", "Home")))
	want("with a title", "Home")

	// Titles are compared without case, and the owner appears with her display name.
	n.do(as("bob", addOp("home", "milk")))
	n.account(hashOf("ann"), setDisplayName("ann", "Ann M."))
	want("beside Bob's own list", "Home (Ann M.)")
	n.do(as("bob", deleteListOp("home")))
	want("beside a deleted list", "Home")

	// A list that does not exist is called by its name without the owner.
	v := n.view()
	defer v.Close()
	bob, _ := v.rows.recipient(idOf("bob"), v.meta.First)
	got := bob.listTitles(&Message{Reminders: []Reminder{{List: "l"}, {List: "ann/gone"}}})
	if got["l"] != "l" || got["ann/gone"] != "gone" {
		t.Errorf("reminders of lists that no longer exist have the titles %q, want l and gone", got)
	}
}
