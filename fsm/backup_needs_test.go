package fsm

import (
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
