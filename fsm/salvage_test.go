package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/todo"
)

// Salvage recovers a damaged replica file if the damage costs only attachments, and names those that are lost.
// Here a replica has attachments in a list and in the trash, and each of its blocks is overwritten in turn. Salvage
// must refuse the replica, or lose only the named files and leave correct counts of comments, chunks and quotas.
func TestSalvageLosesOnlyNamedFiles(t *testing.T) {
	const block = 4096
	n := newFamily(t)
	n.do(as("bob", addOp("l", "first"), addOp("l", "in the trash"), addOp("l", "last")))
	files := map[uint64][]byte{} // by the ID of their to-do
	for id := range uint64(3) {
		files[id+1] = randomBytes(4*ChunkSize + int(id))
		n.attach("bob", "l", id+1, files[id+1])
	}
	n.do(as("bob", deleteOp("l", 2)))
	n.checkComments()
	n.flush()
	whole, err := os.ReadFile(n.r.Path())
	if err != nil {
		t.Fatal(err)
	}

	timesLost := map[string]int{} // by the description of a file
	refused, headers := 0, 0
	const garbage = 0xBD
	usedSize := len(bytes.TrimRight(whole, "\x00"))
	for at := 0; at < usedSize; at += block {
		damaged := slices.Concat(whole[:at], bytes.Repeat([]byte{garbage}, block), whole[at+block:])
		_, lost, err := Salvage(bytes.NewReader(damaged), int64(len(damaged)), "")
		if errors.Is(err, ErrCorrupt) { // the block held more than attached files
			refused++
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		if len(lost) == 0 { // nothing needed the block
			continue
		}

		// A full recovery is slow. Try it for the first loss of each file, and for the header of each page with chunks.
		const flagsAt, leafFlag = 8, 2 // a bbolt page has two bytes of flags after its ID
		isLeafHeader := whole[at+flagsAt] == leafFlag && whole[at+flagsAt+1] == 0
		hasChunkKey := bytes.Contains(whole[at:at+block], []byte(string(tabChunk)+"file ")) // the test's file IDs
		beginsPage := isLeafHeader && hasChunkKey
		if beginsPage {
			headers++
		}
		timesLost[lost[0]]++
		if timesLost[lost[0]] == 1 || beginsPage {
			wantRecovered(t, n, damaged, lost, files)
		}
	}

	// The damage has reached each file, other rows, and page headers.
	for id := range files {
		if timesLost[lostPhoto(id)] < 3*ChunkSize/block {
			t.Errorf("most blocks of the file of to-do %d should cost only that file: %v", id, timesLost)
		}
	}
	if refused == 0 || headers == 0 {
		t.Errorf("%d blocks with other rows were refused, and %d page headers skipped, want some of each", refused, headers)
	}
}

// wantRecovered salvages a damaged copy of a node's replica, and starts a new cluster from it. Only the attachments
// named in lost may be missing. files has the contents of all attachments, by the ID of their to-do.
func wantRecovered(t *testing.T, original *node, damaged []byte, lost []string, files map[uint64][]byte) {
	t.Helper()
	dir := t.TempDir()
	st, _, err := Salvage(bytes.NewReader(damaged), int64(len(damaged)), dir)
	if err != nil {
		t.Fatal(err)
	}
	n := openNode(t, dir, slices.Clone(original.log))
	n.elapsed = original.elapsed
	if dropped, err := n.r.DropLostFiles(); err != nil || !slices.Equal(dropped, lost) {
		t.Fatalf("named %v, dropped %v: %v", lost, dropped, err)
	}
	// The new cluster takes the next log index, so the test's log needs an entry there.
	n.log = append(n.log, &raft.Log{Index: st.Index + 1, Term: st.Term, Type: raft.LogNoop})
	cluster := NewCluster{Node: "n1", Index: st.Index + 1, Term: st.Term, Epoch: st.Epoch + 1}
	if err := n.r.ForceNewCluster(cluster); err != nil {
		t.Fatal(err)
	}

	// The other attachments and all lists and to-dos are left, and the node takes writes.
	want := 0
	for id, data := range files {
		if !slices.Contains(lost, lostPhoto(id)) {
			want += len(data)
		}
	}
	if used := n.checkComments(); used != int64(want) {
		t.Errorf("after losing %v, files take %d bytes, want %d", lost, used, want)
	}
	for _, table := range []byte{tabList, tabEntry, tabTrash} {
		if !slices.Equal(n.keysOf(string(table)), original.keysOf(string(table))) {
			t.Errorf("rows of table %c are lost", table)
		}
	}
	n.want(todo.OK, as("bob", addOp("l", "afterwards")))
	n.flushAndCheck()
}

// lostPhoto returns the words with which Salvage names the attachment of a to-do.
func lostPhoto(id uint64) string {
	return fmt.Sprintf(`the file "tap.jpg" of to-do %d in the list l`, id)
}
