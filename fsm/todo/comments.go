package todo

import (
	"cmp"

	"todod/fsm/internal/rule"
)

// A comment is a row of its own below its entry. An attachment is a comment that has a file instead of a text. The entry only
// counts them, so no edit can erase one.

// Thread counts the comments of an entry.
type Thread struct {
	Texts, Files uint32
	Last         uint64 // the highest number that a comment has had
}

// Len returns the number of comments, attachments included.
func (t Thread) Len() int { return int(t.Texts + t.Files) }

// Comment is a remark or a file on an entry.
type Comment struct {
	Number uint64 // from 1 in each entry; Apply sets it
	By     string // the ID of the sender, or their name in the view of a principal; "" without accounts. Apply sets it
	Time   int64  // Unix ms. Only an imported comment can bring its own, which Apply limits to the present
	Text   string
	File   *Attachment // nil for a text

	Imported bool   // it came with the Add of its entry, or is a file of an import. Only the latter is set in an operation
	Author   string // of an imported comment: the writer, as the file names them

	Mentions []string // only in an operation: see Mentions. Check sets it

	// These need version 4. An imported comment has none of them.
	Meant    []Mention // the receiving node sets it
	Resolved bool      // Meant has all mentions. Otherwise the text names people by their account names
	Untold   uint64    // its rev, if it concerned no other reader of a shared list; Apply sets it

	Keeper string // the ID of the owner out of whose list a guest moved it, or ""; Apply sets it
}

// Mention is a name after an @ in the text of a comment.
type Mention struct {
	Person   string // the ID of the person who was meant
	From, To int    // byte offsets; From is that of the @
}

// Attachment describes the file of a comment. Package fsm stores its bytes.
type Attachment struct {
	Name   string
	Type   string // one of AttachmentTypes
	Size   int64  // in bytes
	SHA256 [32]byte
	ID     string // names the bytes in the cluster. In an operation it is "" until they are uploaded
}

// Size returns the bytes of the comment's text or file name.
func (c *Comment) Size() int {
	if c.File != nil {
		return len(c.File.Name)
	}
	return len(c.Text)
}

// FileSize returns the bytes of the comment's file, 0 for a text.
func (c *Comment) FileSize() int {
	if c.File == nil {
		return 0
	}
	return int(c.File.Size)
}

// Threads is the part of a View that reads comments. A View without it has none.
type Threads interface {
	// Thread returns the comments of an entry by number.
	Thread(num, id uint64) []Comment
}

// ThreadKey identifies an entry by the number of its list and its ID.
type ThreadKey struct{ Num, ID uint64 }

// TxnComment is a comment that a command added, moved or deleted.
type TxnComment struct {
	Comment
	From, To ThreadKey // From is zero for a new comment, To for a deleted one
}

// withThread returns m with Thread replaced.
func (m *More) withThread(t Thread) *More {
	if m.Get().Thread == t {
		return m
	}
	c := *m.Get()
	c.Thread = t
	return c.Normalized()
}

// count adds a comment to the counts if delta is 1, and removes it if delta is -1.
func (t *Thread) count(c *Comment, delta int) {
	if c.File != nil {
		t.Files += uint32(delta)
	} else {
		t.Texts += uint32(delta)
	}
}

// commentKind returns AddComment or DeleteComment if a change of an entry was one, and otherwise Patch.
func (e *TxnEntry) commentKind() Kind {
	is, was := e.Entry.More.Get().Thread, e.Old.More.Get().Thread
	switch grown := is.Len() - was.Len(); {
	case grown > 0, is.Files > was.Files:
		return AddComment
	case grown < 0:
		return DeleteComment
	}
	return Patch
}

func (tx *Txn) thread(at ThreadKey) []Comment {
	if threads, ok := tx.view.(Threads); ok {
		return threads.Thread(at.Num, at.ID)
	}
	return nil
}

