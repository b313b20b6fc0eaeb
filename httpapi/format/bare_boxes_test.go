package format

import "testing"

const bareBoxes = "[ ] Oil the hinge\n[x] Buy screws\n"

func TestCheckBoxesWithoutADash(t *testing.T) {
	const read = "Oil the hinge / x Buy screws"
	checkExamples(t, []example{
		{bareBoxes, "", read, ""},
		{bareBoxes, "markdown", read, ""},
		{"\ufeff[] Oil the hinge\r\n\r\n[X]\u00a0Buy screws", "", read, ""},
		{"[ ] Oil the hinge\r[x] Buy screws\r", "", read, ""},
		{"  [ ] Oil the hinge\n  [x] Buy screws\n", "", read, ""},
		{"```\n" + bareBoxes + "```\n", "", read, ""},
		{"- [ ] Oil the hinge\n[x] Buy screws\n", "", read, ""},
		{"[ ] Milk, bread\n[x] Tea, jam\n", "", "Milk, bread / x Tea, jam", ""},
		{"[ ] Oil\n[ ] Milk, bread\n[x] Tea, jam\n", "", "Oil / Milk, bread / x Tea, jam", ""},
		{"[ ] Name, logo\n[x] Tea, jam\n", "", "Name, logo / x Tea, jam", ""},
		{"[ ] Fill in age, name\n[x] Tea\n", "", "Fill in age, name / x Tea", ""},
		{"[ ]\tOil the hinge\n[x]\tBuy screws\n", "", read, ""},
		{"# Door\n" + bareBoxes, "", "Oil the hinge #Door / x Buy screws #Door", ""},

		// Every other line is named.
		{bareBoxes + "Call Ann\n", "", read, `line 3: the text "Call Ann" is no to-do`},
		{"Garden\n" + bareBoxes, "", read, `line 1: the text "Garden" is no to-do`},
		{bareBoxes + "[x](https://example.org)\n", "", read, "line 3: .* is no to-do"},
		{bareBoxes + "[x]: https://example.org\n", "", read, "line 3: .* is no to-do"},
		{bareBoxes + "[1] Knuth\n", "", read, "line 3: .* is no to-do"},
	})
}

func TestBareCheckBoxesLeaveOtherFilesAlone(t *testing.T) {
	checkExamples(t, []example{
		{bareBoxes + "Call Ann\nPay the rent\n", "", "", "plain text"},
		{bareBoxes, Todo, "[ ] Oil the hinge / [x] Buy screws", ""},
		{"Title\n" + bareBoxes, "", "[ ] Oil the hinge / [x] Buy screws", ""},
		{"Title\n" + bareBoxes, CSV, "[ ] Oil the hinge / [x] Buy screws", ""},
		{"Sache\n" + bareBoxes, "Sache=title", "[ ] Oil the hinge / [x] Buy screws", ""},
		{"Title,Priority\n[ ] Oil,1\n[x] Buy,2\n", "", "[ ] Oil (1) / [x] Buy (2)", ""},
		{"[ ]\tTitle\n[ ]\tOil\n[ ]\tBuy\n", "", "Oil / Buy", "line 1: columns .* left out"},
		{"[x] Paid | Task\n[ ] | Oil\n[ ] | Buy\n", "", "Oil / Buy", "line 1: columns .* left out"},
	})
}

func TestBareCheckBoxBelowATodoIsANote(t *testing.T) {
	for _, parent := range []string{"- [ ] Door", "[ ] Door"} {
		got := importIn(parent + "\n  [x] Buy screws\n")
		if len(got.entries) != 1 || got.entries[0].Notes != "[x] Buy screws" {
			t.Errorf("below %q: got the to-dos %q, want one with the box in its notes", parent, got.todos)
		}
	}
}
