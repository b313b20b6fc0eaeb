package main

import "testing"

func TestAttributesAreNoTitle(t *testing.T) {
	h := newHousehold(t, firstTodos...)
	h.check([]example{
		{"2 modify due:", "", 2, "", "--no-date"},
		{"2 modify due:someday", "", 2, "", "--date"},
		{"2 modify wait:2131-06-01", "", 2, "", "--start"},
		{"2 modify project:work", "", 2, "", "todo mv"},
		{"2 modify 'project:Home Office'", "", 2, "", "todo mv"},
		{"2 modify priority:", "", 2, "", "--clear priority"},
		{"2 modify due:friday depends:1", "", 2, "", "--parent"},
		{"2 modify pay soon project:work", "", 2, "", "todo mv"},
		{"2 modify 'description:pay it'", "", 2, "", "--title"},
		{"2 modify status:completed", "", 2, "", "--done"},

		{"2 modify pri:H", "", 0, rentIsNow + "pay rent p1", ""},
		{"edit 2 --title project:work", "", 0, rentIsNow + "project:work", ""},
		{"edit 2 'Project: new kitchen'", "", 0, rentIsNow + "Project: new kitchen", ""},
		{"edit 2 'explain project:work'", "", 0, rentIsNow + "explain project:work", ""},
		{"edit 2 re:rent", "y", 0, rentIsNow + "re:rent", "Rename"},
	})
}
