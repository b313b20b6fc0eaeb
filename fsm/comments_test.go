package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// goldenComments adds commands on comments to the golden log, whose results must never change. It leaves comments and
// files in a list, the trash and the outbox, after a move, an undo and a purge.
func goldenComments(n *node) {
	n.account(Root, SetSetting{SettingAttachments, "300"})
	imported := addWithComments("talk", todo.Comment{Text: "old", Time: 5, Author: "Tom"})
	n.want(todo.OK, as("nan", imported, imported, imported))
	n.want(todo.OK, as("nan", shareOp("talk", "ned", todo.Write)))
	n.want(todo.OK, keyed(as("nan", commentOp("talk", 1, "for @ned")), "the key of a comment"))
	for id := range uint64(3) {
		n.attach("ned", "nan/talk", id+1, []byte("a small file"))
	}
	n.want(todo.OK, as("ned", deleteCommentOp("nan/talk", 1, 3))) // comment 3 of to-do 1 is its file
	moved := n.want(todo.OK, as("nan", moveToListOp("talk", 2, "private")))
	n.want(todo.OK, as("nan", todo.Op{Kind: todo.Undo, Rev: moved.Rev}))
	n.want(todo.OK, as("nan", deleteOp("talk", 2), deleteOp("talk", 3), purgeOp("talk", 3)))
	n.finishSweeps()
}

// undoLast undoes the newest rev as a person, which must succeed.
func (n *node) undoLast(name string) Result {
	n.tb.Helper()
	return n.want(todo.OK, as(name, todo.Op{Kind: todo.Undo, Rev: n.r.meta.Rev}))
}

// Comments follow their to-do through edits, the trash, moves, undos and a restore, until it is purged. wantThread
// takes a reader, a list, an ID, and NUMBER AUTHOR TEXT for each comment, or "-" for no such to-do.
func TestCommentsStayWithTheirToDo(t *testing.T) {
	n := newFamily(t)
	const both = "1 ann first, 3 bob third"

	// The number of a deleted comment is not used again, and a comment cannot be undone.
	n.do(as("ann", addOp("l", "tap")), as("ann", commentOp("l", 1, "first")), as("bob", commentOp("ann/l", 1, "second")))
	n.want(todo.OK, as("bob", deleteCommentOp("ann/l", 1, 2)))
	added := n.want(todo.OK, as("bob", commentOp("ann/l", 1, "third")))
	n.want(todo.Final, as("bob", todo.Op{Kind: todo.Undo, Rev: added.Rev}))

	// Replacing the to-do keeps its comments. In the trash they are read-only. A copy has none.
	n.want(todo.OK, as("ann", todo.Op{Kind: todo.Put, List: "l", ID: 1, Fields: todo.Fields{Title: "Tap", Done: true}}))
	n.undoLast("ann")
	n.want(todo.OK, as("ann", deleteOp("l", 1)))
	n.wantThread("eve", "ann/l", 1, both)
	n.want(todo.NoEntry, as("ann", commentOp("l", 1, "in the trash")))
	n.undoLast("ann")
	n.want(todo.OK, as("ann", todo.Op{Kind: todo.Copy, List: "l", ID: 1, To: "l"}))
	n.wantThread("ann", "l", 2, "")

	// One batch moves the to-do from l through m to n.
	n.want(todo.OK, as("ann", moveToListOp("l", 1, "m"), todo.Op{Kind: todo.Move, List: "m", IDOf: 1, To: "n"}))
	for range 3 { // each undo is undone
		n.wantThread("ann", "n", 1, both)
		n.wantThread("eve", "ann/l", 1, "-")
		n.undoLast("ann")
		n.wantThread("eve", "ann/l", 1, both)
		n.wantThread("ann", "n", 1, "-")
		n.undoLast("ann")
	}

	// Back in l, it has the ID 3. A new comment prevents the undo of that move.
	moved := n.want(todo.OK, as("ann", moveToListOp("n", 1, "l")))
	n.want(todo.OK, as("bob", commentOp("ann/l", 3, "fourth")))
	n.want(todo.UndoConflict, as("ann", todo.Op{Kind: todo.Undo, Rev: moved.Rev}))

	n.restoreFrom(n.backup())
	n.wantThread("eve", "ann/l", 3, both+", 4 bob fourth")
	n.want(todo.OK, as("ann", deleteOp("l", 3), purgeOp("l", 3)))
	n.wantThread("ann", "l", 3, "-")
	n.finishSweeps()
	if n.keysOf(string(tabComment)) != nil {
		t.Error("comments outlive the purge")
	}
}

