package main

import "testing"

func TestUntagIgnoresCaseWithoutAnExactMatch(t *testing.T) {
	h := newHousehold(t, "add home Milk --tag Shop,urgent", "add home Tea --tag Shop,shop", "add home Jam --tag Café")
	const milk, tea = "-home: Milk Shop urgent", "-home: Tea Shop shop"
	h.check([]example{
		{"untag home 1 shop", "", 0, milk + ", +home: Milk urgent", ""},
		{"untag home 3 CAFE\u0301", "", 0, "-home: Jam Café, +home: Jam", ""},
		{"untag home 2 SHOP", "", 0, tea + ", +home: Tea", ""},
		{"edit home --filter #shop --remove-tag SHOP", "y", 0, milk + ", " + tea + ", +home: Milk urgent, +home: Tea", ""},

		// An exact match removes only that spelling, and an accent is no case.
		{"untag home 2 shop", "", 0, tea + ", +home: Tea Shop", ""},
		{"edit home --filter #shop --remove-tag shop --add-tag Shop", "y", 0, tea + ", +home: Tea Shop", ""},
		{"edit home --filter #shop --remove-tag shop --add-tag Shop --yes", "", 0, tea + ", +home: Tea Shop", ""},
		{"untag home 3 cafe", "", 0, "", ""},
	})
}
