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
	"todod/fsm/todo"
)

func TestUploadSteps(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "tap")))
	data := randomBytes(20*ChunkSize + 5)
	attach := func(file string) *Command { return keyed(as("bob", attachOp("ann/l", 1, data, file)), "k") }
	n.want(NoBytes, attach(""))
	n.want(NoBytes, attach(n.upload(data[:ChunkSize])))
	late := n.upload(data)
	n.elapsed += uploadLife
	n.want(NoBytes, attach(late))
	n.do(sweepCommand(10))
	n.want(NoBytes, attach(late)) // half swept

	won, lost := n.upload(data), n.upload(data)
	n.want(NoBytes, chunkCommand(won, 0, data[:5]))
	n.want(NoBytes, chunkCommand(NewFileID(), ChunkSize, data[:5]))
	n.want(Forbidden, new(Chunk{NewFileID(), 0, data[:5]}.Command(hashOf("ann"))))
	n.want(todo.OK, attach(won))
	n.want(NoBytes, chunkCommand(won, 0, data[:5]))
	n.want(NoBytes, as("bob", attachOp("ann/l", 1, data, won)))
	n.account(Root, SetSetting{SettingAttachments, "0"})
	for _, file := range []string{lost, ""} {
		if res := n.want(todo.OK, attach(file)); !res.Replayed || res.Items[0].Comment != 1 {
			t.Errorf("a retry got %+v", res)
		}
	}
	n.want(KeyReused, keyed(as("bob", attachOp("ann/l", 1, data[1:], "")), "k"))
	other := keyed(as("bob", attachOp("ann/l", 1, data, "")), "other")
	n.want(AttachmentsFull, other)
	n.want(AttachmentsFull, chunkCommand(NewFileID(), 0, data[:5]))
	if used := n.checkComments(); used != int64(len(data)) {
		t.Errorf("%d bytes are stored", used)
	}
	n.account(Root, SetSetting{SettingAttachments, "3"}, SetSetting{SettingQuota, "2"})
	n.want(OverQuota, other)
	n.want(todo.OK, as("bob", deleteCommentOp("ann/l", 1, 1)))
	n.want(NoBytes, as("bob", attachOp("ann/l", 1, data, won)))
	n.do(sweepCommand(1000))
	if left := len(n.keysOf(textKey(tabChunk, won))); left != 21-sweepChunks {
		t.Errorf("one sweep left %d of 21 chunks", left)
	}
	n.want(NoBytes, other)
	if used := n.checkComments(); used != 0 {
		t.Errorf("%d bytes are left", used)
	}
}

func TestBackupHasWholeAttachmentsOnly(t *testing.T) {
	n, other := newFamily(t), newCurrentNode(t)
	data := randomBytes(70*ChunkSize + 1) // more than one transaction of the builder
	n.do(as("ann", addOp("l", "stays"), addOp("l", "goes"), addOp("a", "gets the first number")))
	n.attach("bob", "ann/l", 1, data)
	n.attach("bob", "ann/l", 2, []byte("a purged file"))
	n.do(as("ann", deleteOp("l", 2), todo.Op{Kind: todo.Purge, List: "l", ID: 2}))
	n.upload([]byte("a loose file"))
	n.account(Root, SetSetting{SettingAttachments, "1"})
	backup := n.backup()
	if bytes.Contains(backup, []byte("a purged file")) || bytes.Contains(backup, []byte("a loose file")) {
		t.Error("the backup has a file without a comment")
	}
	other.upload([]byte("lost in the restore"))
	other.restoreFrom(backup)
	if used := other.checkComments(); used != int64(len(data)) || other.setting(SettingAttachments) != "1" {
		t.Errorf("the restore brought %d bytes and the limit %q", used, other.setting(SettingAttachments))
	}

	// Each of these backups has the right hash as a whole.
	body := backup[:len(backup)-sha256.Size]
	last := bytes.Index(body, data[70*ChunkSize-8:70*ChunkSize]) + 8
	for says, changed := range map[string][]byte{
		"another SHA-256": slices.Concat(body[:last-1], []byte{^body[last-1]}, body[last:]),
		"lacks a part":    slices.Concat(body[:last], body[last+4:]),
		"out of place":    slices.Concat(body[:last+4], body[last:]),
	} {
		sum := sha256.Sum256(changed)
		if _, err := CheckBackup(bytes.NewReader(append(changed, sum[:]...))); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), says) {
			t.Errorf("want %q, got %v", says, err)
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
		t.Errorf("got %v", err)
	}
}

