package httpapi

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/httpapi/api"
)

// Entries are encoded by hand, which takes 0.3 us each instead of 3 us with encoding/json. The output equals that of a
// json.Encoder without HTML escaping. A fuzz test compares the two.

// appendEntry appends an api.Entry. With epoch 0 it has no entity tag.
func appendEntry(b []byte, epoch uint64, list string, e *todo.Entry) []byte {
	b = append(b, `{"list":`...)
	b = appendString(b, list)
	b = append(b, `,"id":`...)
	b = strconv.AppendUint(b, e.ID, 10)
	b = append(b, `,"title":`...)
	b = appendString(b, e.Title)
	if e.Date != "" {
		b = append(b, `,"date":`...)
		b = appendString(b, e.Date)
	}
	b = append(b, `,"done":`...)
	b = strconv.AppendBool(b, e.Done)
	b = append(b, `,"rev":`...)
	b = strconv.AppendUint(b, e.Rev, 10)
	if epoch != 0 {
		b = append(appendETagText(append(b, `,"etag":"`...), epoch, e.Rev), '"')
	}
	b = append(b, `,"created":`...)
	from := len(b)
	b = appendTime(b, e.Created)
	created := b[from:]
	b = append(b, `,"updated":`...)
	if e.Updated == e.Created { // the common case; formatting a time is expensive
		b = append(b, created...)
	} else {
		b = appendTime(b, e.Updated)
	}
	if e.More != nil {
		b = appendMore(b, e.More)
	}
	if e.Date != "" {
		b = appendString(append(b, `,"due":`...), due.Text(e))
	}
	if completed := e.More.Get().Completed; completed != 0 {
		b = appendTime(append(b, `,"completed":`...), completed)
	}
	return append(b, '}')
}

func appendField(b []byte, name, value string) []byte {
	if value == "" {
		return b
	}
	return appendString(append(b, name...), value)
}

func appendTexts(b []byte, name string, texts []string) []byte {
	if len(texts) == 0 {
		return b
	}
	b = append(append(b, name...), '[')
	for i, text := range texts {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendString(b, text)
	}
	return append(b, ']')
}

// beginEntries opens an api.Entries, or an api.FoundEntries if list is "". appendNext adds an entry, and endEntries closes the
// object. This avoids holding a page of decoded entries in memory.
func beginEntries(b []byte, list string, rev uint64) []byte {
	b = append(b, '{')
	if list != "" {
		b = append(appendString(append(b, `"list":`...), list), ',')
	}
	b = strconv.AppendUint(append(b, `"rev":`...), rev, 10)
	return append(b, `,"entries":[`...)
}

func appendNext(b []byte, epoch uint64, list string, e *todo.Entry) []byte {
	if b[len(b)-1] != '[' {
		b = append(b, ',')
	}
	return appendEntry(b, epoch, list, e)
}

func endEntries(b []byte, next string) []byte {
	b = append(b, ']')
	if next != "" {
		b = appendString(append(b, `,"next":`...), next)
	}
	return append(b, '}')
}

func appendTime(b []byte, ms int64) []byte {
	b = append(b, '"')
	b = time.UnixMilli(ms).UTC().AppendFormat(b, time.RFC3339Nano)
	return append(b, '"')
}

func needsEscape(r rune) bool {
	return r < ' ' || r == '"' || r == '\\' || r == '\u2028' || r == '\u2029' || r == utf8.RuneError
}

// plainASCII marks the bytes that need neither decoding nor an escape. Most texts have no others.
var plainASCII = func() (plain [256]bool) {
	for r := range rune(utf8.RuneSelf) {
		plain[r] = !needsEscape(r)
	}
	return plain
}()

// appendString appends a JSON string. Few need an escape, and those are left to encoding/json.
func appendString(b []byte, s string) []byte {
	plain := 0
	for plain < len(s) && plainASCII[s[plain]] {
		plain++
	}
	if plain == len(s) || !strings.ContainsFunc(s[plain:], needsEscape) {
		return append(append(append(b, '"'), s...), '"')
	}
	buf := bytes.NewBuffer(b)
	enc := json.NewEncoder(buf)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(s); err != nil {
		panic(err) // encoding a string cannot fail
	}
	return bytes.TrimSuffix(buf.Bytes(), []byte{'\n'})
}

// wireEntry converts an entry to its API type. With epoch 0 it has no entity tag.
func wireEntry(epoch uint64, list string, e *todo.Entry) api.Entry {
	w := api.Entry{List: list, ID: e.ID, Title: e.Title, Date: e.Date, Done: e.Done, Rev: e.Rev,
		Created: time.UnixMilli(e.Created).UTC(), Updated: time.UnixMilli(e.Updated).UTC(), Due: due.Text(e)}
	if epoch != 0 {
		w.ETag = string(appendETagText(nil, epoch, e.Rev))
	}
	m := e.More
	if m == nil {
		return w
	}
	w.More = wireMore(m)
	if m.Completed != 0 {
		at := time.UnixMilli(m.Completed).UTC()
		w.Completed = &at
	}
	return w
}
