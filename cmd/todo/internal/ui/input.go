package ui

import (
	"slices"
	"unicode"

	tea "charm.land/bubbletea/v2"

	"todod/cmd/internal/cli"
)

// maxInput is the maximum number of characters in a typed line, enough for a title with dates and tags.
const maxInput = 4096

// input is a single-line text field.
type input struct {
	text   []rune
	cursor int // the cursor
}

func (in *input) set(text string) {
	in.text = []rune(text)
	in.cursor = len(in.text)
}

// key applies a key press to the line.
func (in *input) key(k tea.KeyPressMsg) {
	switch k.String() {
	case "backspace":
		if in.cursor > 0 {
			in.cursor--
			in.text = slices.Delete(in.text, in.cursor, in.cursor+1)
		}
	case "delete", "ctrl+d":
		if in.cursor < len(in.text) {
			in.text = slices.Delete(in.text, in.cursor, in.cursor+1)
		}
	case "left":
		in.cursor = max(0, in.cursor-1)
	case "right":
		in.cursor = min(len(in.text), in.cursor+1)
	case "home", "ctrl+a":
		in.cursor = 0
	case "end", "ctrl+e":
		in.cursor = len(in.text)
	case "ctrl+u":
		in.text = in.text[in.cursor:]
		in.cursor = 0
	case "ctrl+k":
		in.text = in.text[:in.cursor]
	default:
		in.insert(k.Text)
	}
}

// insert inserts text at the cursor. It joins pasted lines with spaces.
func (in *input) insert(text string) {
	runes := []rune(text)
	if len(in.text)+len(runes) > maxInput {
		return
	}
	for i, r := range runes {
		if unicode.IsControl(r) {
			runes[i] = ' '
		}
	}
	in.text = slices.Insert(in.text, in.cursor, runes...)
	in.cursor += len(runes)
}

// view returns the part of the line around the cursor that fits the width.
func (in *input) view(width int) string {
	before := cli.Safe(string(in.text[:in.cursor]))
	behind := cli.Safe(string(in.text[in.cursor:]))
	for cli.Width(before) > width-1 {
		_, before = cutFirst(before)
	}
	return before + "\x1b[7m \x1b[0m" + cli.Cut(behind, max(0, width-1-cli.Width(before)))
}

func cutFirst(s string) (first, rest string) {
	for i := range s {
		if i > 0 {
			return s[:i], s[i:]
		}
	}
	return s, ""
}
