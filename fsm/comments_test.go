package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// goldenComments leaves comments and files in a list, the trash and the outbox, after moves, an undo and a purge.
func goldenComments(n *node) {
	n.account(Root, SetSetting{SettingAttachments, "300"})
	imported := addWithComments("talk", todo.Comment{Text: "old", Time: 5, Author: "Tom"})
	n.want(todo.OK, as("nan", imported, imported, imported))
	n.want(todo.OK, as("nan", shareOp("talk", "ned", todo.Write)))
	n.want(todo.OK, keyed(as("nan", commentOp("talk", 1, "for @ned")), "the key of a comment"))
	for id := range uint64(3) {
		n.attach("ned", "nan/talk", id+1, []byte("a small file"))
	}
	n.want(todo.OK, as("ned", deleteCommentOp("nan/talk", 1, 3)))
	moved := n.want(todo.OK, as("nan", todo.Op{Kind: todo.Move, List: "talk", ID: 2, To: "private"}))
	n.want(todo.OK, as("nan", todo.Op{Kind: todo.Undo, Rev: moved.Rev}))
	n.want(todo.OK, as("nan", deleteOp("talk", 2), deleteOp("talk", 3), todo.Op{Kind: todo.Purge, List: "talk", ID: 3}))
	n.finishSweeps()
}

func (n *node) undoLast(name string) Result {
	n.tb.Helper()
	return n.want(todo.OK, as(name, todo.Op{Kind: todo.Undo, Rev: n.r.meta.Rev}))
}

func TestCommentsStayWithTheirToDo(t *testing.T) {
	n := newFamily(t)
	const both = "1 ann first, 3 bob third"
	n.do(as("ann", addOp("l", "tap")), as("ann", commentOp("l", 1, "first")), as("bob", commentOp("ann/l", 1, "second")))
	n.want(todo.OK, as("bob", deleteCommentOp("ann/l", 1, 2)))
	added := n.want(todo.OK, as("bob", commentOp("ann/l", 1, "third")))
	n.want(todo.Final, as("bob", todo.Op{Kind: todo.Undo, Rev: added.Rev}))
	n.want(todo.OK, as("ann", todo.Op{Kind: todo.Put, List: "l", ID: 1, Fields: todo.Fields{Title: "Tap", Done: true}}))
	n.undoLast("ann")
	n.want(todo.OK, as("ann", deleteOp("l", 1)))
	n.wantThread("eve", "ann/l", 1, both)
	n.want(todo.NoEntry, as("ann", commentOp("l", 1, "in the trash")))
	n.undoLast("ann")
	n.want(todo.OK, as("ann", todo.Op{Kind: todo.Copy, List: "l", ID: 1, To: "l"}))
	n.wantThread("ann", "l", 2, "")

	n.want(todo.OK, as("ann", todo.Op{Kind: todo.Move, List: "l", ID: 1, To: "m"}, todo.Op{Kind: todo.Move, List: "m", IDOf: 1, To: "n"}))
	for range 3 { // each undo is undone
		n.wantThread("ann", "n", 1, both)
		n.wantThread("eve", "ann/l", 1, "-")
		n.undoLast("ann")
		n.wantThread("eve", "ann/l", 1, both)
		n.wantThread("ann", "n", 1, "-")
		n.undoLast("ann")
	}
	moved := n.want(todo.OK, as("ann", todo.Op{Kind: todo.Move, List: "n", ID: 1, To: "l"}))
	n.want(todo.OK, as("bob", commentOp("ann/l", 3, "fourth")))
	n.want(todo.UndoConflict, as("ann", todo.Op{Kind: todo.Undo, Rev: moved.Rev}))
	n.restoreFrom(n.backup())
	n.wantThread("eve", "ann/l", 3, both+", 4 bob fourth")
	n.want(todo.OK, as("ann", deleteOp("l", 3), todo.Op{Kind: todo.Purge, List: "l", ID: 3}))
	n.wantThread("ann", "l", 3, "-")
	n.finishSweeps()
	if n.keysOf(string(tabComment)) != nil {
		t.Error("comments outlive the purge")
	}
}

