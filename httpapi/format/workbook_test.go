package format

import (
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

func TestWorkbookSaysMoreThanItsCells(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const sheet = "Sheet1"
	book := excelize.NewFile()
	for cell, values := range map[string][]any{
		"A1": {"Task", "Due", "Notes", "Project"},
		"A2": {"Vet", "2031-03-04", "Map", "Home"},
		"A3": {"Milk", nil, "https://example.com/shop"},
		"A5": {"Tea"},
		"A6": {"Report"},
	} {
		must(book.SetSheetRow(sheet, cell, &values))
	}
	must(book.MergeCell(sheet, "B2", "B3"))
	must(book.MergeCell(sheet, "D2", "D5"))
	must(book.SetCellHyperLink(sheet, "C2", "https://example.com/map?a=1&b=2", "External"))
	must(book.SetCellHyperLink(sheet, "C3", "https://example.com/shop", "External"))
	for cell, text := range map[string]string{"A2": "Bring the card", "B1": "Ask Ann first", "A6": "[Threaded comment]\n\nA notice.\n\nComment:\n    Two pages"} {
		must(book.AddComment(sheet, excelize.Comment{Cell: cell, Text: text}))
	}
	_, err := book.NewSheet("Choices")
	must(err)
	must(book.SetSheetCol("Choices", "A1", &[]string{"Name", "Ann", "Bob"}))
	must(book.SetSheetVisible("Choices", false))
	var file strings.Builder
	must(book.Write(&file))

	checkExamples(t, []example{{file.String(), "all",
		`Home: Vet 2031-03-04 "Map\nBring the card\nhttps://example.com/map?a=1&b=2" / Home: Milk 2031-03-04 "https://example.com/shop" / Home: Tea / : Report "Two pages"`,
		`line 1: the comment or link "Ask Ann first".*Choices.*hidden`}})
}

// The first form is that of Date.prototype.toString (ECMA-262, section 21.4.4.41), the second that of RFC 5322.
func TestDatesAsProgramsPrintThem(t *testing.T) {
	checkExamples(t, []example{
		{"Task;Due\nA;Tue Mar 04 2031 09:00:00 GMT-0500 (Eastern Standard Time)\nB;Tue Mar 04 2031 09:00:00 GMT+0100 (Mitteleuropäische Normalzeit)\n" +
			"C;Tue, 04 Mar 2031 09:00:00 +0000", "", "A 2031-03-04 15:00 Europe/Berlin / B 2031-03-04 09:00 Europe/Berlin / C 2031-03-04 10:00 Europe/Berlin", ""},
		{"Task,Due\nA,04.03.2031 9.30", "", "A 2031-03-04 09:30", `9.30" was read as 2031-03-04`},
	})
}
