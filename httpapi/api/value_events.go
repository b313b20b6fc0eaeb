package api

import "fmt"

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

// decodeValueEvent decodes a ValueEvent.
func decodeValueEvent(text []byte) (valuePart, error) {
	var part valuePart
	var event ValueEvent
	if err := unmarshal(text, &event); err != nil {
		return part, err
	}
	part.reset, part.more, part.deleted = event.Reset, event.More, event.Deleted
	part.put = make([]Value, 0, len(event.Put))
	for _, pair := range event.Put {
		value := Value{Key: pair.Key, Value: string(pair.Base64), ETag: pair.ETag, TTL: pair.TTL}
		if pair.Value != nil {
			value.Value = *pair.Value
		}
		part.put = append(part.put, value)
	}
	return part, nil
}
