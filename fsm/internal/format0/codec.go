// Package format0 converts the backups and data folders of release b9f83b5 (format 0) to format 1. Both formats are
// released, so this package does not change with later ones.
//
// The two differ in the encoding of a few rows, and in the rules of some commands. A folder therefore takes two steps.
// The end of its log is applied under the old rules, and then each row is converted.
package format0

import (
	"bytes"
	"encoding/binary"
	"errors"
	"reflect"

	"todod/fsm/boltstore"
)

// ErrDamaged means that a log is not as it was written.
var ErrDamaged = errors.New("damaged")

// codec reads values in format 0, or writes them in format 0 or 1. One method describes each layout for all three uses.
type codec struct {
	b       []byte // the remaining input, or the output
	writing bool
	v1      bool // write format 1
	bad     bool // the input ended early or has an unknown field
}

// decode reads a whole row into pointers. It panics as boltstore.Rows do.
func decode(row []byte, values ...any) {
	if !decodes(row, values...) {
		boltstore.PanicCorrupt(errors.New("a row cannot be decoded"))
	}
}

// decodes reads b into pointers, and reports whether it held exactly those values.
func decodes(b []byte, values ...any) bool {
	c := codec{b: b}
	c.code(values...)
	return !c.bad && len(c.b) == 0
}

// encode returns the values of pointers in format 0.
func encode(values ...any) []byte {
	c := codec{writing: true}
	c.code(values...)
	return c.b
}

// encode1 returns them in format 1.
func encode1(values ...any) []byte {
	c := codec{writing: true, v1: true}
	c.code(values...)
	return c.b
}

// code reads or writes a sequence of values. Numbers are uvarints. Strings and slices begin with their length.
func (c *codec) code(values ...any) {
	for _, value := range values {
		if c.layout(value) {
			continue
		}
		switch v := reflect.ValueOf(value).Elem(); {
		case v.CanUint():
			v.SetUint(c.number(v.Uint()))
		case v.CanInt():
			v.SetInt(int64(c.number(uint64(v.Int()))))
		case v.Kind() == reflect.String:
			v.SetString(c.text(v.String()))
		case v.Kind() == reflect.Slice:
			if n := c.length(v.Len()); n != v.Len() {
				v.Set(reflect.MakeSlice(v.Type(), n, n))
			}
			for i := range v.Len() {
				c.code(v.Index(i).Addr().Interface())
			}
		default: // a struct that is stored field by field
			for i := range v.NumField() {
				c.code(v.Field(i).Addr().Interface())
			}
		}
	}
}

func (c *codec) number(v uint64) uint64 {
	if c.writing {
		c.b = binary.AppendUvarint(c.b, v)
		return v
	}
	v, n := binary.Uvarint(c.b)
	if n <= 0 {
		c.bad, c.b = true, nil
		return 0
	}
	c.b = c.b[n:]
	return v
}

// length codes a length, which cannot exceed that of the input.
func (c *codec) length(v int) int {
	n := c.number(uint64(v))
	if !c.writing && n > uint64(len(c.b)) {
		c.bad, c.b = true, nil
		return 0
	}
	return int(n)
}

func (c *codec) text(v string) string { return c.raw(v, c.length(len(v))) }

// raw codes n bytes without their length.
func (c *codec) raw(v string, n int) string {
	if c.writing {
		c.b = append(c.b, v...)
		return v
	}
	n = min(n, len(c.b))
	v, c.b = string(c.b[:n]), c.b[n:]
	return v
}

// flags codes booleans as the bits of one number.
func (c *codec) flags(flags ...*bool) {
	bits := uint64(0)
	for i, set := range flags {
		if *set {
			bits |= 1 << i
		}
	}
	bits = c.number(bits)
	for i, set := range flags {
		*set = bits>>i&1 == 1
	}
}

// field is an optional value with its number.
type field struct {
	number byte
	value  any
}

// optional codes the fields that are not zero, each with number and length, and a final 0.
func (c *codec) optional(fields ...field) {
	for _, f := range fields {
		in := codec{writing: c.writing, v1: c.v1}
		if !c.writing {
			if len(c.b) == 0 || c.b[0] != f.number {
				continue
			}
			c.b = c.b[1:]
			in.b = []byte(c.text(""))
		}
		if text, ok := f.value.(*string); ok {
			*text = in.raw(*text, len(in.b))
		} else {
			in.code(f.value)
		}
		if !c.writing {
			c.bad = c.bad || in.bad || len(in.b) > 0
		} else if len(bytes.Trim(in.b, "\x00")) > 0 {
			c.b = append(c.b, f.number)
			c.text(string(in.b))
		}
	}
	c.bad = c.number(0) != 0 || c.bad
}

// target returns the value that *p points to. A reader allocates it, and a writer takes the zero value for nil.
func target[T any](c *codec, p **T) *T {
	if !c.writing {
		*p = new(T)
	} else if *p == nil {
		return new(T)
	}
	return *p
}
