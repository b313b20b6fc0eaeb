package main

import (
	"strings"
	"testing"

	"todod/deploy/need"
)

func TestSubtaskNeedsItsParentsList_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	h := newHousehold(t, "add work report")
	const advice = "--parent needs the parent's list"
	for _, line := range []string{"add figures", "add check the figures", "add -l wrok figures", "TODO_LIST=wrok add figures"} {
		h.want(line+" --parent 1", nil, 2, advice, "!below itself")
	}

	out, code := h.try("add check the figures --parent 1")
	if code != 4 || !strings.Contains(out, advice) {
		t.Errorf("a script got the exit code %d and %q, want 4 and %q", code, out, advice)
	}
	h.wantTodos("work: report")

	// A list that exists is still offered, and 0 names no parent.
	h.want("add move --parent 0", enter, 0, "added home 1")
	h.want("add boxes --parent 1", enter, 0, "added home 2: boxes below 1")
	h.want("add book a van --parent 1", enter, 0, "added home 3: book a van below 1", "!create")
	h.want("add work figures --parent 1", nil, 0, "added work 2: figures below 1")
}
