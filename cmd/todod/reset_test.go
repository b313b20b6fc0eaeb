package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"todod/cmd/localnode"
	"todod/server/datadir"
)

func TestFindData(t *testing.T) {
	t.Chdir(t.TempDir())
	want := func(given, want string) {
		t.Helper()
		if got := findData(given, "service"); got != want {
			t.Errorf("--data %q: got %s, want %s", given, got, want)
		}
	}
	create := func(path string) {
		if err := os.MkdirAll(path, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	want("", "./data")
	create("service")
	create("data/photos") // no node
	want("", "service")
	want("./data", "./data")
	create("data/n1/node.json")
	want("", "./data")
}

// The recovered cluster has no old member, so it refuses --replace.
func TestResetAfterARecoveryNamesAPlainToken(t *testing.T) {
	s := datadir.State{ID: "n3", Phase: datadir.Member, Peers: map[string]datadir.Peer{"n1": {}}, Successors: []datadir.Successor{{Node: "n1"}}}
	if got := afterReset(&s); !strings.Contains(got, "'todod token' on n1") || strings.Contains(got, "--replace") {
		t.Errorf("the advice is %q, want a token from n1 without --replace", got)
	}
}

func TestJoinOfAStoppedNodeNamesReset(t *testing.T) {
	stopped, err := localnode.FreeAddr()
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	code := run(t.Context(), []string{"join", stopped, "--server", stopped, "--timeout", "300ms"}, strings.NewReader(""), &out, &out, func(string) string { return "" })
	if code != 5 || !strings.Contains(out.String(), "todod reset") {
		t.Errorf("exit code %d, output %q", code, out.String())
	}
}

func TestResetSaysThatAFolderHoldsLostWrites(t *testing.T) {
	data := t.TempDir()
	err := errors.Join(
		os.Mkdir(filepath.Join(data, "n1"), 0o700),
		os.WriteFile(filepath.Join(data, "n1", datadir.ReplicaFile), []byte("data"), 0o600),
		os.WriteFile(filepath.Join(data, "n1", datadir.FenceFile), []byte(`{"lost_writes":{}}`), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	args := []string{"reset", "--data", data, "--id", "n1", "--yes"}
	code := run(t.Context(), args, strings.NewReader(""), &out, &out, func(string) string { return "" })
	if code != 0 || !strings.Contains(out.String(), "do not delete it") {
		t.Errorf("exit code %d, output %q", code, out.String())
	}
}
