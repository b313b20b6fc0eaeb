package web

import (
	"net/http"
	"strconv"
	"strings"

	"todod/fsm/todo"
	"todod/httpapi/internal/etag"
	"todod/httpapi/internal/wire"
)

// Our entity tags are "EPOCH.REV". They are opaque to clients, so any other tag is valid but matches nothing.
// A read may add a suffix for its viewer, which only If-None-Match of a read compares. The tag of one to-do or list gets one only
// if a person was renamed since its rev.

// viewerDigits is the length of that suffix after its hyphen.
const viewerDigits = 16

// etagCapacity is room for "EPOCH.REV" with two numbers of 20 digits, in bytes.
const etagCapacity = 44

// WithoutViewer removes the suffix for a viewer from the text of a tag.
func WithoutViewer(text string) string {
	if before, viewer, _ := strings.Cut(text, "-"); len(viewer) == viewerDigits {
		return before
	}
	return text
}

// foreignETag matches nothing: there is no epoch 0, and todo.AnyETag has rev 0.
var foreignETag = todo.ETag{Epoch: 0, Rev: 1}

// AppendETag appends the ETag of a rev, with its quotes.
func AppendETag(b []byte, epoch, rev uint64) []byte {
	return append(wire.AppendETagText(append(b, '"'), epoch, rev), '"')
}

// Conditions reads If-Match and If-None-Match (RFC 9110, section 13.1).
func Conditions(h http.Header) (c todo.Condition, err error) {
	if values := h["If-Match"]; values != nil {
		if c.Match, err = ParseETags("If-Match", strings.Join(values, ",")); err != nil {
			return c, err
		}
	}
	if values := h["If-None-Match"]; values != nil {
		c.NoneMatch, err = ParseETags("If-None-Match", strings.Join(values, ","))
	}
	return c, err
}

// ParseETags reads a list of entity tags or a *. A weak tag counts as the strong one: see package etag.
func ParseETags(field, text string) (tags []todo.ETag, err error) {
	if Trim(text) == "*" {
		return []todo.ETag{todo.AnyETag}, nil
	}
	err = eachETag(field, text, func(opaque string) { tags = append(tags, parseETag(opaque)) })
	return tags, err
}

// eachETag calls visit with each entity tag of a list, without its quotes: `"1.42", W/"x"` gives 1.42 and x.
// It fails for an empty, malformed or overlong list. field names the header in the error.
func eachETag(field, text string, visit func(opaque string)) error {
	errMalformed := &todo.Invalid{
		Field:  field,
		Reason: `must be * or a list of entity tags such as "1.42"; only todod's own work without quotes`,
	}
	count := 0
	for text = Trim(text); text != ""; {
		if text[0] == ',' { // RFC 9110, section 5.6.1: empty elements are allowed
			text = Trim(text[1:])
			continue
		}

		opaque, rest, ok := cutETag(text)
		if !ok {
			return errMalformed
		}
		visit(opaque)
		count++
		if count > todo.MaxETags {
			return &todo.Invalid{Field: field, Reason: "must name at most " + strconv.Itoa(todo.MaxETags) + " tags"}
		}

		text = Trim(rest)
		if text != "" && text[0] != ',' {
			return errMalformed
		}
	}

	if count == 0 {
		return errMalformed
	}
	return nil
}

// cutETag returns the first tag of a list without its quotes, and the text after it. Our own tags need no quotes, because the field
// etag of an entry has none.
func cutETag(text string) (opaque, rest string, ok bool) {
	strong := strings.TrimPrefix(text, `W/`)
	if end := closingQuote(strong); end >= 0 {
		return strong[1:end], strong[end+1:], true
	}
	first, _, _ := strings.Cut(text, ",")
	bare := Trim(first)
	return bare, text[len(first):], isOwnETag(bare)
}

// isOwnETag reports whether a text has the form of our tags.
func isOwnETag(text string) bool {
	_, suffix, _ := strings.Cut(etag.TrimCoding(text), "-")
	return parseETag(text) != foreignETag && strings.Trim(suffix, "0123456789abcdef") == ""
}

// Trim removes the spaces and tabs that a header may have around a value.
func Trim(s string) string { return strings.Trim(s, " \t") }

// closingQuote returns the index of the closing quote of the tag at the beginning of text, or -1.
func closingQuote(text string) int {
	if text == "" || text[0] != '"' {
		return -1
	}
	for i := 1; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			return i
		case c < 0x21 || c == 0x7f: // a tag has no spaces or control characters
			return -1
		}
	}
	return -1
}

// parseETag parses the text between the quotes. Anything but the canonical form yields foreignETag.
func parseETag(text string) todo.ETag {
	text = WithoutViewer(etag.TrimCoding(text))
	left, right, _ := strings.Cut(text, ".")
	epoch, err1 := strconv.ParseUint(left, 10, 64)
	rev, err2 := strconv.ParseUint(right, 10, 64)
	var buf [48]byte
	if err1 != nil || err2 != nil || epoch == 0 || string(AppendETag(buf[:0], epoch, rev)) != `"`+text+`"` {
		return foreignETag
	}
	return todo.ETag{Epoch: epoch, Rev: rev}
}

// SetETag sets the ETag.
func (req *Request) SetETag(epoch, rev uint64) {
	req.SetHeader("Etag", string(AppendETag(make([]byte, 0, etagCapacity), epoch, rev)))
}
