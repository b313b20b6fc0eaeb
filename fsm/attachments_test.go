package fsm

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"todod/deploy/testseed"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// A file is uploaded in chunks, and then attached by a comment. The comment needs a complete, unexpired and unused
// upload. Otherwise it gets NoBytes, which asks for the upload.
func TestUploadSteps(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "tap")))
	data := randomBytes(20*ChunkSize + 5) // 21 chunks, about 1.3 MiB
	attach := func(file string) *machine.Command { return keyed(as("bob", attachOp("ann/l", 1, data, file)), "k") }

	// The upload is missing, incomplete or expired.
	n.want(NoBytes, attach(""))
	n.want(NoBytes, attach(n.upload(data[:ChunkSize])))
	late := n.upload(data)
	n.elapsed += uploadLife
	n.want(NoBytes, attach(late))
	n.do(sweepCommand(10))
	n.want(NoBytes, attach(late)) // half swept

	// Of two complete uploads, one is attached. Chunks must come in order, and only from a node.
	attached, spare := n.upload(data), n.upload(data)
	n.want(NoBytes, chunkCommand(attached, 0, data[:5]))
	n.want(NoBytes, chunkCommand(NewFileID(), ChunkSize, data[:5]))
	n.want(Forbidden, new(Chunk{NewFileID(), 0, data[:5]}.Command(hashOf("ann"))))
	n.want(todo.OK, attach(attached))
	n.want(NoBytes, chunkCommand(attached, 0, data[:5]))
	n.want(NoBytes, as("bob", attachOp("ann/l", 1, data, attached)))

	// With attachments turned off, a retry still gets its first result. New files are refused.
	n.account(Root, SetSetting{SettingAttachments, "0"})
	for _, file := range []string{spare, ""} {
		if res := n.want(todo.OK, attach(file)); !res.Replayed || res.Items[0].Comment != 1 {
			t.Errorf("a retry got %+v, want comment 1 replayed", res)
		}
	}
	n.want(KeyReused, keyed(as("bob", attachOp("ann/l", 1, data[1:], "")), "k"))
	other := keyed(as("bob", attachOp("ann/l", 1, data, "")), "other")
	n.want(AttachmentsFull, other)
	n.want(AttachmentsFull, chunkCommand(NewFileID(), 0, data[:5]))
	if used := n.checkComments(); used != int64(len(data)) {
		t.Errorf("%d bytes are stored, want %d", used, len(data))
	}

	// A second copy fits the cluster's 3 MiB, but not the owner's 2 MiB.
	n.account(Root, SetSetting{SettingAttachments, "3"}, SetSetting{SettingQuota, "2"})
	n.want(OverQuota, other)

	// Deleting the comment frees the room. Its chunks cannot be attached again, and are swept in steps.
	n.want(todo.OK, as("bob", deleteCommentOp("ann/l", 1, 1)))
	n.want(NoBytes, as("bob", attachOp("ann/l", 1, data, attached)))
	n.do(sweepCommand(1000))
	if left := len(n.keysOf(textKey(tabChunk, attached))); left != 21-sweepChunks {
		t.Errorf("one sweep left %d of 21 chunks, want %d", left, 21-sweepChunks)
	}
	n.want(NoBytes, other)
	if used := n.checkComments(); used != 0 {
		t.Errorf("%d bytes are left, want 0", used)
	}
}