// comment runs an AddComment or a DeleteComment. Both raise the rev of the entry, so that clients learn its new counts.
func (tx *Txn) comment(op *Op, list List, old Entry, now int64, rev uint64) (Item, Code) {
	item := Item{Kind: op.Kind, List: op.List, Entry: old, Comment: op.Comment}
	key := ThreadKey{list.Num, old.ID}
	thread := old.More.Get().Thread                                // counts the entry's comments
	imported := tx.follows(rule.ImportedFiles) && op.importsFile() // imports can attach files from version 4
	switch {
	case op.Kind == DeleteComment:
		if !tx.dropComment(key, &thread, op.Comment) {
			return Item{}, NoComment
		}
	case imported && op.Comment != 0: // the file replaces an imported text comment that only named it
		if !tx.replacePlaceholder(key, &thread, op.Comment, op.Comments[0].File) {
			return Item{}, NoComment
		}
	case thread.Len() >= MaxComments:
		return item, CommentsFull
	default: // a new comment
		given := &op.Comments[0]
		comment := Comment{Time: now, Text: given.Text, File: given.File, Meant: given.Meant, Resolved: given.Resolved}
		if imported {
			comment.Imported = true
			comment.Author = given.Author
			if given.Time > 0 {
				comment.Time = min(given.Time, now) // an import keeps its own time, unless that is in the future
			}
		}
		tx.appendComment(key, &thread, comment)
		item.Comment = thread.Last
	}

	e := old
	e.Rev = rev
	e.Updated = now
	e.More = old.More.withThread(thread)
	if code := tx.checkValuesStay(&list, &e, &old); code != OK {
		return item, code
	}
	list.Rev = rev
	tx.setEntry(list.Num, e, old, wasInList)
	tx.setList(list)
	// As makes an undo treat the entry as unchanged since old.Rev, so the import that added it can still be undone.
	if imported {
		tx.staged(list.Num, e.ID).As = old.Rev
	}

	item.Entry, item.Changed = e, true
	return item, OK
}

// importsFile reports whether the operation attaches a file of an import.
func (op *Op) importsFile() bool {
	return op.Kind == AddComment && len(op.Comments) == 1 && op.Comments[0].Imported && op.Comments[0].File != nil
}

// replacePlaceholder puts a file in the place of the imported text that names it. The number, the author and the time stay.
func (tx *Txn) replacePlaceholder(at ThreadKey, thread *Thread, number uint64, file *Attachment) (found bool) {
	for _, c := range tx.thread(at) {
		if c.Number == number && c.Imported && c.File == nil {
			tx.Comments = append(tx.Comments, TxnComment{Comment: c, From: at})
			c.By = tx.By
			c.Text = ""
			c.File = file
			tx.Comments = append(tx.Comments, TxnComment{Comment: c, To: at})
			thread.Texts, thread.Files = thread.Texts-1, thread.Files+1
			return true
		}
	}
	return false
}

func (tx *Txn) appendComment(to ThreadKey, thread *Thread, c Comment) {
	thread.Last++
	thread.count(&c, 1)
	c.Number, c.By = thread.Last, tx.By
	tx.Comments = append(tx.Comments, TxnComment{Comment: c, To: to})
}

func (tx *Txn) dropComment(from ThreadKey, thread *Thread, number uint64) (found bool) {
	for _, c := range tx.thread(from) {
		if c.Number == number {
			thread.count(&c, -1)
			tx.Comments = append(tx.Comments, TxnComment{Comment: c, From: from})
			return true
		}
	}
	return false
}

// importComments gives a new entry the comments of its Add, and no other counts.
func (tx *Txn) importComments(listNum uint64, e *Entry, comments []Comment) Code {
	var thread Thread
	for _, c := range comments {
		if c.Time <= 0 || c.Time > e.Created {
			c.Time = e.Created
		}
		tx.appendComment(ThreadKey{listNum, e.ID}, &thread, Comment{Time: c.Time, Text: c.Text, Imported: true, Author: c.Author})
	}
	e.More = e.More.withThread(thread)
	if len(comments) > 0 && tx.tooManyComments() {
		return TooLarge
	}
	return OK
}

