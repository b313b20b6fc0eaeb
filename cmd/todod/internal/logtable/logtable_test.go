package logtable

import (
	"strings"
	"testing"

	"todod/httpapi/api"
)

func TestPrint(t *testing.T) {
	voters := api.RaftEntry{Index: 15, Term: 2, Kind: "configuration", Voters: []string{"n1", "n2"}}
	put := api.RaftEntry{Index: 16, Term: 2, Kind: "commands", Operations: map[string]int{"put": 1}}
	noop := api.RaftEntry{Index: 16, Term: 3, Kind: "noop"}
	mixed := api.RaftEntry{Index: 17, Term: 3, Kind: "commands", Operations: map[string]int{"other": 1, "add": 3}}
	columns := []Column{
		{Name: "n1", Log: &api.RaftLog{Role: "candidate", Term: 2, FirstIndex: 1, LastIndex: 16, Commit: 15, Entries: []api.RaftEntry{voters, put}}},
		{Name: "n2", Log: &api.RaftLog{Role: "leader", Term: 3, Vote: "n2", FirstIndex: 16, LastIndex: 17, Commit: 17, Entries: []api.RaftEntry{noop, mixed}}},
		{Name: "n3", Note: "no answer"},
	}
	const want = `INDEX   n1         n2      n3         KIND
15      t2         snap    .          voters n1 n2
16      t2?        t3      .          n1: put; n2: no-op
17      -          t3      .          3 add, other
role    candidate  leader
term    2          3
vote    none       n2
commit  15         17
last    16         17
note                       no answer
A cell has the term`
	var out strings.Builder
	if err := Print(&out, columns, Indexes(columns, 0, 3), Kind); err != nil || !strings.HasPrefix(out.String(), want) {
		t.Errorf("got %v and\n%s\nwant\n%s", err, &out, want)
	}
	if got := Indexes(columns, 0, 100); len(got) != 17 || got[0] != 1 {
		t.Errorf("got the indexes %v, want 1 to 17", got)
	}
	if got := Indexes(columns, 18, 100); got != nil {
		t.Errorf("got the indexes %v beyond all logs", got)
	}
}
