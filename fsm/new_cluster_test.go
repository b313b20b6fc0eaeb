package fsm

import (
	"fmt"
	"os"
	"reflect"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// A replica that starts a new cluster keeps its data, but not its sessions and members.
func TestForceNewCluster(t *testing.T) {
	n := newNode(t)
	applyWorkload(n, 0, 60)
	n.do(sessionCommand("n2", "other boot"))
	for _, id := range []string{"n1", "n2"} {
		n.do(memberCommand(Member{ID: id, Folder: "F" + id, HTTP: id + ":80", Status: Known}))
	}
	late := numbered(addCommand("bob", "late"), 1, 900, 899)
	again := keyed(addCommand("bob", "once"), "a key of a client")
	first := n.do(again)[0]
	n.flush() // some sessions and results are rows of the file, others are not
	n.do(numbered(addCommand("bob", "two"), 1, 898, 890))

	v := n.view()
	rev, epoch := v.Rev(), v.Epoch()
	v.Close()
	index, _ := n.r.Applied()
	titles := n.titles("bob")
	conf := raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: "host:1"}}}

	// A new cluster needs a higher index, another epoch and a term.
	for _, bad := range []NewCluster{
		{Index: index, Term: 9, Epoch: epoch + 1},
		{Index: index + 1, Term: 9, Epoch: epoch},
		{Index: index + 1, Epoch: epoch + 1},
	} {
		saved := n.r.meta
		err := n.r.forceNewCluster(&bad)
		n.r.meta = saved
		if err == nil {
			t.Errorf("%+v was accepted", bad)
		}
	}

	// The file of the new cluster has the old rev, and n1 as its only member.
	valid := NewCluster{Node: "n1", Index: index + 1, Term: 9, Conf: conf, Epoch: epoch + 1}
	if err := n.r.ForceNewCluster(valid); err != nil {
		t.Fatal(err)
	}
	n.flushAndCheck()
	if err := n.r.Close(); err != nil {
		t.Fatal(err)
	}
	st, err := Inspect(n.dir)
	if err != nil {
		t.Fatal(err)
	}
	onlyN1 := reflect.DeepEqual(st.Servers, conf.Servers) && len(st.Members) == 1 && st.Members[0].Folder == "Fn1"
	if st.Index != index+1 || st.Term != 9 || st.Rev != rev || st.Epoch != epoch+1 || !onlyN1 {
		t.Errorf("the file has %+v, want %+v at rev %d", st, valid, rev)
	}

	n.log = nil // the new cluster starts with an empty log
	n.open()
	if h := n.r.Hash(); h.Chain != st.Chain || h.Set != st.Set {
		t.Errorf("got the hashes %+v, want those of %+v", h, st)
	}
	if got := n.titles("bob"); got != titles {
		t.Errorf("bob has %q, had %q", got, titles)
	}

	// The two old sessions and the member n2 are forgotten. Idempotency keys and the rev carry over.
	n.log = []*raft.Log{{Index: index + 1}}
	if res := n.do(late)[0]; res.Code != machine.SessionClosed {
		t.Errorf("late command of the old cluster: got code %v, want SessionClosed", res.Code)
	}
	if res := n.do(again)[0]; !res.Replayed || res.Rev != first.Rev {
		t.Errorf("retry with an idempotency key: got %+v, want a replay of %+v", res, first)
	}
	if res := n.do(sessionCommand("n1", "boot"))[0]; res.Value <= 2 {
		t.Errorf("session number %d of the old cluster was reused", res.Value)
	}
	if res := n.do(addCommand("bob", "three"))[0]; res.Rev != rev+1 || res.Epoch != epoch+1 {
		t.Errorf("the next change is %d.%d, the last of the old cluster %d.%d", res.Epoch, res.Rev, epoch, rev)
	}
	if res := n.do(memberCommand(Member{ID: "n2", Folder: "another", Status: Known}))[0]; res.Code != todo.OK {
		t.Errorf("adding a node of the old cluster: got code %v, want OK", res.Code)
	}
	n.flushAndCheck()
}

// Inspect changes nothing, even if there is no replica.
func TestInspect(t *testing.T) {
	n := newNode(t)
	applyWorkload(n, 0, 20) // 20 steps, which make 22 log entries
	if err := n.r.Close(); err != nil {
		t.Fatal(err)
	}
	before := fmt.Sprint(listing(t, n.dir))
	st, err := Inspect(n.dir)
	if err != nil || st.Index != 22 || st.Chain == "" {
		t.Errorf("Inspect gave %+v, %v, want index 22 and a hash chain", st, err)
	}
	if after := fmt.Sprint(listing(t, n.dir)); after != before {
		t.Errorf("before %s, after %s", before, after)
	}

	if st, err := Inspect(t.TempDir()); err != nil || st.Index != 0 {
		t.Errorf("an empty folder: got %+v, %v, want index 0", st, err)
	}
	n.open() // for the node's cleanup
}

// listing returns the names, times and sizes of the files in a folder.
func listing(t *testing.T, dir string) (all []string) {
	t.Helper()
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		info, err := f.Info()
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, fmt.Sprint(info.Name(), info.Size(), info.ModTime().UnixNano()))
	}
	return all
}
