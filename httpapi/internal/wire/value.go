package wire

import (
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"todod/fsm"
	"todod/fsm/todo"
)

// Values are encoded by hand, as entries are.

// BeginValues opens an api.Values. AppendValue adds a value, and EndEntries closes the object.
func BeginValues(b []byte, list string, rev uint64) []byte {
	b = AppendString(append(b, `{"list":`...), list)
	b = strconv.AppendUint(append(b, `,"rev":`...), rev, 10)
	return append(b, `,"values":[`...)
}

// AppendValue adds an entry of a view to an open array, as an api.Value.
func AppendValue(b []byte, view *fsm.View, e *todo.Entry) []byte {
	b = AppendString(append(beginKey(b, e), `,"value":`...), e.More.Notes)
	b = appendVersion(b, view, e)
	if ref := e.More.BytesRef(); ref.Size > 0 {
		data, _ := view.AppendBytes(nil, ref) // an entry holds its bytes
		b = append(appendBase64(beginBytes(b, ref), data), '}')
	}
	return append(b, '}')
}

// AppendPair adds an entry to an open array, as an api.Pair. kept is false if its bytes are no longer kept.
func AppendPair(b []byte, view *fsm.View, e *todo.Entry) (_ []byte, kept bool) {
	b = beginKey(b, e)
	text, kept := e.More.Notes, true
	var data []byte
	if ref := e.More.BytesRef(); ref.Size > 0 {
		data, kept = view.AppendBytes(nil, ref)
		text = string(data)
	}
	if data == nil || isText(text) {
		b = AppendString(append(b, `,"value":`...), text)
	} else {
		b = appendBase64(b, data)
	}
	return append(appendVersion(b, view, e), '}'), kept
}

func isText(value string) bool {
	isControl := func(r rune) bool { return unicode.IsControl(r) && r != '\t' && r != '\n' && r != '\r' }
	return utf8.ValidString(value) && !strings.ContainsFunc(value, isControl)
}

func beginKey(b []byte, e *todo.Entry) []byte {
	return AppendString(append(appendComma(grow(b)), `{"key":`...), e.More.UID)
}

func appendVersion(b []byte, view *fsm.View, e *todo.Entry) []byte {
	b = append(AppendETagText(append(b, `,"etag":"`...), view.Epoch(), e.Rev), '"')
	return appendCount(b, `,"ttl":`, e.More.TTL)
}

// beginBytes opens the field bytes, an api.Bytes.
func beginBytes(b []byte, ref todo.BytesRef) []byte {
	b = appendCount(b, `,"bytes":{"size":`, uint64(ref.Size))
	return append(hex.AppendEncode(append(b, `,"sha256":"`...), ref.SHA256[:]), '"')
}

func appendBase64(b, data []byte) []byte {
	return append(base64.StdEncoding.AppendEncode(append(b, `,"base64":"`...), data), '"')
}

// appendComma separates the next element of an open array from the one before it.
func appendComma(b []byte) []byte {
	if b[len(b)-1] == '[' {
		return b
	}
	return append(b, ',')
}

// grow doubles the capacity of a text that is nearly full. append adds only a quarter to a long one, and so copies it often.
func grow(b []byte) []byte {
	if cap(b)-len(b) > len(b)/8 {
		return b
	}
	return slices.Grow(b, len(b))
}
