package e2e_test

import (
	"strings"
	"testing"
)

// The golden backup of release 0.3.0 has trash from November 2023, and no settings.
func TestE2ERestoreWarnsOfOldTrash(t *testing.T) {
	const backup = "../../../fsm/testdata/golden/v3/lists.backup"
	for days, warns := range map[string]bool{"30": true, "3650": false} {
		n := newGroup(t, 1).nodes[0]
		wantCommand(t, 0, "settings", "trash_days", days, "--server", n.HTTP)
		_, stderr, code := command(t, "restore", backup, "--yes", "--server", n.HTTP)
		if code != 0 || strings.Contains(stderr, "todod settings trash_days") != warns || !strings.Contains(stderr, "of an earlier release") {
			t.Errorf("with trash_days %s: exit code %d, %s", days, code, stderr)
		}
	}
}