// A backup holds only the files that are attached to a comment. It is refused if such a file is not intact.
func TestBackupHasWholeAttachmentsOnly(t *testing.T) {
	n, other := newFamily(t), newCurrentNode(t)
	const fullChunks = 70 // a restore needs more than one transaction for so many
	data := randomBytes(fullChunks*ChunkSize + 1)

	// Of three files, one stays attached, one is purged with its to-do, and one is uploaded but never attached.
	n.do(as("ann", addOp("l", "stays"), addOp("l", "goes"), addOp("a", "gets the first number")))
	n.attach("bob", "ann/l", 1, data)
	n.attach("bob", "ann/l", 2, []byte("a purged file"))
	n.do(as("ann", deleteOp("l", 2), purgeOp("l", 2)))
	n.upload([]byte("a loose file"))
	n.account(Root, SetSetting{SettingAttachments, "1"}) // limits all attachments to 1 MiB
	backup := n.backup()
	if bytes.Contains(backup, []byte("a purged file")) || bytes.Contains(backup, []byte("a loose file")) {
		t.Error("the backup has a file without a comment")
	}

	// The restore brings the whole file, although it exceeds the limit of 1 MiB.
	other.upload([]byte("lost in the restore"))
	other.restoreFrom(backup)
	if used := other.checkComments(); used != int64(len(data)) || other.setting(SettingAttachments) != "1" {
		t.Errorf("the restore brought %d bytes and the limit %q", used, other.setting(SettingAttachments))
	}

	// The file gets a changed byte, loses its last chunk, or has that chunk twice. The backup's own hash is right.
	body := backup[:len(backup)-sha256.Size]
	endOfFullChunks := data[fullChunks*ChunkSize-8 : fullChunks*ChunkSize]
	lastChunkAt := bytes.Index(body, endOfFullChunks) + len(endOfFullChunks)
	const recordSize = 4                             // the last chunk's header, and the file's last byte
	for message, changed := range map[string][]byte{ // by a part of the expected error
		"another SHA-256": slices.Concat(body[:lastChunkAt-1], []byte{^body[lastChunkAt-1]}, body[lastChunkAt:]),
		"lacks a part":    slices.Concat(body[:lastChunkAt], body[lastChunkAt+recordSize:]),
		"out of place":    slices.Concat(body[:lastChunkAt+recordSize], body[lastChunkAt:]),
	} {
		sum := sha256.Sum256(changed)
		_, err := CheckBackup(bytes.NewReader(append(changed, sum[:]...)))
		if !errors.Is(err, machine.ErrDamaged) || !strings.Contains(err.Error(), message) {
			t.Errorf("got %v, want ErrDamaged with %q", err, message)
		}
	}
}

func TestCheckComparesTheHashOfAttachments(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "tap")))
	n.attach("ann", "l", 1, []byte("right"))
	n.flush()
	if err := Check(copyDir(t, n.dir)); err != nil {
		t.Fatal(err)
	}
	n.want(todo.OK, as("ann", attachOp("l", 1, []byte("right"), n.upload([]byte("wrong")))))
	n.flush()
	if err := Check(copyDir(t, n.dir)); !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), "tap.jpg") {
		t.Errorf("got %v, want ErrCorrupt with the file's name", err)
	}
}

// readableComments maps each comment's text, or its file's hash, to the title of its to-do. It covers the to-dos in
// lists and in their trash.
func (n *node) readableComments() map[string]string {
	v := n.view()
	defer v.Close()
	all := map[string]string{}
	for _, key := range n.keysOf(string(tabComment)) {
		listNum, id := entryOfKey(key)
		c := decodeComment(key, v.rows.Get(key))
		e, live := v.rows.entry(listNum, id)
		if trashed, _ := v.rows.trashed(listNum, id); !live && trashed.Kind == todo.Deleted {
			e = trashed.Entry
		}
		if c.File != nil { // a file is known by its hash
			c.Text = string(c.File.SHA256[:])
		}
		if e.ID != 0 && v.rows.exists(listNum, id) { // purged to-dos keep their comment rows until a sweep
			all[c.Text] = e.Title
		}
	}
	return all
}

