package format

import (
	"slices"
	"strings"
	"time"
)

// This file tells a typed checklist from a table and from todo.txt. Those two formats know no check boxes, so an import that
// meets one there advises Markdown.

// markdownAdvice ends a remark or a refusal about check boxes.
const markdownAdvice = "if the file is a checklist, name the format markdown (todo import --format markdown)"

// remarkOnBox warns if the title begins with a check box.
func (e *Entry) remarkOnBox() {
	if beginsWithBox(e.Title) {
		e.remark("its check box stays in the title, and does not say whether it is done: %s", markdownAdvice)
	}
}

// beginsWithBox reports whether a line has the form of a to-do in Markdown.
func beginsWithBox(line string) bool {
	if !strings.Contains(line, "[") { // spares large imports the patterns
		return false
	}
	return checkItem.MatchString(line) || matchLooseItem(line) != nil
}

// hasBoxes reports whether any line of a text begins with a check box.
func hasBoxes(text string) bool {
	return slices.ContainsFunc(filledLines(text), beginsWithBox)
}

// filledLines returns the lines of a text, without blank lines and code fences.
func filledLines(text string) []string {
	lines := strings.Split(strings.ReplaceAll(withoutColours(text), "\r", "\n"), "\n")
	return slices.DeleteFunc(lines, func(line string) bool { return isBlank(line) || isFence(line) })
}

// hasMostlyBareItems reports whether most unindented lines begin with a check box, as in "[ ] Milk", or are headings of
// indented boxes. A few boxes do not make a checklist, because that would leave out the other lines of a todo.txt. A
// heading in the first line counts for neither side.
func hasMostlyBareItems(text string) bool {
	withBox, withoutBox := 0, 0
	for i, block := range indentedBlocks(filledLines(text)) {
		first, indented := block[0], block[1:]
		switch {
		case bareItem.MatchString(first):
			withBox++
		case slices.ContainsFunc(indented, bareItem.MatchString) && mayBeHeading(first):
			withBox++
		// mayBeHeading is true for a line without the marks of todo.txt, such as a priority or a tag.
		case i > 0 || !mayBeHeading(first):
			withoutBox++
		}
	}
	return withBox > withoutBox
}

// indentedBlocks groups each unindented line with the indented lines that follow it.
func indentedBlocks(lines []string) (blocks [][]string) {
	for _, line := range lines {
		if len(blocks) == 0 || indentOf(line) < 2 { // one space indents nothing
			blocks = append(blocks, nil)
		}
		last := len(blocks) - 1
		blocks[last] = append(blocks[last], line)
	}
	return blocks
}

// mayBeHeading reports whether a line lacks the marks of a to-do in todo.txt.
func mayBeHeading(line string) bool {
	e := todoEntry(line, 1, time.UTC)
	return !e.Done && e.Priority == 0 && e.Date == "" && e.UID == "" && len(e.Tags) == 0
}

// hasColumns reports whether the rows of a text are a table of several columns, and not lines that have a comma here and there.
func hasColumns(text string, rows []row, header headerScore) bool {
	hasSecondCell := func(r row) bool { return len(r.cells) > 1 }
	if header.filled < 2 || !slices.ContainsFunc(rows[1:], hasSecondCell) {
		return false
	}
	isPhrase := strings.HasPrefix(text, rows[0].cells[0]+", ") // such as "Tasks, Monday"
	return !isPhrase || header.known > 1 || isRegular(rows, header)
}

// hasHeadings reports whether rows begin with the headings of a table. A row that begins with a check box is a to-do,
// unless the table is regular and a later cell of that row names the titles.
func hasHeadings(rows []row, header headerScore) bool {
	if header.filled == 0 {
		return false
	}

	cells := rows[0].cells
	if bareItem.MatchString(cells[0] + " ") {
		return isRegular(rows, header) && scoreHeader(row{cells: cells[1:]}, nil).hasTitle
	}
	return header.hasTitle && rows[0].line == 1 || isRegular(rows, header)
}

// hasCheckItem reports whether a text has a list item with a check box.
func hasCheckItem(text string) bool {
	return checkItem.MatchString(strings.ReplaceAll(withoutColours(text), "\r", "\n"))
}
