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

// Each block of a replica with files in a list and in the trash is overwritten in turn. Salvage refuses, or it loses only the files
// that it names. The counts of comments, chunks and quotas are right afterwards.
func TestSalvageLosesOnlyNamedFiles(t *testing.T) {
	const block = 4096
	n := newFamily(t)
	n.do(as("bob", addOp("l", "first"), addOp("l", "in the trash"), addOp("l", "last")))
	files := map[uint64][]byte{}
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

	named, refused, headers := map[string]int{}, 0, 0
	for at := 0; at < len(bytes.TrimRight(whole, "\x00")); at += block {
		damaged := slices.Concat(whole[:at], bytes.Repeat([]byte{0xBD}, block), whole[at+block:])
		_, lost, err := Salvage(bytes.NewReader(damaged), int64(len(damaged)), "")
		if errors.Is(err, ErrCorrupt) {
			refused++
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		if len(lost) == 0 {
			continue
		}
		beginsPage := bytes.Contains(whole[at:at+block], []byte(string(tabChunk)+"file ")) && whole[at+8] == 2 && whole[at+9] == 0
		if beginsPage {
			headers++
		}
		if named[lost[0]]++; named[lost[0]] == 1 || beginsPage {
			wantRecovered(t, n, damaged, lost, files)
		}
	}
	for id := range files {
		if named[lostPhoto(id)] < 3*ChunkSize/block {
			t.Errorf("most blocks of the file of to-do %d should cost only that file: %v", id, named)
		}
	}
	if refused == 0 || headers == 0 {
		t.Errorf("%d blocks with other rows were refused, and %d page headers skipped", refused, headers)
	}
}

// wantRecovered recovers the damaged file of a node.
func wantRecovered(t *testing.T, was *node, damaged []byte, lost []string, files map[uint64][]byte) {
	t.Helper()
	dir := t.TempDir()
	st, _, err := Salvage(bytes.NewReader(damaged), int64(len(damaged)), dir)
	if err != nil {
		t.Fatal(err)
	}
	n := openNode(t, dir, slices.Clone(was.log))
	n.elapsed = was.elapsed
	if dropped, err := n.r.DropLostFiles(); err != nil || !slices.Equal(dropped, lost) {
		t.Fatalf("named %v, dropped %v: %v", lost, dropped, err)
	}
	n.log = append(n.log, &raft.Log{Index: st.Index + 1, Term: st.Term, Type: raft.LogNoop})
	if err := n.r.ForceNewCluster(NewCluster{Node: "n1", Index: st.Index + 1, Term: st.Term, Epoch: st.Epoch + 1}); err != nil {
		t.Fatal(err)
	}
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
		if !slices.Equal(n.keysOf(string(table)), was.keysOf(string(table))) {
			t.Errorf("rows of table %c are lost", table)
		}
	}
	n.want(todo.OK, as("bob", addOp("l", "afterwards")))
	n.flushAndCheck()
}

func lostPhoto(id uint64) string {
	return fmt.Sprintf(`the file "tap.jpg" of to-do %d in the list l`, id)
}
