package fsm

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// commentOp adds a comment to an entry, with the mentions in its text.
func commentOp(list string, id uint64, text string) todo.Op {
	return todo.Op{Kind: todo.AddComment, List: list, ID: id,
		Comments: []todo.Comment{{Text: text, Mentions: todo.Mentions(text)}}}
}

// deleteCommentOp deletes the comment with a number from an entry.
func deleteCommentOp(list string, id, number uint64) todo.Op {
	return todo.Op{Kind: todo.DeleteComment, List: list, ID: id, Comment: number}
}

// addWithComments adds an entry that already has comments, as an import does.
func addWithComments(list string, comments ...todo.Comment) todo.Op {
	op := addOp(list, "imported")
	op.Comments = comments
	return op
}

// attachOp attaches data to an entry. file is the ID of the upload, or "" before the upload.
func attachOp(list string, id uint64, data []byte, file string) todo.Op {
	f := &todo.Attachment{Name: "tap.jpg", Type: "image/jpeg", Size: int64(len(data)),
		SHA256: sha256.Sum256(data), ID: file}
	return todo.Op{Kind: todo.AddComment, List: list, ID: id, Comments: []todo.Comment{{File: f}}}
}

// chunkCommand returns the command that uploads a part of a file.
func chunkCommand(file string, offset int, data []byte) *machine.Command {
	return new(Chunk{file, int64(offset), data}.Command(""))
}

// randomBytes returns pseudo-random bytes, which are the same for the same size.
func randomBytes(size int) []byte {
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{byte(size)}).Read(data)
	return data
}

// upload sends the chunks of a file, and returns its ID.
func (n *node) upload(data []byte) (file string) {
	n.tb.Helper()
	file = fmt.Sprintf("file %11d", len(n.log))
	for at := 0; at < len(data); at += ChunkSize {
		n.want(todo.OK, chunkCommand(file, at, data[at:min(at+ChunkSize, len(data))]))
	}
	return file
}

// attach attaches data to an entry as a person. The first attempt, before the upload, must be refused with NoBytes.
func (n *node) attach(name, list string, id uint64, data []byte) Result {
	n.tb.Helper()
	n.want(NoBytes, as(name, attachOp(list, id, data, "")))
	return n.want(todo.OK, as(name, attachOp(list, id, data, n.upload(data))))
}

// threadFor returns "NUMBER AUTHOR TEXT" for each comment that a person sees on an entry, or "-" if they do not see the
// entry. Unless the entry is in the trash, it also checks the entry's own count of its comments.
func (n *node) threadFor(name, list string, id uint64) string {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	v.As(hashOf(name), testTime+n.elapsed)
	all, ok := v.Comments(list, id)
	if !ok {
		return "-"
	}
	if e, live := v.Entry(list, id); live && e.More.Get().Thread.Len() != len(all) {
		n.tb.Fatalf("%s %d counts %+v and has %d comments", list, id, e.More.Get().Thread, len(all))
	}
	var lines []string
	for _, c := range all {
		text, _ := c.Excerpt()
		lines = append(lines, fmt.Sprint(c.Number, " ", c.By, " ", text))
	}
	return strings.Join(lines, ", ")
}

// wantThread checks the comments that a person sees on an entry, in the format of threadFor.
func (n *node) wantThread(name, list string, id uint64, want string) {
	n.tb.Helper()
	if got := n.threadFor(name, list, id); got != want {
		n.tb.Fatalf("%s reads in %s %d: %q, want %q", name, list, id, got, want)
	}
}

// checkComments lets unfinished uploads expire, and runs checkUsage and checkThreads. It returns the bytes of all
// attachments.
func (n *node) checkComments() (used int64) {
	n.tb.Helper()
	n.elapsed += uploadLife
	n.do(markCommand())
	n.checkUsage()
	return n.checkThreads()
}

// checkThreads recounts the comments and files of each entry, live or in the trash, and compares them with the entry's
// own counters (its Thread). No comment or chunk of a file may be left without an entry. It returns the bytes of all
// attachments. The node must have finished its sweeps, which delete the rows of purged entries.
func (n *node) checkThreads() (used int64) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	v.rows.checkFiles()

	comments, chunks := 0, 0
	for _, key := range slices.Concat(n.keysOf(string(tabEntry)), n.keysOf(string(tabTrash))) {
		const listAndEntry = 2                // the numbers in the key of an entry
		if len(key) != keyLen(listAndEntry) { // the counter of a list's trash, which has no entry ID
			continue
		}
		if key[0] == tabTrash && isMovedCopy(v.rows.Get(key)) { // a move left this row, and took the comments along
			continue
		}
		num, id := entryOfKey(key)
		e, live := v.rows.entry(num, id)
		if !live {
			trashed, _ := v.rows.trashed(num, id)
			e = trashed.Entry
		}

		want := todo.Thread{Last: e.More.Get().Thread.Last} // the comment with the last number may have been deleted
		for _, c := range v.rows.thread(num, id) {
			comments++
			if c.File == nil {
				want.Texts++
			} else {
				want.Files++
				used += c.File.Size
				chunks += (c.FileSize() + ChunkSize - 1) / ChunkSize
			}
			want.Last = max(want.Last, c.Number)
		}
		if got := e.More.Get().Thread; got != want {
			n.tb.Fatalf("entry %d of list %d counts %+v, and has %+v", id, num, got, want)
		}
	}

	// The tables hold only what the entries account for. A loose file is an upload that no comment has.
	if chunks > 0 {
		chunks++ // the row with the total size
	}
	rowsIn := func(table byte) int { return len(n.keysOf(string(table))) }
	total, _ := v.AttachmentUsage()
	got := fmt.Sprint(rowsIn(tabComment), rowsIn(tabChunk), rowsIn(tabLoose), total)
	if want := fmt.Sprint(comments, chunks, 0, used); got != want {
		n.tb.Fatalf("comments, chunks with their total, loose files and bytes: got %s, want %s", got, want)
	}
	return used
}
