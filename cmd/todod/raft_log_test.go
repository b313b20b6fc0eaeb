package main

import (
	"strings"
	"testing"

	"todod/httpapi/api"
)

func TestEventLines(t *testing.T) {
	for want, e := range map[string]api.Event{
		"node_down n2 (term 3)":                                            {Type: "node_down", Node: "n2"},
		"vote_granted n3 for n2 (term 3)":                                  {Type: "vote_granted", Node: "n3", Peer: "n2"},
		"entries_dropped n1, entry 16 of term 2 (term 3)":                  {Type: "entries_dropped", Node: "n1", FirstIndex: 16, LastIndex: 16, EntryTerm: 2},
		"entries_dropped n1, entries 16 to 18 of term 2 (term 3)":          {Type: "entries_dropped", Node: "n1", FirstIndex: 16, LastIndex: 18, EntryTerm: 2},
		"snapshot_sent n2 to n3, up to entry 42 of term 2 (term 3)":        {Type: "snapshot_sent", Node: "n2", Peer: "n3", LastIndex: 42, EntryTerm: 2},
		"snapshot_installed n3 from n2, up to entry 42 of term 2 (term 3)": {Type: "snapshot_installed", Node: "n3", Peer: "n2", LastIndex: 42, EntryTerm: 2},
	} {
		e.Term = 3
		if _, got, _ := strings.Cut(eventLine(e), " "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
