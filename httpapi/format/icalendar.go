package format

import (
	"io"

	"todod/httpapi/internal/ical"
	"todod/httpapi/internal/intake"
)

// icalEncoder is the Encoder for iCalendar files.
type icalEncoder struct{ *ical.Encoder }

func newICalEncoder(w io.Writer, h Head) (Encoder, error) {
	c, err := ical.NewEncoder(w, h.List)
	return icalEncoder{c}, err
}

func (c icalEncoder) Encode(e *Entry) error { return c.Encoder.Encode(todoOf(e)) }

func decodeICal(r *intake.Source, opt Options, take yieldFunc) error {
	return faultOf(ical.Decode(r, opt.Zone, func(t *intake.Todo, err error) bool {
		return take(Entry{}.with(t), faultOf(err))
	}))
}

// todoOf returns a to-do for package ical, or nil if e is nil.
func todoOf(e *Entry) *intake.Todo {
	if e == nil {
		return nil
	}
	return new(e.asTodo())
}