// One batch moves a to-do from l to m, and deletes it there. The undo brings it back to l with its comments, and leaves
// a copy without comments in the trash of m.
func TestUndoReturnsCommentsFromTheTrash(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "tap")), as("ann", commentOp("l", 1, "first")))
	n.attach("bob", "ann/l", 1, []byte("a small file"))
	both := n.threadFor("eve", "ann/l", 1) // the text and the file
	n.want(todo.OK, as("ann", moveToListOp("l", 1, "m"), todo.Op{Kind: todo.Delete, List: "m", IDOf: 1}))
	n.wantThread("ann", "m", 1, both)
	for range 2 { // undo the batch, and undo that undo
		n.undoLast("ann")
		n.wantThread("eve", "ann/l", 1, both)
		n.wantThread("ann", "m", 1, "")
		n.undoLast("ann")
	}

	// Restoring and purging the copy in m does not touch the comments in l.
	n.undoLast("ann")
	n.want(todo.OK, as("ann", untrashOp("m", 1)))
	n.wantThread("ann", "m", 1, "")
	n.want(todo.OK, as("ann", deleteOp("m", 1), purgeOp("m", 1)))
	n.finishSweeps()
	n.wantThread("eve", "ann/l", 1, both)
	n.checkUsage()
}

// Comments that are imported with a to-do keep their original author and time, but a future time becomes the present.
// They send no notices, and the import can be retried and undone.
func TestImportedComments(t *testing.T) {
	n := newFamily(t)
	add := addWithComments("ann/l", todo.Comment{Text: "@eve old", Time: 5, Author: "Tom"},
		todo.Comment{Text: "ahead", Time: 2 * testTime})
	first := n.want(todo.OK, keyed(as("bob", add), "k"))
	again := n.want(todo.OK, keyed(as("bob", add), "k"))
	if !again.Items[0].Entry.Same(&first.Items[0].Entry) {
		t.Errorf("the retry got %+v, want the first result", again.Items[0].Entry.More)
	}
	n.viewAs("ann", func(v *View) {
		all, _ := v.Comments("l", 1)
		if len(all) != 2 || all[0].Time != 5 || all[0].Author != "Tom" || all[0].By != "bob" || all[1].Time != testTime {
			t.Errorf("got %+v, want Tom's comment of time 5, imported by bob, and one of the present time", all)
		}
	})
	n.wantSentAfter(pastWindow, "") // although a comment mentions eve
	n.undoLast("bob")
	if got := n.titlesFor("ann", "l"); got != "" {
		t.Errorf("the undo left %q", got)
	}
}

// A to-do may have 500 comments. A batch may add or move 2,000 comments, or 2 MiB of them. Comments count against the
// quota of the list's owner.
func TestCommentLimits(t *testing.T) {
	n := newFamily(t)
	short := slices.Repeat([]todo.Comment{{Text: "x"}}, todo.MaxComments)
	long := slices.Repeat([]todo.Comment{{Text: strings.Repeat("x", todo.MaxComment)}}, todo.MaxComments)
	n.want(todo.TooLarge, as("ann", slices.Repeat([]todo.Op{addWithComments("l", short...)}, 5)...))

	// Add the to-dos 1 to 7, and prepare a move of each to the list m.
	var moves []todo.Op
	for id, comments := range [][]todo.Comment{short, short, short, short, short[:1], long, long[:20]} {
		n.want(todo.OK, as("ann", addWithComments("l", comments...)))
		moves = append(moves, todo.Op{Kind: todo.Move, List: "l", ID: uint64(id + 1), To: "m"})
	}
	n.want(todo.CommentsFull, as("ann", commentOp("l", 1, "one more")))
	n.want(todo.TooManyComments, as("ann", moves[:5]...)) // 2,001 comments
	n.want(todo.TooManyComments, as("ann", moves[5:]...)) // over 2 MiB
	n.want(todo.OK, as("ann", moves[:4]...))
	n.want(todo.OK, as("ann", moves[5])) // the largest thread can move
	n.want(todo.OK, as("ann", shareOp("m", "bob", todo.Write)))

	// Ann is over a quota of 1 MiB, and may only delete. Bob has room for 20 long comments (l 7), but not 500 (m 5).
	n.account(Root, SetSetting{SettingQuota, "1"})
	n.want(OverQuota, as("bob", commentOp("ann/l", 5, "x")))
	n.want(OverQuota, as("bob", moveToListOp("ann/m", 5, "own")))
	n.want(todo.OK, as("bob", moveToListOp("ann/l", 7, "own")))
	n.want(todo.OK, as("ann", deleteCommentOp("l", 5, 1)))
	n.checkUsage()
}

// newsOf returns NUMBER AUTHOR TEXT of each comment in a person's news.
func (n *node) newsOf(name string) string {
	var lines []string
	n.viewAs(name, func(v *View) {
		items, _ := v.news()
		for _, x := range items {
			if x.What == NewsComment {
				lines = append(lines, fmt.Sprint(x.Comment, " ", x.By, " ", x.Text))
			}
		}
	})
	return strings.Join(lines, ", ")
}

