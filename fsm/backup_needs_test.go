package fsm

import (
	"io"
	"testing"

	"todod/fsm/todo"
)

// An older program would drop or refuse what a later version has added to a backup.
func TestBackupNeedsCoversItsContent(t *testing.T) {
	needs := backupNeeds(releaseVersion, backupContent{ttl: true, bytes: true})
	for _, table := range tableSpecs {
		if table.record != 0 && table.since > needs {
			t.Errorf("backups hold the table %c of version %d, and claim to need %d", table.letter, table.since, needs)
		}
	}
	for _, field := range todo.FieldTable {
		if uint64(field.Since) > needs {
			t.Errorf("backups hold the field %s of version %d, and claim to need %d", field.Name, field.Since, needs)
		}
	}
}

func TestBackupNeedsVersion10OnlyForAListOfValues(t *testing.T) {
	n := nodeAt(t, 10)
	wantNeeds := func(when string, want uint64) {
		t.Helper()
		about, err := n.r.Backup(io.Discard, BackupInfo{})
		if err != nil || about.Needs != want {
			t.Fatalf("%s, a backup needs version %d (%v), want %d", when, about.Needs, err, want)
		}
	}
	do := func(op todo.Op) {
		t.Helper()
		n.want(todo.OK, todoCommand(op))
	}

	do(addOp("home", "milk"))
	do(valueOp("home", "wifi", "secret", 0))
	wantNeeds("with a value among to-dos", 5)

	do(valueOp("app", "k", "up", 0))
	wantNeeds("with a list of values", 10)
	do(deleteListOp("app"))
	wantNeeds("with a list of values in the trash", 10)

	do(untrashListOp("app", ""))
	do(addOp("app", "restart it"))
	wantNeeds("after the list got a to-do", 5)
}
