package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"todod/cmd/localnode"
)

// advice types a line, and returns the arguments of the advised command with this name.
func (h *household) advice(line, name string) string {
	h.t.Helper()
	screen, _ := h.typed(line, func() string { return "y" })
	found := regexp.MustCompile(`todo (` + name + `[^'\r\n]*)`).FindStringSubmatch(screen)
	if found == nil {
		h.t.Fatalf("todo %s does not advise 'todo %s': %s", line, name, screen)
	}
	return found[1]
}

func TestAdviceReachesTheServerThatWasNamed(t *testing.T) {
	h := newHousehold(t, "add house Rent", "add house Tax", "add house Water")
	before := h.todos()
	other, err := localnode.New(filepath.Join(programs, "todod"), t.TempDir(), "b")
	must(t, err)
	must(t, other.Start())
	t.Cleanup(other.Kill)
	must(t, other.Ready(t.Context()))
	there := " --server " + other.HTTP
	h.script("add house Roof"+there, "add house Tiles --parent 1"+there)

	h.script(h.advice("rm house 1"+there, "undo"))
	h.want("ls house"+there, nil, 0, "Roof", "Tiles")

	h.script(h.advice("add house call Bob yesterday"+there, "edit"))
	h.want("show house 3 -o json"+there, nil, 0, "2131-03-06")

	file := filepath.Join(t.TempDir(), "roof.txt")
	must(t, os.WriteFile(file, []byte("title: Chimney\npriority: wrong\n"), 0o600))
	resend := h.advice("edit house 1 --file "+file+there, "edit")
	must(t, os.WriteFile(file, []byte("title: Chimney\n"), 0o600))
	h.script(resend)
	h.want("ls house"+there, nil, 0, "Chimney")

	h.want("reminders remove 0123456789ab"+there, nil, 3, "For this node, add"+there+" to 'todo reminders'.")
	if said, _ := h.try("1 purge" + there); !strings.HasSuffix(said, "todo rm 1 --purge"+there+"\n") {
		t.Errorf("the hint at a habit lacks%s: %s", there, said)
	}
	if after := h.todos(); !slices.Equal(after, before) {
		t.Errorf("the default server has %q, want %q", after, before)
	}
}

func TestRefusalOfRmShowsHowToRemoveAKey(t *testing.T) {
	h := newHousehold(t, "put app a first", "put app 1 one", "put app db/host pi")
	const advice = "'todo rm LIST key:KEY'"
	if said, code := h.try("rm app db/host"); code != 2 || !strings.Contains(said, advice) {
		t.Errorf("rm of a bare key exits with %d and says %q, want 2 and %s", code, said, advice)
	}
	h.want("rm app db/port", nil, 3, advice)

	h.script("rm app key:db/host", "rm app 1") // a number is an id
	h.want("get app db/host", nil, 3)
	h.want("get app a", nil, 3)
	h.want("get app 1", nil, 0, "one")
}
