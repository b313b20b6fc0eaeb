package main

import (
	"slices"
	"testing"
)

// Removal is exact, so that it can drop a stray spelling. If it finds nothing, todo names the other spelling.
func TestUntagNamesATagInAnotherCase(t *testing.T) {
	h := newHousehold(t, "add home Milk --tag Shop,urgent --done", "add home Tea --tag Shop,shop", "add home Jam --tag Café")
	const stays = "the tag #Shop stays"
	for _, c := range []struct{ line, remark string }{
		{"untag home 1 shop", stays},
		{"edit home 1 --remove-tag shop,urgent --priority 1", stays},
		{"edit home --filter #shop --remove-tag SHOP", stays},
		{"untag home 3 CAFE\u0301", "the tag #Café stays"},

		{"untag home 3 cafe", ""},
		{"untag home 3 shop", ""},
		{"edit home 1 --remove-tag shop --add-tag Shop", ""},
		{"untag home 2 shop", ""},
	} {
		h.wantRemark(c.line, 0, c.remark)
	}

	// At a terminal, a title names the to-do, and a filter leads to a question.
	h.want("untag home tea shop", nil, 0, stays)
	h.want("edit home --filter #shop --remove-tag shop", []string{"y"}, 0, stays)

	want := []string{"home: Jam Café", "home: Milk Shop p1 done", "home: Tea Shop"}
	if got := h.todos(); !slices.Equal(got, want) {
		t.Errorf("the to-dos are %q, want %q", got, want)
	}
}
