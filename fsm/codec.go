package fsm

import (
	"encoding/binary"
	"errors"

	"todod/fsm/boltstore"
	"todod/fsm/todo"
)

// errShort means that a value is too short or too long.
var errShort = errors.New("value is cut short or too long")

// reader decodes what the append functions encode. After an error all reads return zero values, so callers check once, with end.
type reader struct {
	unread    []byte
	malformed bool
	unknown   bool         // a newer program wrote it
	lasting   bool         // the input never changes, so long texts may be parts of it
	buf       *entryBuffer // decodes an entry without copies; nil: values are new
}

func (r *reader) uvarint() uint64 {
	v, n := binary.Uvarint(r.unread)
	if n <= 0 || n > 1 && r.unread[n-1] == 0 { // a value has one encoding only: the shortest
		r.malformed, r.unread = true, nil
		return 0
	}
	r.unread = r.unread[n:]
	return v
}

func (r *reader) byte() byte {
	if len(r.unread) == 0 {
		r.malformed = true
		return 0
	}
	v := r.unread[0]
	r.unread = r.unread[1:]
	return v
}

// bytes returns a slice of the input: it is valid as long as the input is.
func (r *reader) bytes() []byte {
	n := r.uvarint()
	if n > uint64(len(r.unread)) {
		r.malformed, r.unread = true, nil
		return nil
	}
	v := r.unread[:n:n]
	r.unread = r.unread[n:]
	return v
}

func (r *reader) string() string { return r.text(r.bytes()) }
func (r *reader) int() int64     { return int64(r.uvarint()) }

// bool reads a 0 or a 1: each value has one encoding only.
func (r *reader) bool() bool {
	v := r.byte()
	r.malformed = r.malformed || v > 1
	return v == 1
}

// count reads the length of a sequence of values of at least size bytes each. It rejects a length that exceeds the input.
func (r *reader) count(size int) int {
	n := r.uvarint()
	if n > uint64(len(r.unread)/size) {
		r.malformed, r.unread = true, nil
		return 0
	}
	return int(n)
}

// require marks the input as malformed unless ok is true.
func (r *reader) require(ok bool) { r.malformed = r.malformed || !ok }

// end returns an error unless all input was consumed and recognised.
func (r *reader) end() error {
	if r.malformed || r.unknown || len(r.unread) != 0 {
		return errShort
	}
	return nil
}

func appendBytes[T string | []byte](b []byte, v T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(v))), v...)
}

func appendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

func appendUvarints(b []byte, vs ...uint64) []byte {
	for _, v := range vs {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

// Optional fields are encoded as a sequence that ends with a 0. Each non-zero field appears as its number and its
// length-prefixed value, in ascending order, so the encoding is canonical. A new field needs a new number and, after a
// release, a new command version.

// fields reads a sequence of optional fields, and calls visit with the number and a reader of each. A field is its
// number, a length and the value. Numbers ascend, and a 0 ends the sequence: {3, 2, 'h', 'i', 0} has the value "hi" in
// field 3.
func (r *reader) fields(visit func(number byte, value *reader)) {
	var value *reader
	last := byte(0)
	for {
		number := r.byte()
		if number == 0 {
			return
		}
		if value == nil && r.buf != nil {
			value = &r.buf.field // saves an allocation
		} else if value == nil {
			value = new(reader)
		}
		*value = reader{unread: r.bytes(), buf: r.buf, lasting: r.lasting}
		r.require(number > last && len(value.unread) > 0)
		visit(number, value)
		r.require(!value.malformed && len(value.unread) == 0) // the whole value was read
		r.unknown = r.unknown || value.unknown
		last = number
	}
}

// rest reads the rest of the input as a string.
func (r *reader) rest() string {
	v := r.text(r.unread)
	r.unread = nil
	return v
}

// nonzero reads a number that is stored only if it is not 0.
func (r *reader) nonzero() uint64 {
	v := r.uvarint()
	r.malformed = r.malformed || v == 0
	return v
}

func (r *reader) nonzeroByte() uint8 {
	v := r.nonzero()
	r.malformed = r.malformed || v > 255
	return uint8(v)
}

func (r *reader) texts() []string {
	texts := r.makeTexts(r.count(1))
	for i := range texts {
		texts[i] = r.string()
	}
	r.malformed = r.malformed || len(texts) == 0
	return texts
}

func appendText(b []byte, number byte, v string) []byte {
	if v == "" {
		return b
	}
	return appendBytes(append(b, number), v)
}

func appendNumber(b []byte, number byte, v uint64) []byte {
	if v == 0 {
		return b
	}
	var buf [binary.MaxVarintLen64]byte
	return appendBytes(append(b, number), binary.AppendUvarint(buf[:0], v))
}

func appendTexts(b []byte, number byte, texts []string) []byte {
	if len(texts) == 0 {
		return b
	}
	v := binary.AppendUvarint(nil, uint64(len(texts)))
	for _, text := range texts {
		v = appendBytes(v, text)
	}
	return appendBytes(append(b, number), v)
}

// entryBuffer is reusable storage for decoding entries. The decoded strings alias the bytes of the row.
type entryBuffer struct {
	entry todo.Entry
	more  todo.More
	texts []string
	row   reader
	field reader
}

func (buf *entryBuffer) decode(row []byte) *todo.Entry {
	buf.row, buf.texts = reader{unread: row, buf: buf}, buf.texts[:0]
	buf.entry = buf.row.entry()
	buf.row.mustEnd()
	return &buf.entry
}

// longText is the length from which a text shares a lasting input. Shorter ones, such as names, may be kept in caches, where
// they would keep the whole input alive.
const longText = 1 << 10

// text converts input bytes to a string. It copies them unless the reader has an entryBuffer, or the text is long and lasting.
func (r *reader) text(b []byte) string {
	sharesInput := r.lasting && len(b) >= longText
	if r.buf != nil || sharesInput {
		return boltstore.SharedString(b)
	}
	return string(b)
}

// makeTexts returns a slice of n strings, taken from the entryBuffer if there is one.
func (r *reader) makeTexts(n int) []string {
	if r.buf == nil {
		return make([]string, n)
	}
	at := len(r.buf.texts)
	r.buf.texts = append(r.buf.texts, make([]string, n)...)
	return r.buf.texts[at:]
}
