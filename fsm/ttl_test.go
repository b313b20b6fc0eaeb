package fsm

import (
	"io"
	"slices"
	"testing"

	"todod/fsm/todo"
)

// valueOp returns the put of a value. A ttl of 0 makes it permanent.
func valueOp(list, key, value string, ttl uint64) todo.Op {
	more := todo.More{Notes: value, TTL: ttl}
	fields := todo.Fields{Set: todo.FieldTitle | todo.FieldNotes, Title: key, More: more.Normalized()}
	if ttl != 0 {
		fields.Set |= todo.FieldTTL
	}
	return todo.Op{Kind: todo.Patch, List: list, Key: key, Create: true, Fields: fields}
}

// expireOp returns the operation that ends the entry which a result shows.
func expireOp(put Result) todo.Op {
	item := put.Items[0]
	op := todo.Op{Kind: todo.Expire, List: item.List, ID: item.Entry.ID}
	op.If.Match = []todo.ETag{{Epoch: put.Epoch, Rev: item.Entry.Rev}}
	return op
}

// wantExpiring checks which of Val's keys in a list have a TTL.
func (n *node) wantExpiring(list string, want ...string) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	v.As(hashOf("val"), testTime+n.elapsed)

	var got []string
	v.Expiring(list, func(e *todo.Entry) { got = append(got, first(v.Entry(list, e.ID)).Title) })
	if !slices.Equal(got, want) {
		n.tb.Fatalf("the keys %q of %s have a TTL, want %q", got, list, want)
	}
}

// goldenLifetimes has each outcome of a put with a TTL and of an Expire. It leaves values with a TTL for the backup.
func goldenLifetimes(n *node) {
	n.addPeople("val")
	goldenRenewals(n)
	atVersion10(n, goldenToDosNeverExpire)
	atVersion10(n, goldenTravellingValues)
}

// goldenRenewals puts a value with a TTL twice, for the golden log. The second put renews the TTL. An Expire, which
// names the rev of a put, must delete the value only if it names the second. val is the person who sends the commands.
func goldenRenewals(n *node) {
	const list, key, value, ttl = "renewed", "k", "up", 30
	put := valueOp(list, key, value, ttl)
	created := n.want(todo.OK, as("val", put))
	renewed := n.want(todo.OK, keyed(as("val", put), "the key of a renewal"))
	n.want(todo.Precondition, as("val", expireOp(created)))

	// Neither a retry nor an undo of the renewal changes the rev.
	n.want(todo.OK, keyed(as("val", put), "the key of a renewal"))
	n.want(todo.OK, as("val", todo.Op{Kind: todo.Undo, Rev: renewed.Rev}))
	expired := n.want(todo.OK, as("val", expireOp(renewed)))

	// The expired value is gone permanently.
	n.wantExpiring(list) // no key has a TTL
	n.want(todo.NoEntry, as("val", expireOp(renewed)))
	n.want(todo.NotInTrash, as("val", todo.Op{Kind: todo.Untrash, List: list, ID: 1}))
	n.want(todo.UndoExpired, as("val", todo.Op{Kind: todo.Undo, Rev: expired.Rev}))
}

// goldenToDosNeverExpire is a part of the golden log. A value is an entry that a program stores under a key, here with
// a TTL. A new title, a date, a comment or a subtask turns it into a person's to-do. The to-do must then refuse the put
// of a value, and outlast an Expire. Each change has a list of its own.
func goldenToDosNeverExpire(n *node) {
	for _, change := range []todo.Op{
		titleOp("titled", 1, "Milk"),
		{Kind: todo.Patch, List: "dated", ID: 1, Fields: todo.Fields{Set: todo.FieldDate, Date: "2023-11-20"}},
		commentOp("commented", 1, "Keep this"),
		{Kind: todo.Add, List: "parent", Fields: todo.Fields{Title: "Subtask", More: &todo.More{Parent: 1}}},
	} {
		const key, value, ttl = "k", "up", 30
		put := valueOp(change.List, key, value, ttl)
		check := todo.Op{Kind: todo.Check, List: change.List, Key: key}
		n.want(todo.OK, as("val", put))
		n.want(todo.OK, as("val", change))
		n.want(todo.NotAValue, as("val", put))

		changed := n.want(todo.OK, as("val", check)) // reads the current rev
		n.want(todo.OK, as("val", expireOp(changed)))
		n.want(todo.OK, as("val", check)) // it still exists
		n.wantExpiring(change.List)       // no key has a TTL
	}
}

