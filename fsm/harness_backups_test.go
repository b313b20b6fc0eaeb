package fsm

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// backup returns a backup of the node. It checks the size and the hash that the replica reports.
func (n *node) backup() []byte {
	n.tb.Helper()
	var b bytes.Buffer
	about, err := n.r.Backup(&b, BackupInfo{ClusterID: "g1", Node: "n1", Program: "test", Made: testTime})
	if err != nil {
		n.tb.Fatal(err)
	}
	if about.Size != int64(b.Len()) || about.Hash != hex.EncodeToString(b.Bytes()[b.Len()-sha256.Size:]) {
		n.tb.Fatalf("got size %d and hash %s, want size %d and the hash at the end of the file",
			about.Size, about.Hash, b.Len())
	}
	return b.Bytes()
}

// Who sends a backup to StageBackup. Only a client's backup must follow the present rules for texts.
const (
	stagedByClient = true
	stagedByPeer   = false
)

// stageBackup gives the node a backup file, so that it can apply the command that restores it.
func (n *node) stageBackup(b []byte) {
	n.tb.Helper()
	if _, err := n.r.StageBackup(bytes.NewReader(b), stagedByClient); err != nil {
		n.tb.Fatal(err)
	}
}

// restoredEpoch is the epoch that most tests give a cluster when they restore a backup. Its value is arbitrary.
const restoredEpoch = 9

// restoreCommand returns the command that restores a backup with a new epoch.
func restoreCommand(b []byte, epoch uint64) *machine.Command {
	about, err := CheckBackup(bytes.NewReader(b))
	if err != nil {
		panic(err)
	}
	return &machine.Command{Type: TypeRestore, Version: 1, Payload: RestoreBackup{about.Hash, about.Size, epoch}.Encode()}
}

// restoreAs stages a backup, restores it on behalf of a principal, and returns the code.
func (n *node) restoreAs(principal string, file []byte) todo.Code {
	n.tb.Helper()
	n.stageBackup(file)
	c := restoreCommand(file, restoredEpoch)
	c.Principal = principal
	return n.do(c)[0].Code
}

// restoreFrom stages and restores a backup, which must succeed. Each call uses another epoch.
func (n *node) restoreFrom(backup []byte) {
	n.stageBackup(backup)
	n.want(todo.OK, restoreCommand(backup, uint64(len(n.log))+restoredEpoch))
}

// backupRecords returns the joined payloads of a backup's records, for comparing two backups. A restore never lowers
// the highest entry ID of a list, so the caller can leave out that ID for the lists in ignoreIDsOf.
func backupRecords(t *testing.T, b []byte, ignoreIDsOf ...string) (all []byte) {
	t.Helper()
	r := &backupReader{in: bufio.NewReader(bytes.NewReader(b)), sum: sha256.New()}
	if err := r.readHead(); err != nil {
		t.Fatal(err)
	}
	for {
		kind, payload, err := r.nextRecord()
		if err != nil {
			t.Fatal(err)
		}
		if kind == recEnd {
			return all
		}
		if kind == recList { // a name, a flag for deleted lists, the highest entry ID, and further fields
			in := &reader{unread: payload}
			name := in.string()
			deleted := in.bool()
			if slices.Contains(ignoreIDsOf, name) {
				if deleted { // the record only keeps the highest ID
					continue
				}
				in.uvarint() // skip the highest ID
				payload = append([]byte(name), in.unread...)
			}
		}
		all = append(all, payload...)
	}
}

// isBackupError reports whether err is one of the errors that refuse a bad backup file.
func isBackupError(err error) bool {
	return errors.Is(err, machine.ErrDamaged) || errors.Is(err, machine.ErrUnknown) || errors.Is(err, ErrNotBackup)
}