// readableComments returns the titles of the to-dos by the texts or file hashes of their comments, in lists and in their trash.
func (n *node) readableComments() map[string]string {
	v := n.view()
	defer v.Close()
	all := map[string]string{}
	for _, key := range n.keysOf(string(tabComment)) {
		num, id, c := lastNum(key[:1+8]), lastNum(key[:1+2*8]), decodeComment(key, v.rows.Get(key))
		e, live := v.rows.entry(num, id)
		if t, _ := v.rows.trashed(num, id); !live && t.Kind == todo.Deleted {
			e = t.Entry
		}
		if c.File != nil {
			c.Text = string(c.File.SHA256[:])
		}
		if e.ID != 0 && v.rows.exists(num, id) {
			all[c.Text] = e.Title
		}
	}
	return all
}

// randomCommentCommand returns a command of bob, who may write all three lists, and how many comments it adds.
func (n *node) randomCommentCommand(random *rand.Rand) (ops []todo.Op, adds int) {
	lists := []string{"ann/l", "ann/m", "own"}
	list, to, unique := lists[random.IntN(3)], lists[random.IntN(3)], fmt.Sprint("text ", len(n.log))
	id := uint64(1)
	n.viewAs("bob", func(v *View) {
		l, _ := v.List(list)
		id = max(1, l.LastID-min(l.LastID, random.Uint64N(4)))
	})
	move := todo.Op{Kind: todo.Move, List: list, ID: id, To: to}
	switch roll := random.IntN(40); {
	case roll < 5:
		add := addWithComments(list, todo.Comment{Text: unique})
		add.Fields.Title, add.Fields.More = unique, (&todo.More{Parent: id * uint64(roll/4)}).Normalized()
		return []todo.Op{add}, 1
	case roll < 9:
		return []todo.Op{commentOp(list, id, unique)}, 1
	case roll < 13:
		data := append(make([]byte, random.IntN(4)/3*ChunkSize), unique...)
		return []todo.Op{attachOp(list, id, data, n.upload(data))}, 1
	case roll < 15:
		return []todo.Op{deleteCommentOp(list, id, 1+random.Uint64N(3))}, -1
	case roll < 20:
		return []todo.Op{move}, 0
	case roll < 23:
		return []todo.Op{move, {Kind: []todo.Kind{todo.Move, todo.Delete}[roll/22], List: to, IDOf: 1, To: lists[random.IntN(3)]}}, 0
	case roll < 33:
		return []todo.Op{{Kind: todo.Undo, Rev: n.r.meta.Rev - random.Uint64N(5)/2}}, 0
	case roll == 33:
		return []todo.Op{{Kind: todo.PurgeList, List: "own"}}, 0
	}
	move.Kind = []todo.Kind{todo.Delete, todo.Delete, todo.Untrash, todo.Purge, todo.Copy}[random.IntN(5)]
	return []todo.Op{move}, 0
}

// Only a deletion or a purge loses a comment, and none changes its to-do. A node that crashes often agrees.
func TestCommentsAgainstAModel(t *testing.T) {
	for _, seed := range testseed.Cases(t, 4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			n, twin, random := newFamily(t), newNode(t), rand.New(rand.NewPCG(seed, 39))
			n.do(as("ann", shareOp("m", "bob", todo.Write)))
			model := map[string]string{}
			for step := range 400 {
				ops, adds := n.randomCommentCommand(random)
				if n.do(as("bob", ops...), sweepCommand(random.Uint64N(3)))[0].Code != todo.OK {
					adds = 0
				}
				now, kept := n.readableComments(), 0
				for text, title := range model {
					if now[text] == title {
						kept++
					}
				}
				if purges := ops[0].Kind == todo.Purge || ops[0].Kind == todo.PurgeList; len(now) != kept+max(adds, 0) || !purges && kept != len(model)+min(adds, 0) {
					t.Fatalf("step %d, %+v: of %d comments %d stayed, and there are %d", step, ops, len(model), kept, len(now))
				}
				model = now
				if step%50 == 49 {
					n.checkComments()
				}
			}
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