// goldenTravellingValues is a part of the golden log. It puts a value with a TTL under the key k in the list "here",
// and follows the TTL through an undo, the trash, a copy and a move. wantExpiring takes a list, and the keys in it that
// must have a TTL.
func goldenTravellingValues(n *node) {
	n.want(todo.OK, as("val", valueOp("here", "k", "up", todo.MaxTTL)))

	// An edit keeps the TTL.
	n.want(todo.OK, as("val", doneOp("here", 1)))
	n.wantExpiring("here", "k")

	// A put without a TTL, another title and a delete each end the TTL. Their undo brings it back.
	for _, change := range []todo.Op{valueOp("here", "k", "up", 0), titleOp("here", 1, "Milk"), deleteOp("here", 1)} {
		changed := n.want(todo.OK, as("val", change))
		n.wantExpiring("here")
		n.want(todo.OK, as("val", todo.Op{Kind: todo.Undo, Rev: changed.Rev}))
		n.wantExpiring("here", "k")
	}

	// A copied value keeps its key and its TTL, and so does a moved one.
	copyOp := todo.Op{Kind: todo.Copy, List: "here", ID: 1, To: "copied"}
	n.want(todo.OK, as("val", copyOp))
	n.want(todo.UIDTaken, as("val", copyOp))
	n.wantExpiring("copied", "k")
	n.want(todo.OK, as("val", moveToListOp("here", 1, "there")))
	n.wantExpiring("here")
	n.wantExpiring("there", "k")
}

// A backup names the lowest cluster version that can restore it. That is 7 once the data has had a TTL, and 5 for
// plain values. A restore replaces that state with the backup's.
func TestBackupNeedsVersion7OnlyAfterATTL(t *testing.T) {
	n := newNode(t)
	n.do(versionCommand(ttlVersion))
	wantNeeds := func(when string, want uint64) {
		t.Helper()
		about, err := n.r.Backup(io.Discard, BackupInfo{})
		if err != nil || about.Needs != want {
			t.Fatalf("%s, a backup needs version %d (%v), want %d", when, about.Needs, err, want)
		}
	}
	restore := func(file []byte, epoch uint64) {
		n.stageBackup(file)
		n.want(todo.OK, restoreCommand(file, epoch))
		n.flushAndCheck()
	}

	const noTTL = 0
	n.want(todo.OK, todoCommand(valueOp("app", "k", "up", noTTL)))
	wantNeeds("before any TTL", 5)
	withoutTTL := n.backup()

	n.want(todo.OK, todoCommand(valueOp("app", "k", "up", 30)))
	withTTL := n.backup()
	n.want(todo.OK, todoCommand(valueOp("app", "k", "up", noTTL)))
	wantNeeds("with a TTL in the history", 7)

	restore(withoutTTL, restoredEpoch)
	wantNeeds("after a restore without a TTL", 5)

	restore(withTTL, restoredEpoch+1)
	wantNeeds("after a restore with a TTL", 7)
	n.wantExpiring("app", "k")
}

func TestCopiedValueHasNoKeyAtVersion8(t *testing.T) {
	n := newNode(t)
	n.do(versionCommand(8))
	n.want(todo.OK, todoCommand(valueOp("app", "k", "up", 30)))

	copied := n.want(todo.OK, todoCommand(todo.Op{Kind: todo.Copy, List: "app", ID: 1, To: "staging"})).Items[0].Entry
	if more := copied.More.Get(); more.UID != "" || more.TTL != 0 {
		t.Errorf("the copy has the key %q and the TTL %d, want neither", more.UID, more.TTL)
	}
}

func TestEditEndsALifetimeAtVersion8(t *testing.T) {
	n := newNode(t)
	n.do(versionCommand(8))
	n.want(todo.OK, todoCommand(valueOp("app", "k", "up", 30)))

	if edited := n.want(todo.OK, todoCommand(doneOp("app", 1))).Items[0].Entry; edited.More.Get().TTL != 0 {
		t.Errorf("the edited value has the TTL %d, want none", edited.More.TTL)
	}
}
