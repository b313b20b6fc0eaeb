package fsm

import (
	"fmt"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// reserve sends a reservation that must get a code, and returns the ID of its file.
func (n *node) reserve(code todo.Code, name, list, key string, size int) (file string) {
	n.tb.Helper()
	file = fmt.Sprintf("file %11d", len(n.log))
	n.want(code, new(Reservation{file, int64(size), list, key}.Command(hashOf(name))))
	return file
}

func (n *node) sendChunks(file string, data []byte) {
	n.tb.Helper()
	for at := 0; at < len(data); at += ChunkSize {
		n.want(todo.OK, chunkCommand(file, at, data[at:min(at+ChunkSize, len(data))]))
	}
}

// goldenReservations adds upload reservations to the golden log, a recorded log that later releases must replay to the
// same state. A reservation holds room for a file until a comment attaches it. The people nan and ned exist already.
func goldenReservations(n *node) {
	if n.r.ClusterVersion() < reservationsVersion {
		return
	}
	const list, todoID = "reserved", 1
	const idempotencyKey, noKey = "k", ""
	data := []byte("a reserved file")
	n.want(todo.OK, as("nan", addOp(list, "tap")))
	n.want(todo.OK, as("nan", shareOp(list, "ned", todo.Write)))

	// A retry with the same idempotency key replaces the first upload, and is attached.
	firstFile := n.reserve(todo.OK, "nan", list, idempotencyKey, len(data))
	n.sendChunks(firstFile, data)
	retriedFile := n.reserve(todo.OK, "nan", list, idempotencyKey, len(data))
	n.sendChunks(retriedFile, data)
	n.want(todo.OK, as("nan", attachOp(list, todoID, data, retriedFile)))

	// Nan's next reservation is ended by a command that names only its file. Ned's stays open.
	const size = 9
	endedFile := n.reserve(todo.OK, "nan", list, noKey, size)
	n.want(todo.OK, new(Reservation{File: endedFile}.Command("")))
	n.reserve(todo.OK, "ned", "nan/reserved", idempotencyKey, size)

	// Two other commands also store extra data. Ned's move to a list of his own records who keeps the right to the
	// comment. Renaming his account, and renaming it back, records a rev.
	n.want(todo.OK, as("ned", todo.Op{Kind: todo.Move, List: "nan/reserved", ID: 1, To: "taken"}))
	n.account(Root, SetPerson{Person{ID: idOf("ned"), Name: "nick"}}, SetPerson{Person{ID: idOf("ned"), Name: "ned"}})
}

// An upload reserves its size within the cluster's limit for attachments, so that no other upload takes its room.
func TestReservedRoom(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "tap")))
	n.account(Root, SetSetting{SettingAttachments, "1"}) // MiB
	data := randomBytes(10 * ChunkSize)                  // one fits, and two do not

	// Only a writer of the list may reserve. Bob does, with the idempotency key k, and sends all but one chunk.
	n.reserve(Forbidden, "eve", "ann/l", "", 1)
	n.reserve(todo.NoList, "eve", "bob/l", "", 1)
	first := n.reserve(todo.OK, "bob", "ann/l", "k", len(data))
	n.reserve(AttachmentsFull, "ann", "l", "k", len(data))                  // another person's key
	n.want(Forbidden, new(Reservation{File: first}.Command(hashOf("ann")))) // only nodes end an upload
	n.sendChunks(first, data[:9*ChunkSize])
	n.crash()

	// A retry takes the place of the first attempt.
	n.want(NoBytes, keyed(as("bob", attachOp("ann/l", 1, data, "")), "k"))
	retry := n.reserve(todo.OK, "bob", "ann/l", "k", len(data))
	n.want(NoBytes, chunkCommand(first, 9*ChunkSize, data[:ChunkSize]))
	n.upload(data[:6*ChunkSize]) // has no reservation, as before version 4, and takes the remaining room
	n.want(AttachmentsFull, chunkCommand(NewFileID(), 0, data[:1]))
	n.sendChunks(retry, data)
	n.want(NoBytes, chunkCommand(retry, len(data), data[:1])) // beyond the reserved size
	n.want(todo.OK, keyed(as("bob", attachOp("ann/l", 1, data, retry)), "k"))
	n.reserve(NoBytes, "bob", "ann/l", "k", len(data)) // the key already has a result

	// An upload that expires or is ended frees its room before any sweep.
	n.elapsed += uploadLife
	ended := n.reserve(todo.OK, "ann", "l", "", 6*ChunkSize)
	n.sendChunks(ended, data[:6*ChunkSize])
	n.reserve(AttachmentsFull, "ann", "l", "", 1)
	n.want(todo.OK, new(Reservation{File: ended}.Command("")))
	n.reserve(todo.OK, "ann", "l", "", 6*ChunkSize)
	if used := n.checkComments(); used != int64(len(data)) {
		t.Errorf("%d bytes are stored, want %d", used, len(data))
	}
}

// A reservation counts against the quota of the list's owner. Here it leaves ann under 3,000 bytes of her 1 MiB.
func TestReservedQuota(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "tap")), as("bob", addOp("own", "tap")))
	n.account(Root, SetSetting{SettingQuota, "1"})
	data := randomBytes(1<<20 - 3000)
	file := n.reserve(todo.OK, "bob", "ann/l", "", len(data))
	n.reserve(OverQuota, "ann", "l", "", 3000)
	n.want(OverQuota, as("ann", commentOp("l", 1, strings.Repeat("x", 3000))))
	n.want(todo.OK, as("ann", commentOp("l", 1, "this fits")))
	n.reserve(todo.OK, "bob", "own", "", len(data)) // the owner of the list pays
	n.sendChunks(file, data)
	n.want(todo.OK, as("bob", attachOp("ann/l", 1, data, file)))
	n.checkComments()
}
