package e2e_test

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"todod/fsm"
)

// The golden backup of release 0.3.0 has trash from November 2023, and no settings.
func TestE2ERestoreWarnsOfOldTrash(t *testing.T) {
	const backup = "../../../fsm/testdata/golden/v3/lists.backup"
	content, err := os.ReadFile(backup)
	must(t, err)
	about, err := fsm.CheckBackup(bytes.NewReader(content))
	must(t, err)
	deleted := time.UnixMilli(about.OldestTrash).UTC()
	if deleted.Format("2006-01") != "2023-11" {
		t.Fatalf("the oldest trash is from %v", deleted)
	}

	for _, days := range []int{30, 3650} {
		n := newGroup(t, 1).nodes[0]
		wantCommand(t, 0, "settings", "trash_days", strconv.Itoa(days), "--server", n.HTTP)
		_, stderr, code := command(t, "restore", backup, "--yes", "--server", n.HTTP)

		expired := time.Now().After(deleted.AddDate(0, 0, days))
		warns := strings.Contains(stderr, "todod settings trash_days")
		if code != 0 || warns != expired || !strings.Contains(stderr, "of an earlier release") {
			t.Errorf("with trash_days %d: exit code %d, %s", days, code, stderr)
		}
	}
}