// One batch moves a to-do and deletes it. The undo brings it back, and leaves the deleted one in the trash of the other list.
func TestUndoReturnsCommentsFromTheTrash(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "tap")), as("ann", commentOp("l", 1, "first")))
	n.attach("bob", "ann/l", 1, []byte("a small file"))
	both := n.threadFor("eve", "ann/l", 1)
	n.want(todo.OK, as("ann", todo.Op{Kind: todo.Move, List: "l", ID: 1, To: "m"}, todo.Op{Kind: todo.Delete, List: "m", IDOf: 1}))
	n.wantThread("ann", "m", 1, both)
	for range 2 {
		n.undoLast("ann")
		n.wantThread("eve", "ann/l", 1, both)
		n.wantThread("ann", "m", 1, "")
		n.undoLast("ann")
	}
	n.undoLast("ann")
	n.want(todo.OK, as("ann", todo.Op{Kind: todo.Untrash, List: "m", ID: 1}))
	n.wantThread("ann", "m", 1, "")
	n.want(todo.OK, as("ann", deleteOp("m", 1), todo.Op{Kind: todo.Purge, List: "m", ID: 1}))
	n.finishSweeps()
	n.wantThread("eve", "ann/l", 1, both)
	n.checkUsage()
}

func TestImportedComments(t *testing.T) {
	n := newFamily(t)
	add := addWithComments("ann/l", todo.Comment{Text: "@eve old", Time: 5, Author: "Tom"}, todo.Comment{Text: "ahead", Time: 2 * testTime})
	first, again := n.want(todo.OK, keyed(as("bob", add), "k")), n.want(todo.OK, keyed(as("bob", add), "k"))
	if !again.Items[0].Entry.Same(&first.Items[0].Entry) {
		t.Errorf("the retry got %+v", again.Items[0].Entry.More)
	}
	n.viewAs("ann", func(v *View) {
		all, _ := v.Comments("l", 1)
		if len(all) != 2 || all[0].Time != 5 || all[0].Author != "Tom" || all[0].By != "bob" || all[1].Time != testTime {
			t.Errorf("got %+v", all)
		}
	})
	n.wantSentAfter(pastWindow, "")
	n.undoLast("bob")
	if got := n.titlesFor("ann", "l"); got != "" {
		t.Errorf("the undo left %q", got)
	}
}

func TestCommentLimits(t *testing.T) {
	n := newFamily(t)
	short := slices.Repeat([]todo.Comment{{Text: "x"}}, todo.MaxComments)
	long := slices.Repeat([]todo.Comment{{Text: strings.Repeat("x", todo.MaxComment)}}, todo.MaxComments)
	n.want(todo.TooLarge, as("ann", slices.Repeat([]todo.Op{addWithComments("l", short...)}, 5)...))
	var moves []todo.Op
	for id, comments := range [][]todo.Comment{short, short, short, short, short[:1], long, long[:20]} {
		n.want(todo.OK, as("ann", addWithComments("l", comments...)))
		moves = append(moves, todo.Op{Kind: todo.Move, List: "l", ID: uint64(id + 1), To: "m"})
	}
	n.want(todo.CommentsFull, as("ann", commentOp("l", 1, "one more")))
	n.want(todo.TooManyComments, as("ann", moves[:5]...))
	n.want(todo.TooManyComments, as("ann", moves[5:]...))
	n.want(todo.OK, as("ann", moves[:4]...))
	n.want(todo.OK, as("ann", moves[5])) // the largest thread can move
	n.want(todo.OK, as("ann", shareOp("m", "bob", todo.Write)))

	n.account(Root, SetSetting{SettingQuota, "1"})
	n.want(OverQuota, as("bob", commentOp("ann/l", 5, "x")))
	n.want(OverQuota, as("bob", todo.Op{Kind: todo.Move, List: "ann/m", ID: 5, To: "own"}))
	n.want(todo.OK, as("bob", todo.Op{Kind: todo.Move, List: "ann/l", ID: 7, To: "own"}))
	n.want(todo.OK, as("ann", deleteCommentOp("l", 5, 1)))
	n.checkUsage()
}

func (n *node) newsOf(name string) string {
	var lines []string
	n.viewAs(name, func(v *View) {
		items, _ := v.News()
		for _, x := range items {
			if x.What == NewsComment {
				lines = append(lines, fmt.Sprint(x.Comment, " ", x.By, " ", x.Text))
			}
		}
	})
	return strings.Join(lines, ", ")
}

