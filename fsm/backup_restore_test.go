package fsm

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// backupThenWrite returns a backup, and a node whose cluster continued after it.
func backupThenWrite(t testing.TB) (b []byte, n *node) {
	n = populatedNode(t)
	b = n.backup()
	n.do(addCommand("list0", "later"), addCommand("new", "later"), addCommand("new", "later"))
	n.do(todoCommand(deleteListOp("list1")))
	return b, n
}

// After a restore, no ID, rev, ETag, session or idempotency key is reused or wrongly valid.
func TestRestoreBackup(t *testing.T) {
	b, n := backupThenWrite(t) // after the backup, list0 got one entry, and the list "new" two
	was := n.view()
	rev, list0 := was.Rev(), first(was.List("list0"))
	members, conf := was.Members(), n.r.meta.Conf
	was.Close()

	// The restore takes one rev and begins a new epoch. The members and Raft's configuration stay.
	n.stageBackup(b)
	res := n.do(restoreCommand(b, restoredEpoch))[0]
	if res.Code != todo.OK || res.Epoch != restoredEpoch || res.Rev != rev+1 {
		t.Fatalf("restore: got %+v, want OK, epoch 9 and the rev after %d", res, rev)
	}
	n.flushAndCheck()
	v := n.view()
	defer v.Close()
	sameCluster := len(members) > 0 && len(v.Members()) == len(members) && bytes.Equal(n.r.meta.Conf, conf)
	if v.Rev() != rev+1 || v.Epoch() != restoredEpoch || !sameCluster {
		t.Errorf("got rev %d, epoch %d, members %v, want %d, %d, %v",
			v.Rev(), v.Epoch(), v.Members(), rev+1, restoredEpoch, members)
	}
	if changes, _, ok := v.Changes("", rev, 5, 1<<20); ok || len(changes) > 0 {
		t.Errorf("changes over the restore: got %v, want a refusal", changes)
	}
	if _, _, ok := v.Changes("", rev+1, 5, 1<<20); !ok {
		t.Error("no changes after the restore")
	}

	// All lists match the backup, except for the highest IDs of the two lists that grew.
	if again := n.backup(); !bytes.Equal(backupRecords(t, again, "new", "list0"), backupRecords(t, b, "new", "list0")) {
		t.Error("the lists are not those of the backup")
	}
	if got := first(v.List("list0")); got.LastID != list0.LastID || got.Entries != list0.Entries-1 {
		t.Errorf("list0 is %+v, was %+v", got, list0)
	}
	if _, there := v.List("new"); there {
		t.Error("a list that came after the backup is still there")
	}

	// No ID is reused, whether or not the list is in the backup.
	for name, want := range map[string]uint64{"list0": list0.LastID + 1, "new": 3} {
		if res := n.do(addCommand(name, "x"))[0]; res.Items[0].Entry.ID != want || res.Epoch != restoredEpoch {
			t.Errorf("%s gave %+v, want id %d", name, res, want)
		}
	}

	// Sessions are closed, and their numbers not used again.
	if res := n.do(numbered(addCommand("bob", "x"), 1, 1000, 1000))[0]; res.Code != machine.SessionClosed {
		t.Errorf("an old session: got %+v, want SessionClosed", res)
	}
	if res := n.do(sessionCommand("n1", "boot"))[0]; res.Value != 2 {
		t.Errorf("the next session is %+v, want number 2", res)
	}

	// An idempotency key in the backup is still known.
	if res := n.do(keyed(addCommand("list1", "t48"), "key24"))[0]; !res.Replayed && res.Code != KeyReused {
		t.Errorf("a key of the backup: got %+v, want a replay or KeyReused", res)
	}

	// An ETag of the old epoch does not match.
	const oldEpoch = 7
	patch := titleOp("list0", 1, "z")
	patch.If = todo.Condition{Match: []todo.ETag{{Epoch: oldEpoch, Rev: first(v.Entry("list0", 1)).Rev}}}
	if res := n.do(todoCommand(patch))[0]; res.Code != todo.Precondition {
		t.Errorf("an ETag of the epoch before: got %+v, want Precondition", res)
	}
	n.flushAndCheck()
}

