package httpapi

import (
	"net/http"
	"strconv"
	"strings"

	"todod/fsm/todo"
	"todod/httpapi/internal/wire"
)

// Our entity tags are "EPOCH.REV". They are opaque to clients, so any other tag is valid but matches nothing.
// A read may add a suffix for its viewer, which only If-None-Match of a read compares. The tag of one to-do or list gets none until
// a person is renamed in cluster version 4, because older nodes would refuse it in If-Match.

// viewerDigits is the length of that suffix after its hyphen.
const viewerDigits = 16

// withoutViewer removes the suffix for a viewer from the text of a tag.
func withoutViewer(text string) string {
	if before, viewer, _ := strings.Cut(text, "-"); len(viewer) == viewerDigits {
		return before
	}
	return text
}

// foreignETag matches nothing: there is no epoch 0, and todo.AnyETag has rev 0.
var foreignETag = todo.ETag{Epoch: 0, Rev: 1}

func appendETag(b []byte, epoch, rev uint64) []byte {
	return append(wire.AppendETagText(append(b, '"'), epoch, rev), '"')
}

// conditions reads If-Match and If-None-Match (RFC 9110, section 13.1).
func conditions(h http.Header) (c todo.Condition, err error) {
	if values := h["If-Match"]; values != nil {
		if c.Match, err = parseETags("If-Match", strings.Join(values, ","), false); err != nil {
			return c, err
		}
	}
	if values := h["If-None-Match"]; values != nil {
		c.NoneMatch, err = parseETags("If-None-Match", strings.Join(values, ","), true)
	}
	return c, err
}

// parseETags reads a list of entity tags or a *. A weak tag counts only in a weak comparison.
func parseETags(field, text string, weak bool) (tags []todo.ETag, err error) {
	if trim(text) == "*" {
		return []todo.ETag{todo.AnyETag}, nil
	}
	err = eachETag(field, text, func(opaque string, isWeak bool) {
		tag := parseETag(opaque)
		if isWeak && !weak {
			tag = foreignETag
		}
		tags = append(tags, tag)
	})
	return tags, err
}

// eachETag calls do with the text between the quotes of each tag.
func eachETag(field, text string, do func(opaque string, weak bool)) error {
	bad := &todo.Invalid{Field: field, Reason: `must be * or a list of entity tags such as "1.42", each with its quotes`}
	n := 0
	for text = trim(text); text != ""; {
		if text[0] == ',' { // RFC 9110, section 5.6.1: empty elements are allowed
			text = trim(text[1:])
			continue
		}
		isWeak := strings.HasPrefix(text, `W/`)
		if isWeak {
			text = text[2:]
		}
		end := quoted(text)
		if end < 0 {
			return bad
		}
		do(text[1:end], isWeak)
		if n++; n > todo.MaxETags {
			return &todo.Invalid{Field: field, Reason: "must name at most " + strconv.Itoa(todo.MaxETags) + " tags"}
		}
		if text = trim(text[end+1:]); text != "" && text[0] != ',' {
			return bad
		}
	}
	if n == 0 {
		return bad
	}
	return nil
}

func trim(s string) string { return strings.Trim(s, " \t") }

// quoted returns the index of the closing quote of the tag at the beginning of text, or -1.
func quoted(text string) int {
	if text == "" || text[0] != '"' {
		return -1
	}
	for i := 1; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			return i
		case c < 0x21 || c == 0x7f:
			return -1
		}
	}
	return -1
}

// parseETag parses the text between the quotes. Anything but the canonical form yields foreignETag.
func parseETag(text string) todo.ETag {
	text = withoutViewer(strings.TrimSuffix(text, gzipSuffix))
	left, right, _ := strings.Cut(text, ".")
	epoch, err1 := strconv.ParseUint(left, 10, 64)
	rev, err2 := strconv.ParseUint(right, 10, 64)
	var buf [48]byte
	if err1 != nil || err2 != nil || epoch == 0 || string(appendETag(buf[:0], epoch, rev)) != `"`+text+`"` {
		return foreignETag
	}
	return todo.ETag{Epoch: epoch, Rev: rev}
}

// setETag sets the ETag.
func (req *request) setETag(epoch, rev uint64) {
	req.header("Etag", string(appendETag(make([]byte, 0, 44), epoch, rev)))
}
