package repair

import (
	"os"
	"strings"
	"testing"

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