func TestCommentsTellThoseConcerned(t *testing.T) {
	n := newFamily(t)
	n.addPeople("dan")
	n.account(hashOf("dan"), Target{ID: "dan", Kind: "webhook", Notices: true})
	say := func(name, text, sent string) {
		t.Helper()
		n.elapsed += pastWindow
		n.want(todo.OK, as(name, commentOp("ann/l", 1, text)))
		n.wantSentAfter(0, sent)
	}
	n.do(as("ann", addOp("l", "tap")))
	n.sendAfter(pastWindow)
	say("ann", "to myself, eve@example.org and @dan", "")
	say("bob", "hello", "ann: bob comment tap in l")
	say("ann", "Look,\n@Eve.", "bob: ann comment tap in ann/l; eve: ann comment tap in ann/l")
	for name, want := range map[string]string{"ann": "2 bob hello", "bob": "3 ann Look, @Eve., 1 ann to myself, eve@example.org and @dan", "eve": "3 ann Look, @Eve.", "dan": ""} {
		if got := n.newsOf(name); got != want {
			t.Errorf("the news of %s: %q, want %q", name, got, want)
		}
	}
	n.do(as("ann", commentOp("l", 1, "a mistake")), as("ann", deleteCommentOp("l", 1, 4)))
	n.wantSentAfter(pastWindow, "")
	n.account(hashOf("bob"), Notify{"ann/l", 0})
	say("ann", "@bob", "")
	if got := n.newsOf("bob"); got != "" {
		t.Errorf("bob turned notices off, and has the news %q", got)
	}

	n.account(hashOf("bob"), Notify{"ann/l", NoticeAssigned})
	n.do(as("ann", addOp("l", "bins")), as("ann", assignOp("l", 2, "bob")))
	n.sendAfter(pastWindow)
	n.do(as("ann", commentOp("l", 2, "one")), as("ann", commentOp("l", 2, "two")))
	n.wantSentAfter(0, "bob: ann comment bins in ann/l; bob: ann comment bins in ann/l")
}

func TestAGuestCannotTakeCommentsAway(t *testing.T) {
	n := newFamily(t)
	move := func(list string, id uint64, to string) todo.Op {
		return todo.Op{Kind: todo.Move, List: list, ID: id, To: to}
	}
	n.do(as("ann", addOp("l", "tap")), as("ann", commentOp("l", 1, "too dear")), as("bob", commentOp("ann/l", 1, "cheap")))
	n.attach("ann", "l", 1, []byte("a photo"))
	n.want(todo.OK, as("bob", move("ann/l", 1, "own")))
	n.want(NotAuthor, as("bob", deleteCommentOp("own", 1, 1)))
	n.want(todo.OK, as("bob", move("own", 1, "other")))
	n.undoLast("bob")
	n.restoreFrom(n.backup())
	n.want(NotAuthor, as("bob", deleteCommentOp("own", 1, 3)))
	n.want(todo.OK, as("bob", deleteCommentOp("own", 1, 2)))
	n.want(todo.OK, as("bob", move("own", 1, "ann/l")))
	n.wantThread("ann", "l", 2, "1 ann too dear, 3 ann tap.jpg")

	// The undo of this batch would bring the to-do back, and leave its comments in bob's list.
	gone := n.want(todo.OK, as("bob", move("ann/l", 2, "own"), todo.Op{Kind: todo.Delete, List: "own", IDOf: 1}))
	n.want(todo.OK, as("bob", todo.Op{Kind: todo.Untrash, List: "own", ID: 2}))
	n.want(todo.UndoConflict, as("bob", todo.Op{Kind: todo.Undo, Rev: gone.Rev}))
	n.want(todo.OK, as("bob", move("own", 2, "ann/l")))

	// The owner keeps her right to the comments of others, and passes it on with her own move.
	n.want(todo.OK, as("ann", shareOp("l", "eve", todo.Write)))
	n.do(as("eve", commentOp("ann/l", 3, "one")), as("eve", commentOp("ann/l", 3, "two")))
	n.want(todo.OK, as("bob", move("ann/l", 3, "own")))
	n.want(NotAuthor, as("bob", deleteCommentOp("own", 3, 4)))
	n.undoLast("bob")
	n.want(todo.OK, as("ann", deleteCommentOp("l", 3, 4)))
	n.want(todo.OK, as("bob", shareOp("own", "ann", todo.Write)))
	n.want(todo.OK, as("ann", move("l", 3, "bob/own")))
	n.want(todo.OK, as("bob", deleteCommentOp("own", 4, 5)))
	n.checkComments()
}
