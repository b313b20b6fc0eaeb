package fsm

import (
	"testing"

	"todod/fsm/todo"
)

func deleteKeyOp(list, key string) todo.Op { return todo.Op{Kind: todo.Delete, List: list, Key: key} }

// goldenKeys adds operations that name a to-do by a key instead of its ID to the golden log. Later releases must replay
// that log to the same state, so it checks no results. A to-do's key is its UID. keyed adds an idempotency key.
func goldenKeys(n *node) {
	n.addPeople("kay")
	onlyNew := putKeyOp("keys", "a/b", "refused")
	onlyNew.If.NoneMatch = []todo.ETag{todo.AnyETag}
	taken := addOp("keys", "refused")
	taken.Fields.More = &todo.More{UID: "a/b"}

	// Create and replace a key. A put that wants a new key, and an add with that key as its UID, are refused.
	n.do(keyed(as("kay", putKeyOp("keys", "a/b", "first")), "the key of a put"),
		as("kay", putKeyOp("keys", "a/b", "second")))
	n.do(as("kay", onlyNew), as("kay", taken))

	// Purge the to-do, and retry the first put with its idempotency key.
	n.do(as("kay", deleteKeyOp("keys", "a/b"), todo.Op{Kind: todo.Purge, List: "keys", IDOf: 1},
		putKeyOp("keys", "c", "third")))
	n.do(keyed(as("kay", putKeyOp("keys", "a/b", "first")), "the key of a put"))
	goldenMissingKeys(n)
	goldenUnplanned(n)
	goldenKeyRows(n)
}

// goldenMissingKeys applies the operations that accept a missing to-do.
func goldenMissingKeys(n *node) {
	create := todo.Op{Kind: todo.Patch, List: "keys", Key: "d", Create: true,
		Fields: todo.Fields{Set: todo.FieldTitle, Title: "fourth"}}
	absent := todo.Op{Kind: todo.Check, List: "keys", Key: "d", If: todo.Condition{NoneMatch: []todo.ETag{todo.AnyETag}}}
	drop := todo.Op{Kind: todo.Delete, List: "keys", Key: "never", MissingOK: true}
	n.do(keyed(as("kay", absent, create, drop), "the key of a sync"), as("kay", absent, create))
	n.do(keyed(as("kay", todo.Op{Kind: todo.Check, List: "keys", Key: "d"}, create, drop), "the key of another sync"))
}

// A put by key can be pinned to the rev at which its node read the to-do. It is refused as Outdated if the key no
// longer names that to-do at that rev.
func TestPinnedKey(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		meanwhile []todo.Op
		want      todo.Code
	}{
		"unchanged":  {nil, todo.OK},
		"changed":    {[]todo.Op{putKeyOp("l", "k", "changed")}, todo.Outdated},
		"deleted":    {[]todo.Op{deleteKeyOp("l", "k")}, todo.Outdated},
		"made again": {[]todo.Op{deleteKeyOp("l", "k"), putKeyOp("l", "k", "x")}, todo.Outdated},
		"moved":      {[]todo.Op{{Kind: todo.Move, List: "l", ID: 1, To: "m"}}, todo.Outdated},
		"no list":    {[]todo.Op{deleteListOp("l")}, todo.Outdated},
	} {
		n := newCurrentNode(t)
		pinned := putKeyOp("l", "k", "pinned")
		pinned.At = n.do(todoCommand(putKeyOp("l", "k", "x")))[0].Rev
		for _, op := range c.meanwhile {
			n.do(todoCommand(op))
		}
		got := n.do(todoCommand(pinned))[0].Code
		if got != c.want {
			t.Errorf("%s: code %d, want %d", name, got, c.want)
		}
	}
}

// The retry of a put reads the to-do that the first try created, so its node may add computed fields to the command.
// The idempotency key still replays the creation.
func TestReplayOfAPutThatCreated(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	put := putKeyOp("l", "k", "x")
	made := n.do(keyed(todoCommand(put), "key"))[0]
	put.At, put.Derived = made.Rev, &todo.Fields{Set: todo.FieldDate, Date: "2030-01-01"}
	again := n.do(keyed(todoCommand(put), "key"))[0]
	it := again.Items[0]
	if !again.Replayed || it.Kind != todo.Add || it.Entry.Title != "x" || it.Entry.More.Get().UID != "k" {
		t.Errorf("the replay is %+v with %+v, want the add of x under the key k", again, it.Entry.More)
	}
}

// An add, a patch or a move is refused if another to-do in the list has its UID. From cluster version 5 the refusal
// returns that other to-do. Version 4 returns the operation's own to-do, if it exists.
func TestTakenUIDNamesTheOtherFromVersion5(t *testing.T) {
	t.Parallel()
	withUID := func(op todo.Op) todo.Op {
		op.Fields.Set, op.Fields.More = todo.FieldUID, &todo.More{UID: "k"}
		return op
	}
	for version, want := range map[uint64][3]string{ // the returned titles for the add, the patch and the move
		4: {"", "plain", "elsewhere"},
		5: {"holder", "holder", "holder"},
	} {
		n := newNode(t)
		n.do(versionCommand(version))
		n.do(todoCommand(withUID(addOp("l", "holder")), addOp("l", "plain"), withUID(addOp("m", "elsewhere"))))
		for i, op := range []todo.Op{
			withUID(addOp("l", "new")),
			withUID(todo.Op{Kind: todo.Patch, List: "l", ID: 2}),
			{Kind: todo.Move, List: "m", ID: 1, To: "l"},
		} {
			res := n.do(todoCommand(op))[0]
			got := ""
			if len(res.Items) > 0 {
				got = res.Items[0].Entry.Title
			}
			if res.Code != todo.UIDTaken || got != want[i] {
				t.Errorf("version %d, kind %d: code %d with %q, want %q", version, op.Kind, res.Code, got, want[i])
			}
		}
	}
}
