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
