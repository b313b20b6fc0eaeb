package main

import "testing"

func TestAddCreatesTheFirstListWithoutAsking(t *testing.T) {
	ann := newHousehold(t)

	// A first word may still be a list or a part of the title.
	ann.want("add call mum", []string{endOfInput}, 1, "Which one?")

	// Only the first list needs no confirmation.
	ann.want("add home milk", nil, 0, "added home 1")
	ann.want("add -l hoem tea", []string{""}, 1, "Create it?")

	// A shared list counts, but another person's private list does not.
	eve := ann.invite("ann", "eve")
	ann.script("share home eve")
	eve.want("add -l work report", []string{""}, 1, "Create it?")
	ann.script("share home eve --end")
	eve.want("add -l work report", nil, 0, "added work 1")
}
