// Package strict decodes JSON with the rules of encoding/json/v2. Its errors name the offending field.
//
// Names are case-sensitive. Unknown and duplicate names, invalid UTF-8 and trailing data are refused.
package strict

import (
	stdjson "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo"
)

const (
	// maxItems bounds every array: a body of 1 MiB could hold 350,000 empty commands of 300 bytes of memory each.
	maxItems = todo.MaxBatch
	// maxDepth bounds the nesting of an opaque client object.
	maxDepth = 16
)

// options add the checks that Go types cannot express. The first unmarshaler that accepts a value wins.
var options = json.JoinOptions(json.RejectUnknownMembers(true), json.WithUnmarshalers(json.JoinUnmarshalers(
	json.UnmarshalFromFunc(readItem),
	json.UnmarshalFromFunc(readNumber),
	json.UnmarshalFromFunc(readNumberOrZero),
	json.UnmarshalFromFunc(readObject),
)))

// Unmarshal decodes one value into v, which must point to a struct. Null is allowed only for a pointer, where it means the zero
// value, as in a merge patch (RFC 7396). Errors are of type *todo.Invalid.
func Unmarshal(data []byte, v any) error {
	err := json.Unmarshal(data, v, options)
	if err == nil {
		return nil
	}
	e := invalid(err)
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok && syntax.JSONPointer != "" && depth(data) > maxDepth {
		e.Field, _, _ = strings.Cut(string(syntax.JSONPointer[1:]), "/")
		e.Reason = tooDeep.Error()
	}
	return e
}

// reason is an error that states the requirement for a value.
type reason string

func (r reason) Error() string { return string(r) }

var tooDeep = reason(fmt.Sprintf("must be nested at most %d deep", maxDepth))

// notNull are the fields of a patch that null cannot remove.
var notNull = []string{"name", "place", "id_of", "parent_of", "value"}

// readItem is the first unmarshaler for every value. It limits the length of arrays. It decodes null as a pointer to
// the zero value or as an empty RawMessage, so that null differs from an absent field. For any other value it returns
// ErrUnsupported, which passes the value on to the next unmarshaler.
func readItem(dec *jsontext.Decoder, v any) error {
	if kind, itemsRead := dec.StackIndex(dec.StackDepth()); kind == '[' && itemsRead >= maxItems {
		return reason(fmt.Sprintf("must not be there: an array holds at most %d values", maxItems))
	}
	if dec.PeekKind() != 'n' { // not null
		return errors.ErrUnsupported
	}
	target := reflect.ValueOf(v).Elem()
	nullable := target.Kind() == reflect.Pointer || target.Type() == reflect.TypeFor[stdjson.RawMessage]()
	// notNull names the fields that a patch cannot remove, such as "name".
	if !nullable || slices.Contains(notNull, dec.StackPointer().LastToken()) {
		return requirementOf(target.Type())
	}
	if target.Kind() == reflect.Pointer {
		target.Set(reflect.New(target.Type().Elem()))
	} else {
		target.SetBytes([]byte{})
	}
	_, err := dec.ReadToken()
	return err
}

// readNumber reads a positive integer: an id, a rev or a setting.
func readNumber(dec *jsontext.Decoder, to *uint64) error {
	raw, err := dec.ReadValue()
	if err != nil {
		return err
	}
	if string(raw) == "0" && dec.StackPointer().LastToken() == "parent" { // 0 is none
		*to = 0
		return nil
	}
	if *to, err = Number(string(raw)); err != nil {
		return reason(err.Error())
	}
	return nil
}

// readNumberOrZero reads a number of a patch, where 0 removes the field.
func readNumberOrZero(dec *jsontext.Decoder, to **uint64) error {
	raw, err := dec.ReadValue()
	if err != nil {
		return err
	}
	*to = new(uint64)
	if string(raw) == "0" {
		return nil
	}
	if **to, err = Number(string(raw)); err != nil {
		return reason("must be a whole number from 0")
	}
	return nil
}

var errNumber = errors.New("must be a whole number from 1")

// Number parses a positive integer. It refuses signs and leading zeros, so that each number has one spelling.
func Number(text string) (uint64, error) {
	v, err := strconv.ParseUint(text, 10, 64)
	if err != nil || text[0] == '0' {
		return 0, errNumber
	}
	return v, nil
}