// randomCommentCommand returns random operations that add or delete comments, or move, delete and restore their to-dos.
// They are meant for bob, who may write all three lists. adds is 1 if they add a comment, -1 if they delete one, and
// otherwise 0. The ranges of the roll are the weights of the choices.
func (n *node) randomCommentCommand(random *rand.Rand) (ops []todo.Op, adds int) {
	lists := []string{"ann/l", "ann/m", "own"}
	list, to := lists[random.IntN(3)], lists[random.IntN(3)]
	unique := fmt.Sprint("text ", len(n.log))
	id := uint64(1)
	n.viewAs("bob", func(v *View) {
		l, _ := v.List(list)
		id = max(1, l.LastID-min(l.LastID, random.Uint64N(4))) // one of the four newest IDs
	})
	move := todo.Op{Kind: todo.Move, List: list, ID: id, To: to}

	switch roll := random.IntN(40); {
	case roll < 5: // a new to-do with a comment
		add := addWithComments(list, todo.Comment{Text: unique})
		add.Fields.Title = unique
		if roll == 4 { // as a subtask
			add.Fields.More = &todo.More{Parent: id}
		}
		return []todo.Op{add}, 1
	case roll < 9: // a comment on an existing to-do
		return []todo.Op{commentOp(list, id, unique)}, 1
	case roll < 13: // a file; one in four has two chunks
		leadingZeros := random.IntN(4) / 3 * ChunkSize
		data := append(make([]byte, leadingZeros), unique...)
		return []todo.Op{attachOp(list, id, data, n.upload(data))}, 1
	case roll < 15: // the deletion of one of the first three comments
		return []todo.Op{deleteCommentOp(list, id, 1+random.Uint64N(3))}, -1
	case roll < 20:
		return []todo.Op{move}, 0
	case roll < 23: // one batch moves a to-do, and then moves it on or deletes it
		second := todo.Op{Kind: todo.Move, List: to, IDOf: 1, To: lists[random.IntN(3)]} // IDOf: the first op's to-do
		if roll == 22 {
			second.Kind = todo.Delete
		}
		return []todo.Op{move, second}, 0
	case roll < 33: // an undo of one of the last three revs
		return []todo.Op{{Kind: todo.Undo, Rev: n.r.meta.Rev - random.Uint64N(5)/2}}, 0
	case roll == 33:
		return []todo.Op{{Kind: todo.PurgeList, List: "own"}}, 0
	}
	kinds := []todo.Kind{todo.Delete, todo.Delete, todo.Untrash, todo.Purge, todo.Copy}
	return []todo.Op{{Kind: kinds[random.IntN(len(kinds))], List: list, ID: id, To: to}}, 0
}

// Under random commands, each comment stays with its to-do until the comment is deleted or the to-do is purged. A node
// that crashes often agrees, and a restore keeps all comments.
func TestCommentsAgainstAModel(t *testing.T) {
	for _, seed := range testseed.Cases(t, 4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			n, twin := newFamily(t), newNode(t)
			random := rand.New(rand.NewPCG(seed, 39))
			n.do(as("ann", shareOp("m", "bob", todo.Write)))
			model := map[string]string{} // the title of each comment's to-do, before the step
			for step := range 400 {
				ops, adds := n.randomCommentCommand(random) // adds is -1 for a deleted comment
				res := n.do(as("bob", ops...), sweepCommand(random.Uint64N(3)))[0]
				if res.Code != todo.OK {
					adds = 0
				}

				now, kept := n.readableComments(), 0
				for text, title := range model {
					if now[text] == title {
						kept++
					}
				}
				added, deleted := max(adds, 0), max(-adds, 0)
				purges := ops[0].Kind == todo.Purge || ops[0].Kind == todo.PurgeList
				wrongLoss := !purges && kept != len(model)-deleted
				if len(now) != kept+added || wrongLoss {
					t.Fatalf("step %d, %+v: of %d comments %d stayed, and there are %d",
						step, ops, len(model), kept, len(now))
				}
				model = now
				if step%50 == 49 {
					n.checkComments()
				}
			}

			// The twin applies the same log, with restarts.
			for i, log := range n.log {
				twin.r.Apply(log)
				if i%101 == 0 {
					twin.flush()
					twin.crash()
				}
			}
			wantSameState(t, n, twin)

			n.restoreFrom(n.backup())
			n.checkComments()
			if !maps.Equal(n.readableComments(), model) || len(model) == 0 {
				t.Errorf("the restore changed the %d comments", len(model))
			}
		})
	}
}
