package api

import (
	"bytes"
	"encoding/json/jsontext"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// ValueEvent is the JSON of an event of GET /v1/lists/{list}/watch: one atomic change of keys, or a part of a load.
// WatchValues and LoadValues turn such events into a ValueChange.
type ValueEvent struct {
	Reset   bool     `json:"reset,omitzero"` // a load begins, so all earlier keys are gone
	Put     []Pair   `json:"put,omitempty"`
	Deleted []string `json:"deleted,omitempty"`
	More    bool     `json:"more,omitzero"` // the load goes on in the next event
}

// Pair is the JSON of a key with its value. Text is in Value, and any other bytes are in Base64.
type Pair struct {
	Key    string  `json:"key"`
	Value  *string `json:"value,omitzero"`
	Base64 []byte  `json:"base64,omitempty"`
	ETag   string  `json:"etag"`         // without quotes
	TTL    uint64  `json:"ttl,omitzero"` // its lifetime in seconds, as it was put
}

// valuePart is a decoded ValueEvent.
type valuePart struct {
	reset, more bool
	put         []Value
	deleted     []string
}

// valueReader joins the events of a stream of values to changes.
type valueReader struct {
	parts []valuePart // of the next change
	err   error       // why an event could not be read
}

// read takes the next frame, and returns a change if the frame completes one.
func (r *valueReader) read(f frame) (change ValueChange, isComplete bool) {
	if len(f.data) == 0 {
		return change, false
	}
	part, err := decodeValueEvent(f.data)
	if err != nil {
		r.err = fmt.Errorf("sent an event that cannot be read: %w", err)
		return change, false
	}

	if part.reset {
		r.parts = nil
	}
	r.parts = append(r.parts, part)
	if part.more {
		return change, false
	}
	change = joinParts(f.id, r.parts)
	r.parts = nil
	return change, true
}

// joinParts returns the change that some parts make together. It sizes its map once, because growing costs more than decoding.
func joinParts(id string, parts []valuePart) ValueChange {
	count := 0
	for _, part := range parts {
		count += len(part.put)
	}
	change := ValueChange{ID: id, Reset: parts[0].reset, Put: make(map[string]Value, count)}
	for _, part := range parts {
		for _, value := range part.put {
			change.Put[value.Key] = value
		}
		for _, key := range part.deleted {
			delete(change.Put, key)
		}
	}
	if !change.Reset { // only a load has several parts
		change.Deleted = parts[0].deleted
	}
	return change
}

// decodeValueEvent decodes a ValueEvent. It reads the first pairs by hand, as long as they are text in the form that nodes write.
// That saves the reflection, which took most of a large load. The library decodes all the rest.
func decodeValueEvent(text []byte) (valuePart, error) {
	var part valuePart
	for _, head := range []string{`{"put":[`, `{"reset":true,"put":[`} {
		if pairs, ok := bytes.CutPrefix(text, []byte(head)); ok && utf8.Valid(text) {
			part.put, pairs = cutPairs(pairs)
			text = append([]byte(head), pairs...)
			break
		}
	}

	var event ValueEvent
	if err := unmarshal(text, &event); err != nil {
		return part, err
	}
	part.reset, part.more, part.deleted = event.Reset, event.More, event.Deleted
	for _, pair := range event.Put {
		value := Value{Key: pair.Key, Value: string(pair.Base64), ETag: pair.ETag, TTL: pair.TTL}
		if pair.Value != nil {
			value.Value = *pair.Value
		}
		part.put = append(part.put, value)
	}
	return part, nil
}

// cutPairs reads pairs such as {"key":"a","value":"b","etag":"7.4","ttl":9} with their commas, and returns what follows them.
func cutPairs(text []byte) (values []Value, rest []byte) {
	values = make([]Value, 0, bytes.Count(text, []byte(`{"key":`)))
	for {
		in := pairScanner{rest: text, ok: true}
		key := in.text(`{"key":`)
		value := in.text(`,"value":`)
		etag := in.text(`,"etag":`)
		ttl := in.ttl()
		if !in.ok || !in.skip("}") {
			return values, text
		}
		in.skip(",")
		text = in.rest

		values = append(values, newValue(key, value, etag, ttl))
	}
}

// newValue copies its three texts in one allocation.
func newValue(key, value, etag []byte, ttl uint64) Value {
	var joined strings.Builder
	joined.Grow(len(key) + len(value) + len(etag))
	joined.Write(key)
	joined.Write(value)
	joined.Write(etag)

	all := joined.String()
	valueEnd := len(key) + len(value)
	return Value{Key: all[:len(key)], Value: all[len(key):valueEnd], ETag: all[valueEnd:], TTL: ttl}
}

// pairScanner reads the fields of one pair. ok turns false at anything unexpected.
type pairScanner struct {
	rest []byte
	ok   bool
}

// skip passes a prefix, and reports whether it was there.
func (s *pairScanner) skip(prefix string) (found bool) {
	s.rest, found = bytes.CutPrefix(s.rest, []byte(prefix))
	return found
}

// text reads a field whose value is a string.
func (s *pairScanner) text(field string) []byte {
	s.ok = s.ok && s.skip(field)
	quoted := s.rest
	s.ok = s.ok && s.skip(`"`)
	end := bytes.IndexByte(s.rest, '"')
	if !s.ok || end < 0 {
		s.ok = false
		return nil
	}
	if plain := s.rest[:end]; bytes.IndexByte(plain, '\\') < 0 {
		s.rest = s.rest[end+1:]
		return plain
	}

	for end = 0; end < len(s.rest) && s.rest[end] != '"'; end++ {
		if s.rest[end] == '\\' {
			end++
		}
	}
	length := min(end+len(`""`), len(quoted))
	text, err := jsontext.AppendUnquote(make([]byte, 0, length), quoted[:length])
	s.rest, s.ok = quoted[length:], err == nil
	return text
}

// ttl reads the optional field ttl, which is the last.
func (s *pairScanner) ttl() uint64 {
	if !s.skip(`,"ttl":`) {
		return 0
	}
	end := max(0, bytes.IndexByte(s.rest, '}'))
	ttl, err := strconv.ParseUint(string(s.rest[:end]), 10, 64)
	s.rest, s.ok = s.rest[end:], s.ok && err == nil
	return ttl
}
