package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var yes, no = []string{"y"}, []string{"n"}

func TestUndoAsksBeforeItPassesTheLastLine(t *testing.T) {
	h := newHousehold(t, "add home books --done", "add home fence --done")
	journal := filepath.Join(h.env["HOME"], ".local/state/todo/changes.json")
	for _, try := range []struct {
		line        string
		code        int
		shown, said string
	}{
		{"done home 1", 0, "already done home 1: books", "'todo done' changed nothing"},
		{"done home 1 2", 0, "already done home 2: fence", "'todo done' changed nothing"},
		{"mark home 1 done", 0, "already done home 1: books", "'todo edit' changed nothing"},
		{"done home 99", 3, "", "'todo done' changed nothing"},
		{"note home 1 thick ones", 0, "", "'todo comment' made a comment"},
	} {
		h.script("add home pay fine")
		before, err := os.ReadFile(journal)
		must(t, err)
		h.want(try.line, nil, try.code, try.shown)
		h.want("comment home 1", nil, 0) // it only shows
		h.want("undo", no, 1, try.said, `"add pay fine"`)
		if after, _ := os.ReadFile(journal); string(after) != string(before) {
			t.Errorf("todo %s changes the journal to %s", try.line, after)
		}
		h.want("undo", yes, 0, "undid: add pay fine")
		h.want("redo", nil, 0, "did again")
		h.want("undo", nil, 0, "undid: add pay fine")
	}

	// A later change is undone at once, and the question waits for its turn.
	h.script("add work first", "add shop tea", "add shop jam", "comment work 1 hello", "add work second")
	h.want("undo", nil, 0, "undid: add second")
	h.want("undo", no, 1, "made a comment")

	// Another list, a script and a pipe get no question.
	h.want("undo home", nil, 0, "undid: add fence")
	if out := h.script("done home 1"); out != "done: books\n" {
		t.Errorf("a script's tick prints %q", out)
	}
	h.want("undo | cat", nil, 0, "undid: add jam")
	if out := h.script("done home 1", "undo"); !strings.HasPrefix(out, "undid: add tea\n") {
		t.Errorf("a script's undo prints %q", out)
	}
}

func TestTickOfSeveralSaysWhichWereDone(t *testing.T) {
	h := newHousehold(t, "add home books --done", "add home milk")
	h.want("done home 1 2", nil, 0, "already done home 1", "\ndone home 2")
	h.want("done home 1 2", nil, 0, "already done home 1", "already done home 2")
}

func TestUndoOffersToDropAKeptLine(t *testing.T) {
	h := newHousehold(t)
	l := h.throughLink()
	h.script("add home first")
	h.keep(l, "add cal plumber", "add buy stamps", "add by milk")

	l.node.Store("")
	h.want("undo", yes, 0, "discarded: by milk")
	l.node.Store(h.node.HTTP)
	h.want("undo", []string{"n", "n"}, 1, `"buy stamps" was only kept`, `"add first"`)
	h.want("undo", yes, 0, "discarded: buy stamps", "!sent")
	h.wantTodos("home: first")

	h.keep(l, "add tea")
	h.want("ls", nil, 0, "added home 3: tea")
	h.want("undo", no, 1, "only kept")
	h.wantTodos("home: cal plumber", "home: first", "home: tea")
}

func TestUndoStillAsksAfterOneOfTwoKeptLinesWasDropped(t *testing.T) {
	h := newHousehold(t)
	l := h.throughLink()
	h.script("add home first")
	h.keep(l, "add tea", "add cofee")

	h.want("undo", yes, 0, "discarded: cofee")
	h.want("ls", nil, 0, "added home 2: tea")
	h.want("undo", no, 1, "only kept", `"add first"`)
	h.wantTodos("home: first", "home: tea")
}