// readObject reads an opaque client object. It removes white space and normalises string escapes.
func readObject(dec *jsontext.Decoder, to *stdjson.RawMessage) error {
	if dec.PeekKind() != '{' {
		return reason("must be a JSON object")
	}
	raw, err := dec.ReadValue()
	if err != nil {
		return err
	}
	if depth(raw) > maxDepth {
		return tooDeep
	}
	object := raw.Clone()
	if err := object.Format(jsontext.EscapeForJS(true)); err != nil {
		return err
	}
	*to = stdjson.RawMessage(object)
	return nil
}

// depth returns how deep a valid JSON value is nested: 2 for {"a":[1]}.
func depth(value jsontext.Value) (deepest int) {
	current, inString := 0, false
	for i := 0; i < len(value); i++ {
		switch c := value[i]; {
		case c == '\\': // skip the escaped character
			i++
		case c == '"':
			inString = !inString
		case inString: // brackets in a string do not count
		case c == '{' || c == '[':
			current++
			deepest = max(deepest, current)
		case c == '}' || c == ']':
			current--
		}
	}
	return deepest
}

// invalid turns an error of the library into one sentence that names the field.
func invalid(err error) *todo.Invalid {
	if e, ok := errors.AsType[*json.SemanticError](err); ok {
		if e.Err == json.ErrUnknownName {
			return &todo.Invalid{Field: quotedPath(e.JSONPointer), Reason: "is not a known field"}
		}
		why, ok := errors.AsType[reason](e.Err)
		if !ok { // none of our own checks failed, so the value has the wrong type
			why = requirementOf(e.GoType)
		}
		return &todo.Invalid{Field: fieldPath(e.JSONPointer), Reason: string(why)}
	}

	e, ok := errors.AsType[*jsontext.SyntacticError](err)
	switch {
	case !ok:
		return &todo.Invalid{Field: "body", Reason: "must be JSON"}
	case errors.Is(e, jsontext.ErrDuplicateName):
		return &todo.Invalid{Field: quotedPath(e.JSONPointer), Reason: "is given twice"}
	case errors.Is(e, io.ErrUnexpectedEOF):
		return &todo.Invalid{Field: "body", Reason: "must be JSON: it ends too early"}
	}
	return &todo.Invalid{
		Field:  "body",
		Reason: fmt.Sprintf("must be JSON in valid UTF-8: check the quotes, commas and characters at byte %d", e.ByteOffset),
	}
}

// requirementOf describes the JSON that a type requires.
func requirementOf(t reflect.Type) reason {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch t.Kind() {
	case reflect.Struct:
		if t == reflect.TypeFor[time.Time]() {
			return "must be a time such as 2026-12-17T09:00:00Z"
		}
	case reflect.String:
		return "must be a string"
	case reflect.Bool:
		return "must be true or false"
	case reflect.Uint8:
		return "must be a whole number from 0 to 9" // a priority
	case reflect.Uint64:
		return reason(errNumber.Error())
	case reflect.Slice:
		return "must be a JSON array"
	}
	return "must be a JSON object"
}

// fieldPath formats a JSON pointer as a field path such as commands[3].title. The root is called body.
func fieldPath(p jsontext.Pointer) string {
	var b strings.Builder
	for token := range p.Tokens() {
		switch _, err := strconv.Atoi(token); {
		case err == nil: // an array index
			b.WriteString("[" + token + "]")
		case b.Len() > 0:
			b.WriteString("." + token)
		default:
			b.WriteString(token)
		}
	}
	if b.Len() == 0 {
		return "body"
	}
	return b.String()
}

// quotedPath is like fieldPath, but quotes the last name because it comes from the client.
func quotedPath(p jsontext.Pointer) string {
	name := Quote(p.LastToken())
	if p = p.Parent(); p == "" {
		return name
	}
	return fieldPath(p) + "." + name
}

// Quote quotes and truncates a client-supplied name for an error message.
func Quote(name string) string {
	if len(name) > 64 {
		return strconv.Quote(name[:64]) + "..."
	}
	return strconv.Quote(name)
}