// moveThread lets the comments of a moved entry follow it. They keep their numbers.
func (tx *Txn) moveThread(e *Entry, from, to ThreadKey) Code {
	if e.More.Get().Thread.Len() == 0 {
		return OK
	}

	staged := false
	for i := range tx.Comments { // a batch may move an entry that it added or moved before
		if c := &tx.Comments[i]; c.To == from {
			c.To = to
			staged = true
		}
	}
	if !staged {
		for _, c := range tx.thread(from) {
			tx.Comments = append(tx.Comments, TxnComment{c, from, to})
		}
	}
	if tx.tooManyComments() {
		return TooManyComments
	}
	return OK
}

func (tx *Txn) tooManyComments() bool {
	size := 0
	for i := range tx.Comments {
		size += tx.Comments[i].Size()
	}
	return len(tx.Comments) > MaxBatchComments || size > MaxBatchBytes
}

// returnThreads is the last step of an undo. A move from list A to list B takes an entry's comments to its copy in B.
// The undo has restored the entry in A, and this function brings the comments back. If the copy was changed since the
// move, it keeps them, and from version 4 the undo is refused.
func (tx *Txn) returnThreads(changes []netChange, undoneRev uint64) Code {
	for i := range changes {
		change := &changes[i]
		movedBack := change.effectIndex != noEffect && change.trashed.Kind == MovedAway
		if !movedBack || change.trashed.Entry.More.Get().Thread.Len() == 0 {
			continue
		}

		move := tx.lastMove(change.trashed) // points to the final copy, if a batch moved the entry several times
		// No comments so far; Last keeps their numbers from being reused.
		thread := Thread{Last: change.trashed.Entry.More.Thread.Last}
		from := ThreadKey{move.Num, move.ID}
		to := ThreadKey{tx.list(change.list).Num, change.id}
		copyRow, inTrash := tx.trashed(from.Num, from.ID)
		_, removedByUndo := tx.entryIndex[entryKey{from.Num, from.ID}]
		// The copy gives up its comments only if this undo or the undone command put it into the trash.
		if inTrash && (removedByUndo || tx.deletedBy(undoneRev, &move, &copyRow)) {
			if code := tx.moveThread(&copyRow.Entry, from, to); code != OK {
				return code
			}
			thread = copyRow.Entry.More.Get().Thread
			if removedByUndo { // the copy's row in the trash now points back to the restored entry
				copyRow.Kind = MovedAway
				copyRow.List = change.list
				copyRow.ID = to.ID
				copyRow.Num = to.Num
			} else { // the undone command deleted the copy, which stays in the trash without comments
				copyRow.Entry.More = copyRow.Entry.More.withThread(Thread{Last: thread.Last})
			}
			tx.setTrash(from.Num, from.ID, copyRow)
		} else if tx.follows(rule.UndoKeepsComments) {
			return UndoConflict
		}

		// Update the comment counts in the restored entry, and in the change that reports it.
		e := &tx.staged(to.Num, to.ID).Entry
		e.More = e.More.withThread(thread)
		tx.sideEffects[change.effectIndex].Entry = *e
	}
	return OK
}

// deletedBy reports whether t, the entry that a move made, is as a rev deleted it, in a list that still exists.
func (tx *Txn) deletedBy(rev uint64, move, t *Trashed) bool {
	list := tx.list(cmp.Or(tx.nameOf(move.Num), move.List))
	return t.Kind == Deleted && list.Num == move.Num && tx.unchangedSince(move.Num, move.ID, t.Rev, rev)
}

// lastMove returns the last move of an entry by the command that made t. A batch may have moved it several times.
func (tx *Txn) lastMove(t Trashed) Trashed {
	for range MaxBatch {
		next, _ := tx.view.Trashed(t.Num, t.ID)
		if next.Kind != MovedAway || next.Rev != t.Rev {
			break
		}
		t = next
	}
	return t
}
