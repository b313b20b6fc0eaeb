package todo

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// AttachmentTypes returns the media types that an attachment can have. The last stands for all other files.
func AttachmentTypes() []string {
	return []string{"image/jpeg", "image/png", "image/gif", "image/webp", "application/pdf", "application/octet-stream"}
}

// Check validates the text or the file of a comment, and its author. It fails with an *Invalid.
func (c *Comment) Check() error {
	switch {
	case len(c.Author) > MaxAuthor || !isOneLine(c.Author):
		return invalid("author", "must be one line of at most %d bytes", MaxAuthor)
	case c.File != nil && c.Text != "":
		return invalid("text", "must not be given with a file")
	case c.File != nil:
		return c.File.check()
	case len(c.Text) > MaxComment:
		return invalid("text", "must be at most %d bytes long: split it into several comments", MaxComment)
	case strings.TrimSpace(c.Text) == "":
		return invalid("text", "must not be empty")
	}
	return withFieldName(Notes(c.Text), "text")
}

func (f *Attachment) check() error {
	switch {
	case f.Size < 1 || f.Size > MaxAttachment:
		return invalid("file", "must have 1 byte to %d MiB", MaxAttachment>>20)
	case !slices.Contains(AttachmentTypes(), f.Type):
		return invalid("file", "must have a known type")
	}
	return AttachmentName(f.Name)
}

// AttachmentName checks the name of an attached file. It is stored as sent.
func AttachmentName(name string) error {
	if name == "" || len(name) > MaxFile || !isOneLine(name) || strings.ContainsAny(name, `/\`) {
		return invalid("name", "must have 1 to %d bytes of UTF-8, without slashes or control characters", MaxFile)
	}
	return nil
}

func isOneLine(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl)
}

// checkComments validates the comments of an operation and finds their mentions. Only an Add and an AddComment keep theirs.
func (op *Op) checkComments() error {
	switch {
	case op.Kind == AddComment && len(op.Comments) != 1:
		return invalid("text", "must not be empty")
	case op.Kind == AddComment:
		c := op.Comments[0]
		c.Mentions = nil
		if !c.Resolved { // otherwise the receiving node has looked up the people already
			c.Mentions = Mentions(c.Text)
		}
		op.Comments = []Comment{c} // a new slice, so the caller's comment stays unchanged
	case op.Kind != Add:
		op.Comments = nil
	case len(op.Comments) > MaxComments: // an Add, with imported comments
		return invalid("comments", "must be at most %d", MaxComments)
	case slices.ContainsFunc(op.Comments, func(c Comment) bool { return c.File != nil }):
		return invalid("comments", "of a new to-do must not have files")
	}
	var err error
	for i := range op.Comments {
		err = cmp.Or(err, op.Comments[i].Check())
	}
	return err
}

// requestedComments returns the comments of an AddComment without what the receiving node adds.
func (op *Op) requestedComments() []Comment {
	c := op.Comments[0]
	c.Meant, c.Resolved = nil, false
	c.Mentions = nil
	if c.File != nil {
		c.File = new(*c.File)
		c.File.ID = ""
	}
	return []Comment{c}
}

// Mentions returns the first different names that a text has after an @, in the form of PersonName. An e-mail address has none.
// It needs Unicode tables, so Apply must not call it.
func Mentions(text string) (names []string) {
	for _, m := range MentionedNames(text) {
		names = append(names, m.Person)
	}
	return names
}

// MentionedNames is like Mentions, and also returns the byte range of each mention. For "Ask @Ann." it returns {Person:
// "ann", From: 4, To: 8}.
func MentionedNames(text string) (mentions []Mention) {
	for next := 0; len(mentions) < maxMentions; {
		offset := strings.IndexByte(text[next:], '@')
		if offset < 0 {
			break
		}
		atSign := next + offset
		next = atSign + 1
		if before, _ := utf8.DecodeLastRuneInString(text[:atSign]); unicode.IsLetter(before) || unicode.IsNumber(before) {
			continue // the @ is inside a word, as in an e-mail address
		}

		word := text[next:]
		if end := strings.IndexAny(word, " \t\n\f\r,;:!?()\"'’/"); end >= 0 {
			word = word[:end]
		}
		next += len(word)
		word = strings.TrimRight(word, ".") // a name may contain dots, but a final one ends the sentence
		name, err := PersonName(word)
		if err == nil && !slices.ContainsFunc(mentions, func(m Mention) bool { return m.Person == name }) {
			mentions = append(mentions, Mention{Person: name, From: atSign, To: atSign + len("@") + len(word)})
		}
	}
	return mentions
}

// Excerpt returns the beginning of a comment as one line. For an attachment it returns the name and the type of the file.
// The name has _ for each character that sets the direction of text, so that its end cannot be disguised.
func (c *Comment) Excerpt() (text, fileType string) {
	text = c.Text
	if c.File != nil {
		text, fileType = strings.Map(undirected, c.File.Name), c.File.Type
	}
	line := []rune(strings.Join(strings.Fields(text), " "))
	if len(line) > maxExcerpt {
		line = append(line[:maxExcerpt-1], '…')
	}
	return string(line), fileType
}

func undirected(r rune) rune {
	if unicode.Is(unicode.Bidi_Control, r) {
		return '_'
	}
	return r
}
