package fsm

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// eachFormat0 runs check for each folder in testdata/golden/v0, which release b9f83b5 wrote. The folders 1 and 2 are
// its golden files for its two cluster versions, with a replica at the middle of the log. The replica in random is at
// the end.
func eachFormat0(t *testing.T, check func(t *testing.T, dir string)) {
	dirs, _ := filepath.Glob("testdata/golden/v0/*")
	if len(dirs) < 3 {
		t.Fatalf("golden files: %v", dirs)
	}
	for _, dir := range dirs {
		t.Run(filepath.Base(dir), func(t *testing.T) { check(t, dir) })
	}
}

// format0File returns the contents of a golden file, which may be stored with gzip.
func format0File(t *testing.T, dir, name string) []byte {
	t.Helper()
	path := filepath.Join(dir, name)
	if _, err := os.Stat(path); err != nil {
		path = filepath.Join(t.TempDir(), name)
		unzip(t, filepath.Join(dir, name+".gz"), path)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// format0Log reads a golden log of format 0. It returns the entries as that release stored them, and its last rev.
func format0Log(t *testing.T, golden string) (logs []*raft.Log, lastRev string) {
	t.Helper()
	for line := range strings.Lines(string(format0File(t, golden, "log.txt"))) {
		words := strings.Fields(line) // "state REV ...", "conf HEX" or "entry HEX"
		if words[0] == "state" {
			lastRev = words[1]
			continue
		}
		log := &raft.Log{Index: uint64(len(logs) + 1), Term: 1}
		if words[0] == "conf" {
			log.Type = raft.LogConfiguration
		}
		log.Data, _ = hex.DecodeString(words[1])

		// Extensions holds a checksum of the index, the term, the type and the data.
		summed := binary.BigEndian.AppendUint64(nil, log.Index)
		summed = binary.BigEndian.AppendUint64(summed, log.Term)
		summed = append(summed, byte(log.Type))
		summed = append(summed, log.Data...)
		log.Extensions = binary.BigEndian.AppendUint32(nil, crc32.Checksum(summed, castagnoli))
		logs = append(logs, log)
	}
	return logs, lastRev
}

// Whether a folder of format 0 has a replica beside its log.
const (
	format0WithReplica = true
	format0LogOnly     = false
)

// migrated builds a data folder of the old format 0 from golden files, migrates it, and returns a node on the result.
// The node must have the rev that the old release had. Without a replica file, the migration applies the whole log.
func migrated(t *testing.T, golden string, withReplica bool) *node {
	t.Helper()
	const folderID, clusterID = "F", "G"
	old := copyDir(t, golden)
	fresh := t.TempDir()
	logs, wantRev := format0Log(t, golden)

	store, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(old, "raft.db"), NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	owner := []byte(`{"folder":"` + folderID + `"}`)
	if err := errors.Join(store.StoreLogs(logs), store.Set([]byte("Owner"), owner), store.Close()); err != nil {
		t.Fatal(err)
	}
	if withReplica {
		replica := format0File(t, golden, machine.FileName)
		for _, dir := range []string{old, fresh} { // Migrate works on a copy in the new folder
			if err := os.WriteFile(filepath.Join(dir, machine.FileName), replica, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}

	f, err := InspectFormat0(old, folderID, clusterID)
	if err == nil {
		err = f.Migrate(fresh, NewCluster{Index: f.LastIndex, Term: 1}, time.UnixMilli(testTime))
	}
	if err != nil {
		t.Fatal(err)
	}

	n := openNode(t, fresh, logs)
	if _, rev := n.r.Applied(); fmt.Sprint(rev) != wantRev {
		t.Errorf("rev %d, want %s", rev, wantRev)
	}
	return n
}

// userData returns the records of a backup up to the idempotency keys, which a migration may shorten differently.
func userData(n *node) (records []string) {
	in := reader{unread: bytes.SplitN(n.backup(), []byte("\n"), 3)[2]} // after the two lines of the header
	for {
		kind, _, payload := in.byte(), in.byte(), in.bytes()
		if kind == recKey || kind == recEnd {
			return records
		}
		records = append(records, fmt.Sprintf("%c %q", kind, payload))
	}
}

// answers returns a line for what each rev changed, and one for the result under each idempotency key. The lines serve
// to compare two migrated nodes.
func answers(n *node) (all []string) {
	v := n.view()
	defer v.Close()
	v.rows.Scan(string(tabChange), prefixEnd(string(tabChange)), func(key string, _ []byte) bool {
		items, _ := v.rows.change(lastNum(key))
		for _, it := range items {
			if it.ListChange != nil {
				it.ListChange.Num = 1 // a restore in the log numbers the lists differently
			}
		}
		all = append(all, fmt.Sprintf("rev %d: %q", lastNum(key), appendItems(nil, items)))
		return true
	})

	v.rows.Scan(string(tabKey), prefixEnd(string(tabKey)), func(key string, payload []byte) bool {
		k := decodeKeyRow(payload)
		res, err := DecodeResult(k.result)
		all = append(all, fmt.Sprintf("key %x: %x %v at %d, rev %d, %v",
			key, k.fingerprint, res.Code == todo.OK, res.At, res.Rev, err))
		return true
	})
	return all
}

func wantSameRecords(t *testing.T, got, want []string) {
	t.Helper()
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("record %d:\n got %s\nwant %s", i, got[i], want[i])
		}
	}
	if len(got) != len(want) || len(got) == 0 {
		t.Fatalf("got %d records, want %d", len(got), len(want))
	}
}

// A write that is only in the log has the effect that it had in the release.
func TestFormat0LogGivesItsReplica(t *testing.T) {
	eachFormat0(t, func(t *testing.T, dir string) {
		fromLog := migrated(t, dir, format0LogOnly)
		fromReplica := migrated(t, dir, format0WithReplica)
		wantSameRecords(t, answers(fromLog), answers(fromReplica))
		wantSameRecords(t, userData(fromLog), userData(fromReplica))
	})
}

// Migrating a folder of the old format 0 and restoring its backup give the same data and indexes. Today's commands
// work on the migrated data.
func TestFormat0FolderEqualsItsBackup(t *testing.T) {
	const dir = "testdata/golden/v0/random"
	const fromClient = true
	n := migrated(t, dir, format0WithReplica)
	restored := newNode(t)
	about, err := restored.r.StageBackup(bytes.NewReader(format0File(t, dir, "lists.backup")), fromClient)
	if err != nil {
		t.Fatal(err)
	}
	restore := RestoreBackup{Hash: about.Hash, Size: about.Size, Epoch: 3}
	restored.do(&machine.Command{Type: TypeRestore, Version: 1, Payload: restore.Encode()})
	wantSameRecords(t, userData(n), userData(restored))

	// Both have as many rows in each table. The migrated node also keeps the old cluster's setting for the trash.
	tables := []byte{tabWatermark, tabDate, tabEntry, tabHistory, tabTraces, tabKey, tabUID, tabKeyOrder, tabPlace,
		tabTrashByAge, tabTrash, tabParent}
	counts := func(n *node) (s string) {
		v := n.view()
		defer v.Close()
		for _, table := range tables {
			s += fmt.Sprintf("%c %d, ", table, len(v.rows.Keys(string(table), prefixEnd(string(table)), 1e6)))
		}
		return s + fmt.Sprint(v.meta.HistoryBytes, v.meta.KeyBytes)
	}
	if got, want := counts(n), counts(restored); got != want || n.r.newest().TrashDays != 90 {
		t.Errorf("rows %s, want %s; %d days of trash, want 90", got, want, n.r.newest().TrashDays)
	}

	// An undo reaches back before the migration.
	n.do(versionCommand(MaxVersion))
	_, rev := n.r.Applied()
	undone := n.codeOf(todo.Op{Kind: todo.Undo, Rev: rev})
	if undone != todo.OK {
		t.Error("the last change before the migration cannot be undone")
	}

	// The migrated history expires.
	n.elapsed = 3650 * dayMS
	n.do(purgeCommand(maxSweep))
	n.sweepInStepsOf(maxSweep)
	n.flushAndCheck()
	if n.r.newest().HistoryBytes != 0 {
		t.Errorf("%d bytes of history are left after ten years", n.r.newest().HistoryBytes)
	}
}

// A backup of the old format 0 is accepted and described correctly. A damaged copy is refused.
func TestFormat0Backups(t *testing.T) {
	eachFormat0(t, func(t *testing.T, dir string) {
		b := format0File(t, dir, "lists.backup")
		about, err := CheckBackup(bytes.NewReader(b))
		wantHash := hex.EncodeToString(b[len(b)-sha256.Size:]) // a backup ends with its hash
		if err != nil || about.Size != int64(len(b)) || about.Hash != wantHash || about.Needs != 0 || about.Entries == 0 {
			t.Fatalf("CheckBackup gave %+v, %v, want the file's size and hash, some entries and no needed version",
				about, err)
		}
		if head, err := BackupHead(bytes.NewReader(b)); err != nil || head.Rev != about.Rev {
			t.Errorf("BackupHead gave %+v, %v, want rev %d", head, err, about.Rev)
		}

		if len(b) >= 10_000 { // too slow for the loop below
			return
		}
		// Damage every third byte after the words that identify a backup.
		for i := len("todod backup 1"); i < len(b); i += 3 {
			flipped := bytes.Clone(b)
			flipped[i] ^= 1 << (i % 8)
			truncated := b[:i]
			extended := append(bytes.Clone(b), 0)
			for _, damaged := range [][]byte{flipped, truncated, extended} {
				_, err := CheckBackup(bytes.NewReader(damaged))
				if !errors.Is(err, machine.ErrDamaged) && !errors.Is(err, machine.ErrUnknown) {
					t.Fatalf("damage at byte %d: got %v, want ErrDamaged or ErrUnknown", i, err)
				}
			}
		}
	})
}
