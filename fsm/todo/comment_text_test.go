package todo

import (
	"fmt"
	"strings"
	"testing"
)

// Mentions returns each name after an @ once, in lower case, and at most 16 names. An email address and the reserved
// name root are no mentions.
func TestMentions(t *testing.T) {
	many := ""
	for i := range 20 {
		many += fmt.Sprint(" @p", i)
	}
	for text, want := range map[string]string{
		"@Ann, ask @eve.miller.":        "ann eve.miller",
		"(@ann) @ann's\n@Jo\u0308rg: ?": "ann jörg",
		"ann@example.org @ @. @root":    "",
		many:                            "p0 p1 p2 p3 p4 p5 p6 p7 p8 p9 p10 p11 p12 p13 p14 p15",
	} {
		if got := strings.Join(Mentions(text), " "); got != want {
			t.Errorf("%q names %q, want %q", text, got, want)
		}
	}
}

func TestExcerptIsOneShortLine(t *testing.T) {
	c := Comment{Text: " a\r\n\tb " + strings.Repeat("ä", 300)}
	if got, _ := c.Excerpt(); got != "a b "+strings.Repeat("ä", 195)+"…" {
		t.Errorf("got %q, want one line of 200 characters that ends in an ellipsis", got)
	}
}

func TestExcerptCannotDisguiseAFileName(t *testing.T) {
	c := Comment{File: &Attachment{Name: "bill\u202efdp.exe"}}
	if got, _ := c.Excerpt(); got != "bill_fdp.exe" {
		t.Errorf("got %+q, want bill_fdp.exe", got)
	}
}

// An add with comments needs cluster version 3. An import turns the add into a patch if the to-do exists.
// A patch ignores the comments, so version 1 is enough.
func TestOnlyAnAddImportsComments(t *testing.T) {
	for kind, since := range map[Kind]uint8{Add: 3, Patch: 1} {
		c := Command{Ops: []Op{{Kind: kind, List: "l", ID: 1, Fields: Fields{Title: "x"},
			Comments: []Comment{{Text: "old", Author: "Tom"}}}}}
		if err := c.Check(); err != nil || c.Since() != since {
			t.Errorf("kind %d needs version %d, %v, want version %d and no error", kind, c.Since(), err, since)
		}
	}

	// The comments of an add are validated. Each key is the start of the error.
	for field, comments := range map[string][]Comment{
		"text":                     {{Text: "x"}, {}},
		"author":                   {{Text: "x", Author: "a\nb"}},
		"comments":                 {{File: &Attachment{}}},
		"comments must be at most": make([]Comment, 501),
	} {
		c := Command{Ops: []Op{{Kind: Add, List: "l", Fields: Fields{Title: "x"}, Comments: comments}}}
		if err := c.Check(); err == nil || !strings.HasPrefix(err.Error(), field) {
			t.Errorf("want an error about %s, got %v", field, err)
		}
	}
}
