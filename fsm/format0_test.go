package fsm

import (
	"bytes"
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

	"todod/fsm/todo"
)

// Release b9f83b5 wrote testdata/golden/v0. The folders 1 and 2 are its golden files for its two cluster versions, with
// a replica at the middle of the log. The replica in random is at the end.
func eachFormat0(t *testing.T, check func(t *testing.T, dir string)) {
	dirs, _ := filepath.Glob("testdata/golden/v0/*")
	if len(dirs) < 3 {
		t.Fatalf("golden files: %v", dirs)
	}
	for _, dir := range dirs {
		t.Run(filepath.Base(dir), func(t *testing.T) { check(t, dir) })
	}
}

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

// migrated migrates a folder with a golden log, and checks that it has the rev that the release had.
func migrated(t *testing.T, golden string, withReplica bool) *node {
	t.Helper()
	old, fresh, wantRev := copyDir(t, golden), t.TempDir(), ""
	var logs []*raft.Log
	for line := range strings.Lines(string(format0File(t, golden, "log.txt"))) {
		words, log := strings.Fields(line), &raft.Log{Index: uint64(len(logs) + 1), Term: 1}
		if words[0] == "state" {
			wantRev = words[1]
			continue
		} else if words[0] == "conf" {
			log.Type = raft.LogConfiguration
		}
		log.Data, _ = hex.DecodeString(words[1])
		summed := append(append([]byte(numKey(0, log.Index, log.Term)[1:]), byte(log.Type)), log.Data...)
		log.Extensions = binary.BigEndian.AppendUint32(nil, crc32.Checksum(summed, castagnoli))
		logs = append(logs, log)
	}
	store, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(old, "raft.db"), NoSync: true})
	if err == nil {
		err = errors.Join(store.StoreLogs(logs), store.Set([]byte("Owner"), []byte(`{"folder":"F"}`)), store.Close())
	}
	if withReplica {
		b := format0File(t, golden, FileName)
		err = errors.Join(err, os.WriteFile(filepath.Join(old, FileName), b, 0o600), os.WriteFile(filepath.Join(fresh, FileName), b, 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	f, err := InspectFormat0(old, "F", "G")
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
	in := reader{unread: bytes.SplitN(n.backup(), []byte("\n"), 3)[2]}
	for {
		kind, _, payload := in.byte(), in.byte(), in.bytes()
		if kind == recKey || kind == recEnd {
			return records
		}
		records = append(records, fmt.Sprintf("%c %q", kind, payload))
	}
}

// answers returns what each rev changed, and what each idempotency key holds.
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
		all = append(all, fmt.Sprintf("key %x: %x %v at %d, rev %d, %v", key, k.fingerprint, res.Code == todo.OK, res.At, res.Rev, err))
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
		fromLog, fromReplica := migrated(t, dir, false), migrated(t, dir, true)
		wantSameRecords(t, answers(fromLog), answers(fromReplica))
		wantSameRecords(t, userData(fromLog), userData(fromReplica))
	})
}

// A folder and a backup give the same data and indexes, and today's commands work on them.
func TestFormat0FolderEqualsItsBackup(t *testing.T) {
	const dir = "testdata/golden/v0/random"
	n, restored := migrated(t, dir, true), newNode(t)
	about, err := restored.r.StageBackup(bytes.NewReader(format0File(t, dir, "lists.backup")), true)
	if err != nil {
		t.Fatal(err)
	}
	restored.do(&Command{Type: TypeRestore, Version: 1, Payload: RestoreBackup{Hash: about.Hash, Size: about.Size, Epoch: 3}.Encode()})
	wantSameRecords(t, userData(n), userData(restored))
	counts := func(n *node) (s string) {
		v := n.view()
		defer v.Close()
		for _, table := range "Bdehiknopqtu" {
			s += fmt.Sprintf("%c %d, ", table, len(v.rows.Keys(string(table), prefixEnd(string(table)), 1e6)))
		}
		return s + fmt.Sprint(v.meta.HistoryBytes, v.meta.KeyBytes)
	}
	if got, want := counts(n), counts(restored); got != want || n.r.newest().TrashDays != 90 {
		t.Errorf("rows %s, want %s; %d days of trash", got, want, n.r.newest().TrashDays)
	}
	n.do(versionCommand(MaxVersion))
	if _, rev := n.r.Applied(); n.do(todoCommand(todo.Op{Kind: todo.Undo, Rev: rev}))[0].Code != todo.OK {
		t.Error("the last change before the migration cannot be undone")
	}
	n.elapsed = 3650 * dayMS
	n.do(&Command{Type: TypePurge, Version: 1, Payload: Purge{maxSweep}.Encode()})
	n.sweepInStepsOf(maxSweep)
	n.flushAndCheck()
	if n.r.newest().HistoryBytes != 0 {
		t.Errorf("%d bytes of history are left after ten years", n.r.newest().HistoryBytes)
	}
}

// A backup of format 0 is converted to backup format 1.
func TestFormat0Backups(t *testing.T) {
	eachFormat0(t, func(t *testing.T, dir string) {
		b := format0File(t, dir, "lists.backup")
		about, err := CheckBackup(bytes.NewReader(b))
		if err != nil || about.Size != int64(len(b)) || about.Hash != hex.EncodeToString(b[len(b)-32:]) || about.Needs != 0 || about.Entries == 0 {
			t.Fatalf("CheckBackup gave %+v, %v, want the file's size and hash, some entries and no needed version", about, err)
		}
		if head, err := BackupHead(bytes.NewReader(b)); err != nil || head.Rev != about.Rev {
			t.Errorf("BackupHead gave %+v, %v, want rev %d", head, err, about.Rev)
		}
		for i := len("todod backup 1"); i < len(b) && len(b) < 10_000; i += 3 {
			flipped := bytes.Clone(b)
			flipped[i] ^= 1 << (i % 8)
			for _, damaged := range [][]byte{flipped, b[:i], append(bytes.Clone(b), 0)} {
				if _, err := CheckBackup(bytes.NewReader(damaged)); !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrUnknown) {
					t.Fatalf("damage at byte %d: %v", i, err)
				}
			}
		}
	})
}
