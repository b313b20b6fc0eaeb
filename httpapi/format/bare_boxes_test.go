package format

import "testing"

const bareBoxes = "[ ] Oil the hinge\n[x] Buy screws\n"

const boxRemark = "its check box stays in the title.*--format markdown"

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
		{"(A) Call Ann\n[x] Buy screws\n", "", "", "plain text"},
		{"Mend the door +house\n  [ ] Oil\n  [x] Buy\n", "", "", "plain text"},
		{"Door\n  [ ] Oil\n  [x] Buy\n  [x] Paint\nCall Ann\nPay the rent\n", "", "", "plain text"},
		{"Title\nCall Ann\n[x] Buy\n", "", "Call Ann / [x] Buy", boxRemark},
		{"Title,Priority\n[ ] Oil,1\n[x] Buy\n", "", "[ ] Oil (1) / [x] Buy", boxRemark},
		{"Title, Priority\n[ ] Oil, 1\n[x] Buy\n", "", "[ ] Oil (1) / [x] Buy", boxRemark},
		{zipOf("a.CSV", "Title\n"+bareBoxes), "", "[ ] Oil the hinge / [x] Buy screws", boxRemark},
		{bareBoxes, Todo, "[ ] Oil the hinge / [x] Buy screws", boxRemark},
		{"Title\n" + bareBoxes, CSV, "[ ] Oil the hinge / [x] Buy screws", boxRemark},
		{"Sache\n" + bareBoxes, "Sache=title", "[ ] Oil the hinge / [x] Buy screws", boxRemark},
		{"Title,Priority\n[ ] Oil,1\n[x] Buy,2\n", "", "[ ] Oil (1) / [x] Buy (2)", boxRemark},
		{"[ ]\tTitle\n[ ]\tOil\n[ ]\tBuy\n", "", "Oil / Buy", "line 1: columns .* left out"},
		{"[x] Paid | Task\n[ ] | Oil\n[ ] | Buy\n", "", "Oil / Buy", "line 1: columns .* left out"},
	})
}

func TestCheckBoxInNotesIsNamed(t *testing.T) {
	const named = `Book the hotel" went into its notes`
	checkExamples(t, []example{
		{"TODO\n[x] Plan\n    [ ] Book the hotel\n[ ] Pack\n", "", `x Plan "[ ] Book the hotel" / Pack`, named},
		{"- [ ] Plan\n\t[x] Book the hotel\n\t[ ] Pay\n", "", `Plan "[x] Book the hotel\n[ ] Pay"`, named + `.*Pay"`},
		{"- [ ] Plan\n  - [ ]Book the hotel\n", "", `Plan "- [ ]Book the hotel"`, named},

		// A link and a line of code are ordinary notes.
		{"- [ ] Plan\n  [x](https://example.org)\n", "", `Plan "[x](https://example.org)"`, ""},
		{"- [ ] Plan\n  ```\n  [ ] sample\n  ```\n", "", `Plan "[ ] sample"`, ""},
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

func TestCheckBoxesBelowAnyHeading(t *testing.T) {
	const named = "^line 1: the text .* is no to-do and was left out\n$"
	headings := []string{"TODO", "To do:", "Tasks", "Chores", "Title", "Aufgaben", "Shopping", "Tasks, Monday", "2031-01-06 Monday"}
	for _, heading := range headings {
		checkExamples(t, []example{
			{heading + "\n[ ] Buy milk, eggs and rice\n[x] Call the bank\n", "", "Buy milk, eggs and rice / x Call the bank", named},
			{heading + "\r\n\r\n[x] Call the bank", "", "x Call the bank", named},
			{heading + "\n\t[ ] Oil\n\t[x] Buy\n", "", "Oil / x Buy", named},
		})
	}
	checkExamples(t, []example{
		{"# TODO\n" + bareBoxes, "", "Oil the hinge #TODO / x Buy screws #TODO", ""},
		{"Tasks, notes\n" + bareBoxes, "", "Oil the hinge / x Buy screws", named},
		{"TODO\n[ ] Milk, eggs\n[x] Tea, jam\n", "", "Milk, eggs / x Tea, jam", named},
		{"Kitchen\n  [x] Mop\nGarden\n  [ ] Mow\n", "", "x Mop / Mow", `"Kitchen" is no to-do.*"Garden" is no to-do`},
		{"TODO\nKitchen\n  [x] Mop\n", "", "x Mop", `"TODO" is no to-do.*"Kitchen" is no to-do`},
		{zipOf("a.md", "TODO\n[x] Mop\n"), "", "x Mop", `"TODO" is no to-do`},
	})
}

func TestFewCheckBoxesHideNoPlainTodos(t *testing.T) {
	const rooms = "Kitchen\n  [x] Mop\nGarden\n  [ ] Mow\n"
	checkExamples(t, []example{
		{"TODO\n  Milk\n  Eggs\n  [x] Jam\n", "", "Milk / Eggs / [x] Jam", boxRemark},
		{"TODO\n  [x] Jam\n  Milk\n", "", "[x] Jam / Milk", boxRemark},
		{"TODO\n  Milk\n  Eggs\n[x] Jam\n", "", "Milk / Eggs / [x] Jam", boxRemark},
		{"  Milk\n  Eggs\n  Tea\n  [x] Jam\n", "", "", "plain text"},
		{rooms + "Shop\n  Milk\n  Eggs\n", "", "", "plain text"},
		{rooms + "(A) Pay the rent\n", "", "", "plain text"},

		// Notes below a box, and a rare plain line, leave it a checklist.
		{"Kitchen\n  [x] Mop\n    with soap\n    twice\n", "", `x Mop "with soap\ntwice"`, `"Kitchen" is no to-do`},
		{"Kitchen\n  daily\n  [x] Mop\n  [ ] Dust\n", "", "x Mop / Dust", `"daily" is no to-do`},
	})
}

func TestCheckBoxesInAQuotedCellLeaveATable(t *testing.T) {
	found, err := Detect([]byte("title\n\"Pack\n[ ] Socks\n[x] Shoes\n[ ] Hat\"\nCall Ann\n"), Encoding{})
	if err != nil || found != Find(CSV) {
		t.Errorf("got the format %v and the error %v, want CSV", found, err)
	}
}

func TestCheckBoxesWithoutASpace(t *testing.T) {
	const boxes = "[x]Wash\n[ ]Dry\n[]2 towels\n- [X]Ölen\n"
	checkExamples(t, []example{
		{boxes, "markdown", "x Wash / Dry / 2 towels / x Ölen", ""},
		{boxes, "", "", "plain text with check boxes.*--format markdown"},
		{boxes, CSV, "", "no column clearly holds the titles.*--format markdown"},
		{"[x]Wash\n", Todo, "[x]Wash", boxRemark},
		{"- [x] Wash\n", Todo, "- [x] Wash", boxRemark},
		{"TODO\n[x]Wash\n", "", "[x]Wash", boxRemark},
	})
}

func TestLinksAreNoCheckBoxes(t *testing.T) {
	for _, link := range []string{"[x](a.html)", "- [X](a.html)", "[](a.html)", "[x][1]", "[x]:a.html", "[X]'s site", "[X], a site"} {
		checkExamples(t, []example{
			{link, "markdown", "", "is no to-do"},
			{link, Todo, link, ""},
		})
	}
}
