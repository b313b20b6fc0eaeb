package todo

import "testing"

func TestOnlyDeletesPermanently(t *testing.T) {
	byID := Op{Kind: Delete, List: "a", ID: 1}
	byKey := Op{Kind: Delete, List: "a", Key: "k"}
	for name, c := range map[string]struct {
		ops  []Op
		want bool
	}{
		"a delete with purge":         {[]Op{{Kind: Delete, List: "a", ID: 1, Purge: true}}, true},
		"a delete by ID and a purge":  {[]Op{byID, {Kind: Purge, List: "a", ID: 1}}, true},
		"a delete by key and a purge": {[]Op{byKey, {Kind: Purge, List: "a", IDOf: 1}}, true},
		"the purge of a list":         {[]Op{{Kind: PurgeList, List: "a"}}, true},
		"the delete of a comment":     {[]Op{{Kind: DeleteComment, List: "a", ID: 1, Comment: 1}}, true},
		"a delete":                    {[]Op{byID}, false},
		"the delete of a list":        {[]Op{{Kind: DeleteList, List: "a"}}, false},
		"the purge of another to-do":  {[]Op{byID, {Kind: Purge, List: "a", ID: 2}}, false},
		"a purge in another list":     {[]Op{byID, {Kind: Purge, List: "b", ID: 1}}, false},
		"the purge of another key":    {[]Op{byKey, byKey, {Kind: Purge, List: "a", IDOf: 2}}, false},
		"a purge and an add":          {[]Op{{Kind: Purge, List: "a", ID: 1}, {Kind: Add, List: "a"}}, false},
	} {
		if got := (&Command{Ops: c.ops}).OnlyDeletesPermanently(); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
