package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
)

func TestRestoreQuestionGivesDateAndSize(t *testing.T) {
	b := fsm.BackupInfo{Made: time.Date(2027, 1, 31, 4, 10, 0, 0, time.Local).UnixMilli(), Size: 3 << 20}
	b.Entries, b.Lists = 12, 1
	const want = "a.backup was made on 31 Jan 2027 04:10, and has 12 to-dos in 1 list (3MiB). It will replace all lists of the cluster of node n1."
	if got := restoreQuestion("a.backup", &b, "n1"); got != want {
		t.Errorf("the question is %q, want %q", got, want)
	}
}

func TestStatusNamesAnEmptyBackup(t *testing.T) {
	m := api.Member{ID: "n1", BackupsScheduled: true, LastBackup: time.Date(2027, 1, 31, 4, 10, 0, 0, time.Local)}
	const want = "backup  n1, last good one 31 Jan 2027 04:10 with 0 to-dos"
	if got := upkeepLines(api.Cluster{Members: []api.Member{m}}); len(got) != 1 || got[0] != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBackupWithoutALeaderNamesTheFlag(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprint(w, `{"code":"no_leader","status":503,"detail":"the cluster has no leader: try again, or read at consistency=stale"}`)
	}))
	defer node.Close()
	var out strings.Builder
	code := run(t.Context(), []string{"backup", "-", "--server", node.URL, "--timeout", "1s"}, nil, &out, &out, func(string) string { return "" })
	if code != 5 || !strings.Contains(out.String(), "--consistency stale") {
		t.Errorf("exit code %d: %s", code, &out)
	}
}

func TestRestoreWithoutAnAnswerSaysWhatToDo(t *testing.T) {
	const backup = "../../fsm/testdata/golden/v9/lists.backup"
	const advice = "look at the lists, and restore again if they are not those of the backup"
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/restore" {
			_, _ = io.Copy(io.Discard, r.Body)
			panic(http.ErrAbortHandler) // closes the connection
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Todod-Index", "1")
		fmt.Fprint(w, "{}")
	}))
	defer node.Close()

	var out strings.Builder
	code := run(t.Context(), []string{"restore", backup, "--yes", "--server", node.URL}, nil, &out, &out, func(string) string { return "" })

	if code != 5 || !strings.Contains(out.String(), advice) {
		t.Errorf("restore ended with code %d and %q, want code 5 and %q", code, &out, advice)
	}
}