// All nodes have the same state after a restore, however they got the backup and whatever was flushed before.
func TestRestoreIsDeterministic(t *testing.T) {
	b, n := backupThenWrite(t)
	cmd := restoreCommand(b, restoredEpoch)
	n.append(cmd)
	n.append(addCommand("bob", "after"))
	n.append(keyed(addCommand("list0", "after"), "a new key"))
	n.append(sweepCommand(3))

	// Each node gets through that log in its own way, and is compared with the first node.
	nodes := map[string]*node{}
	for _, name := range []string{"staged", "flushed", "one batch", "fetched", "restarted", "by snapshot"} {
		m := newNode(t)
		m.log = n.log
		if name != "fetched" { // that node must ask a peer for the backup
			m.stageBackup(b)
		}
		m.fetch = func(_ context.Context, what RestoreBackup) error {
			if name != "fetched" && name != "by snapshot" {
				t.Errorf("%s fetches", name)
			}
			_, err := m.r.StageBackup(bytes.NewReader(b), stagedByPeer)
			return err
		}
		if name == "restarted" {
			m.crash()
		}
		switch name {
		case "by snapshot":
			nodes["flushed"].flush()
			if err := installSnapshot(nodes["flushed"], m); err != nil {
				t.Fatal(err)
			}
		case "one batch":
			for i, res := range m.r.ApplyBatch(m.log) {
				results, _ := res.([]Result)
				if m.log[i].Type == raft.LogCommand && len(results) == 0 {
					t.Fatalf("entry %d: got %v, want results", i, res)
				}
			}
		default:
			for i, log := range m.log {
				m.r.Apply(log)
				if name == "flushed" && i%3 == 0 {
					m.flushAndCheck()
				}
			}
		}
		m.flushAndCheck()
		nodes[name] = m
		wantSameState(t, nodes["staged"], m)
	}
	if got := nodes["staged"].titles("bob"); got != "after" {
		t.Errorf("bob has %q, want after", got)
	}
}

// The process may end at any step of staging and restoring. The log entry is replayed unless the file has it.
// A crash leaves the old or the new replica, and the restore applies once.
func TestCrashInRestoreOfBackup(t *testing.T) {
	for name, setup := range map[string]func(testing.TB) ([]byte, *node){
		"plain": backupThenWrite, "with trash": backupThenWriteTrash,
	} {
		t.Run(name, func(t *testing.T) {
			b, n := setup(t)
			crashInRestoreOfBackup(t, b, n)
		})
	}
}

// crashInRestoreOfBackup restores the backup b on n, and copies n's folder at each step, as a crash would leave it.
// Each copy must restart into the state of want, a node that never crashes.
func crashInRestoreOfBackup(t *testing.T, b []byte, n *node) {
	t.Helper()
	n.flush()
	n.do(addCommand("bob", "not flushed"))

	// want starts with the same log as n.
	want := newNode(t)
	for _, log := range n.log {
		want.r.Apply(log)
	}
	want.log = slices.Clip(n.log)

	// Both nodes stage the backup. want goes ahead, and logs the restore and two adds.
	var crashes crashRecorder
	crashes.watch(n) // the store reports its own steps; crashes.at adds those of the test
	crashes.at("before")
	n.stageBackup(b)
	want.stageBackup(b)
	crashes.at("staged")
	for _, cmd := range []*machine.Command{restoreCommand(b, restoredEpoch), addCommand("bob", "after"), addCommand("list0", "after")} {
		want.do(cmd)
	}

	// n applies the restore.
	const addsAfterRestore = 2
	firstAdd := len(want.log) - addsAfterRestore
	restoreEntry := want.log[firstAdd-1]
	n.log = want.log[:firstAdd] // the restore is committed before it is applied
	crashes.at("committed")
	n.r.Apply(restoreEntry)
	crashes.at("switched")

	// n applies the two adds, takes a snapshot, and truncates its log.
	last := want.log[len(want.log)-1].Index
	n.log = want.log
	n.r.ApplyBatch(want.log[firstAdd:])
	if err := n.snapshot(last); err != nil {
		t.Fatal(err)
	}
	n.truncate(last - 1)
	crashes.at("cut")
	wantSameState(t, want, n)

	// Restart each copy. One that has not staged the backup gets it from another node. The names are the steps that
	// must have been copied.
	for i := range crashes.images {
		crashes.images[i].fetch = b
	}
	crashes.check(t, want, "before", "stage: checked", "stage: synced", "stage: renamed", "staged", "committed",
		"switch: the replica is made", "restore: the old file is closed", "restore: the new file is in place",
		"switched", "cut")
}

