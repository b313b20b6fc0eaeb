package main

import (
	"testing"
	"time"

	"todod/fsm"
)

func TestRestoreQuestionGivesDateAndSize(t *testing.T) {
	b := fsm.BackupInfo{Made: time.Date(2027, 1, 31, 4, 10, 0, 0, time.Local).UnixMilli(), Size: 3 << 20}
	b.Entries, b.Lists = 12, 1
	const want = "a.backup was made on 31 Jan 2027 04:10, and has 12 to-dos in 1 list (3MiB). It will replace all lists of the cluster of node n1."
	if got := restoreQuestion("a.backup", &b, "n1"); got != want {
		t.Error(got)
	}
}