// A comment sends a notice to the to-do's creator, its assignee, earlier commenters and the people it mentions. They
// must be able to read the list, and the author gets none.
func TestCommentsTellThoseConcerned(t *testing.T) {
	n := newFamily(t)
	n.addPeople("dan") // unlike bob and eve, he cannot read ann's list
	n.account(hashOf("dan"), Target{ID: "dan", Kind: "webhook", Notices: true})
	// say comments on to-do 1, and checks the notices. Each is "RECIPIENT: AUTHOR comment TITLE in LIST".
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

	// A person's news lists the comments of others that concern them, newest first.
	for name, want := range map[string]string{
		"ann": "2 bob hello",
		"bob": "3 ann Look, @Eve., 1 ann to myself, eve@example.org and @dan",
		"eve": "3 ann Look, @Eve.",
		"dan": "",
	} {
		if got := n.newsOf(name); got != want {
			t.Errorf("the news of %s: %q, want %q", name, got, want)
		}
	}

	// Nothing is sent for a comment that was deleted in time, or to a person who turned notices off.
	n.do(as("ann", commentOp("l", 1, "a mistake")), as("ann", deleteCommentOp("l", 1, 4)))
	n.wantSentAfter(pastWindow, "")
	n.account(hashOf("bob"), Notify{"ann/l", 0})
	say("ann", "@bob", "")
	if got := n.newsOf("bob"); got != "" {
		t.Errorf("bob turned notices off, and has the news %q", got)
	}

	// The assignee gets a notice for each comment.
	n.account(hashOf("bob"), Notify{"ann/l", NoticeAssigned})
	n.do(as("ann", addOp("l", "bins")), as("ann", assignOp("l", 2, "bob")))
	n.sendAfter(pastWindow)
	n.do(as("ann", commentOp("l", 2, "one")), as("ann", commentOp("l", 2, "two")))
	n.wantSentAfter(0, "bob: ann comment bins in ann/l; bob: ann comment bins in ann/l")
}

// A list's owner may delete the comments of others. The guest bob does not gain that right by moving a to-do from ann's
// list to his own. deleteCommentOp takes a list, a to-do's ID and a comment's number.
func TestAGuestCannotTakeCommentsAway(t *testing.T) {
	n := newFamily(t)

	// Comments 1 and 3 are ann's. Bob can delete only his own, even after more moves and a restore.
	n.do(as("ann", addOp("l", "tap")), as("ann", commentOp("l", 1, "too dear")), as("bob", commentOp("ann/l", 1, "cheap")))
	n.attach("ann", "l", 1, []byte("a photo"))
	n.want(todo.OK, as("bob", moveToListOp("ann/l", 1, "own")))
	n.want(NotAuthor, as("bob", deleteCommentOp("own", 1, 1)))
	n.want(todo.OK, as("bob", moveToListOp("own", 1, "other")))
	n.undoLast("bob")
	n.restoreFrom(n.backup())
	n.want(NotAuthor, as("bob", deleteCommentOp("own", 1, 3)))
	n.want(todo.OK, as("bob", deleteCommentOp("own", 1, 2)))
	n.want(todo.OK, as("bob", moveToListOp("own", 1, "ann/l")))
	n.wantThread("ann", "l", 2, "1 ann too dear, 3 ann tap.jpg")

	// The undo of this batch would bring the to-do back, and leave its comments in bob's list.
	gone := n.want(todo.OK, as("bob", moveToListOp("ann/l", 2, "own"), todo.Op{Kind: todo.Delete, List: "own", IDOf: 1}))
	n.want(todo.OK, as("bob", untrashOp("own", 2)))
	n.want(todo.UndoConflict, as("bob", todo.Op{Kind: todo.Undo, Rev: gone.Rev}))
	n.want(todo.OK, as("bob", moveToListOp("own", 2, "ann/l")))

	// The owner keeps her right to the comments of others, and passes it on with her own move.
	n.want(todo.OK, as("ann", shareOp("l", "eve", todo.Write)))
	n.do(as("eve", commentOp("ann/l", 3, "one")), as("eve", commentOp("ann/l", 3, "two"))) // comments 4 and 5
	n.want(todo.OK, as("bob", moveToListOp("ann/l", 3, "own")))
	n.want(NotAuthor, as("bob", deleteCommentOp("own", 3, 4)))
	n.undoLast("bob")
	n.want(todo.OK, as("ann", deleteCommentOp("l", 3, 4)))
	n.want(todo.OK, as("bob", shareOp("own", "ann", todo.Write)))
	n.want(todo.OK, as("ann", moveToListOp("l", 3, "bob/own")))
	n.want(todo.OK, as("bob", deleteCommentOp("own", 4, 5)))
	n.checkComments()
}