// A node without the backup waits. It applies no later entry, and takes no snapshot beyond it.
func TestRestoreWaitsForBackup(t *testing.T) {
	b, n := backupThenWrite(t)
	n.do(addCommand("bob", "before"))
	before := n.r.Hash()
	for _, log := range []*raft.Log{n.append(restoreCommand(b, restoredEpoch)), n.append(addCommand("bob", "after"))} {
		if err, ok := n.r.Apply(log).(error); !ok || !strings.Contains(err.Error(), "backup not found") {
			t.Fatalf("Apply: got %v, want the error of the fetch", err)
		}
	}
	if n.r.Hash() != before || len(n.fatal) > 0 {
		t.Error("the state changed", n.fatal)
	}
	if _, err := n.r.Snapshot(); err == nil {
		t.Error("a halted replica took a snapshot")
	}
	if n.titles("bob") != "before" {
		t.Error("the halted replica does not serve reads")
	}

	// After a restart the node resumes the restore.
	n.fetch = func(context.Context, RestoreBackup) error {
		_, err := n.r.StageBackup(bytes.NewReader(b), stagedByPeer)
		return err
	}
	n.crash()
	if got := n.titles("bob"); got != "after" {
		t.Errorf("bob has %q, want after", got)
	}
	n.flushAndCheck()
}

// Receiving a newer replica ends the wait for a backup, which perhaps no node has any more.
func TestReceivedSnapshotCancelsBackupFetch(t *testing.T) {
	b, leader := backupThenWrite(t)
	n := newNode(t)
	for _, log := range leader.log {
		n.r.Apply(log)
	}
	leader.stageBackup(b)
	leader.do(restoreCommand(b, restoredEpoch))
	leader.do(addCommand("bob", "after"))
	leader.flush()

	// The follower n lacks the backup, so applying the restore blocks in the fetch.
	fetching, applyErr := make(chan struct{}), make(chan error)
	n.fetch = func(ctx context.Context, _ RestoreBackup) error {
		close(fetching)
		<-ctx.Done()
		return ctx.Err()
	}
	go func() {
		restoreEntry := leader.log[len(leader.log)-2]
		err, _ := n.r.Apply(restoreEntry).(error)
		applyErr <- err
	}()
	<-fetching

	// The leader's snapshot arrives, and Apply gives up.
	sink, err := receiveSnapshot(leader, n)
	if err != nil {
		t.Fatal(err)
	}
	if err := <-applyErr; err == nil {
		t.Error("the restore was applied")
	}

	// With the snapshot installed, the follower applies entries again.
	_, rc, err := n.r.Snapshots().Open(sink.ID())
	if err != nil {
		t.Fatal(err)
	}
	if err := n.r.Restore(rc); err != nil {
		t.Fatal(err)
	}
	wantSameState(t, leader, n)
	n.log = leader.log
	n.do(addCommand("bob", "goes on"))
	if got := n.titles("bob"); got != "after goes on" {
		t.Errorf("bob has %q, want \"after goes on\"", got)
	}
	n.flushAndCheck()
}

// A staged backup that was corrupted is fetched again. After a restart a staged backup is prepared again.
func TestCorruptStagedBackupIsFetchedAgain(t *testing.T) {
	b, n := backupThenWrite(t)
	n.stageBackup(b)
	hash := n.r.StagedBackups()[0].Hash
	path := filepath.Join(n.dir, "restore-"+hash+".backup")
	damaged := bytes.Clone(b)
	damaged[len(b)/2] ^= 1
	if err := os.WriteFile(path, damaged, 0o600); err != nil {
		t.Fatal(err)
	}
	n.crash() // the replica built from it is gone
	if all := n.r.StagedBackups(); len(all) != 1 || all[0] != (StagedBackup{Hash: hash, Size: int64(len(b))}) {
		t.Fatalf("got the staged backups %+v, want only the damaged one", all)
	}

	// The restore finds the damage, and fetches the backup from a peer.
	fetched := false
	n.fetch = func(context.Context, RestoreBackup) error {
		fetched = true
		_, err := n.r.StageBackup(bytes.NewReader(b), stagedByPeer)
		return err
	}
	if res := n.do(restoreCommand(b, restoredEpoch))[0]; res.Code != todo.OK || !fetched {
		t.Errorf("restore: got %+v, fetched %v, want OK after a fetch", res, fetched)
	}
	if all := n.r.StagedBackups(); all[0].Applied != n.log[len(n.log)-1].Index {
		t.Errorf("got the staged backups %+v, want one that the last entry applied", all)
	}

	// The restore used up the replica that was built from the backup. PrepareBackup builds one for a second restore.
	if ok, err := n.r.PrepareBackup(hash); !ok || err != nil || n.r.StagedBackups()[0].Applied != 0 {
		t.Errorf("prepare: %v, %v, %+v", ok, err, n.r.StagedBackups())
	}
	if res := n.do(restoreCommand(b, 11))[0]; res.Epoch != 11 {
		t.Errorf("second restore: got %+v, want epoch 11", res)
	}
	n.flushAndCheck()

	// Dropping the backup leaves none of its restore-* or replica-* files.
	n.r.DropStaged(hash)
	if ok, err := n.r.PrepareBackup(hash); ok || err != nil || n.r.HasStaged(hash) {
		t.Errorf("PrepareBackup after DropStaged: got %v, %v, want false, nil", ok, err)
	}
	left, err := filepath.Glob(filepath.Join(n.dir, "re*-*"))
	if err != nil || len(left) > 0 {
		t.Errorf("got the files %v, %v, want none", left, err)
	}
}

// Staging refuses an invalid backup, and leaves no files. A malformed restore command in the log halts the node.
func TestInvalidBackupOrRestoreIsRefused(t *testing.T) {
	b, n := backupThenWrite(t)
	wrongHash := bytes.Clone(b)
	wrongHash[len(wrongHash)-1] ^= 1
	for what, bad := range map[string][]byte{
		"a wrong hash": wrongHash, "half": b[:len(b)/2], "something else": []byte("{}"),
	} {
		if _, err := n.r.StageBackup(bytes.NewReader(bad), stagedByClient); !isBackupError(err) {
			t.Errorf("staging a backup with %s gave %v, want an error about the backup", what, err)
		}
	}
	left, err := filepath.Glob(filepath.Join(n.dir, "re*-*")) // restore-* and replica-*
	if err != nil || len(left) > 0 || len(n.r.StagedBackups()) > 0 {
		t.Errorf("got the files %v, %v, want none", left, err)
	}

	// A restore must be alone in its log entry and outside any client session, with an epoch and a hash.
	const session, number, lowestUnanswered = 1, 1, 1
	notAHash := RestoreBackup{Hash: "x", Size: 1, Epoch: restoredEpoch}
	for what, c := range map[string]*machine.Command{
		"batched":        restoreCommand(b, restoredEpoch),
		"of epoch 0":     restoreCommand(b, 0),
		"numbered":       numbered(restoreCommand(b, restoredEpoch), session, number, lowestUnanswered),
		"without a hash": {Type: TypeRestore, Version: 1, Payload: notAHash.Encode()},
		"cut":            {Type: TypeRestore, Version: 1, Payload: restoreCommand(b, restoredEpoch).Payload[:9]},
	} {
		n := newNode(t)
		cmds := []*machine.Command{c}
		if what == "batched" {
			cmds = append(cmds, addCommand("bob", "x"))
		}
		if err, ok := n.r.Apply(n.append(cmds...)).(error); !ok || !errors.Is(err, machine.ErrDamaged) || len(n.fatal) != 1 {
			t.Errorf("%s: got %v and the fatal errors %v, want ErrDamaged and one fatal error", what, err, n.fatal)
		}
	}
}

// An empty backup can be restored, and an empty cluster can restore any backup.
func TestRestoreEmpty(t *testing.T) {
	empty := newNode(t)
	nothing := empty.backup()
	b, n := backupThenWrite(t)
	n.stageBackup(nothing)
	n.do(restoreCommand(nothing, restoredEpoch))
	n.flushAndCheck()
	v := n.view()
	if lists, _ := v.Lists("", "", 5); len(lists) != 0 || v.Empty() { // Empty means that nothing was ever written
		t.Errorf("got the lists %+v and Empty %t, want none and false", lists, v.Empty())
	}
	v.Close()

	empty.stageBackup(b)
	empty.do(restoreCommand(b, restoredEpoch))
	empty.flushAndCheck()
	if !bytes.Equal(backupRecords(t, empty.backup()), backupRecords(t, b)) {
		t.Error("the restored cluster differs from the backup")
	}

	// Damage is also detected in a replica built from a backup.
	empty.damageOpenFile(flipBit(numKey(tabEntry, 1, 1)))
	if err := empty.r.Rescan(t.Context()); !errors.Is(err, ErrCorrupt) {
		t.Errorf("Rescan: got %v, want ErrCorrupt", err)
	}
}
