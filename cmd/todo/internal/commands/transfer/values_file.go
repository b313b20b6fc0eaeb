package transfer

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"todod/fsm/todo"
	"todod/httpapi/api"
)

// savedValues is the content of a file with keys and values.
type savedValues struct {
	values   []savedValue
	problems []string // a sentence for each key that cannot be put
	remarks  []string

	mayLackValues bool // the file looks as if it was saved without the values
}

// savedValue is a key with the exact bytes of its value.
type savedValue struct {
	key, value string
	expires    bool // it has a lifetime in the file or in the list

	// compareWithList sets these.
	exists, isEqual bool
	toDoTitle       string // "" unless the key belongs to a to-do
}

// readFile reads a whole file of a form, one row at a time.
func readFile(form *valuesForm, text io.Reader) (savedValues, error) {
	in := json.NewDecoder(text)
	saved, err := form.read(in)
	if err == nil {
		if _, err = in.Token(); err == io.EOF {
			return saved, nil
		}
	}

	_, isSyntaxError := errors.AsType[*json.SyntaxError](err)
	switch {
	case err == nil:
		err = errors.New("the file is not valid JSON: more text follows its end")
	case err == io.EOF, errors.Is(err, io.ErrUnexpectedEOF):
		err = errors.New("the file is not valid JSON: unexpected end of JSON input")
	case isSyntaxError:
		err = fmt.Errorf("the file is not valid JSON: %w", err)
	}
	return savedValues{}, err
}

// readObject reads an object whose field array has the rows, as readRows does. It decodes the field named moreField, which
// says that rows are missing, into more.
func readObject[Row any](
	in *json.Decoder, array string, convert func(Row) (savedValue, error), moreField string, more any,
) (saved savedValues, err error) {
	if _, err := in.Token(); err != nil { // the opening brace
		return saved, err
	}
	for in.More() {
		token, err := in.Token()
		if err != nil {
			return saved, err
		}

		name, _ := token.(string)
		switch strings.ToLower(name) {
		case array:
			saved, err = readRows(in, array, convert)
		case moreField:
			err = in.Decode(more)
		default:
			err = in.Decode(new(json.RawMessage))
		}
		if _, isMistyped := errors.AsType[*json.UnmarshalTypeError](err); isMistyped {
			return saved, damagedField(name)
		}
		if err != nil {
			return saved, err
		}
	}
	_, err = in.Token() // the closing brace
	return saved, err
}

// readRows reads each element of an array as a Row, and converts it. array is the name of the rows in the file.
// convert returns the key even if it fails.
func readRows[Row any](in *json.Decoder, array string, convert func(Row) (savedValue, error)) (savedValues, error) {
	var saved savedValues
	opening, err := in.Token()
	switch {
	case err != nil, opening == nil: // null has no rows
		return saved, err
	case opening != json.Delim('[') && array == "values":
		return saved, errors.New(`"values" must be an array such as [{"key":"db/port","value":"5432"}], with each value in quotes`)
	case opening != json.Delim('['):
		return saved, damagedField(array)
	}

	seen := map[string]bool{}
	var text json.RawMessage
	for i := 0; in.More(); i++ {
		if err := in.Decode(&text); err != nil {
			return saved, err
		}
		var row Row
		typeErr := json.Unmarshal(text, &row) // it fills the other fields
		v, err := convert(row)
		switch {
		case typeErr != nil:
			err = explainType(typeErr)
		case err == nil && seen[v.key]:
			err = errors.New("the key appears twice: remove one")
		case err == nil:
			err = v.check()
		}

		seen[v.key] = true
		if err != nil {
			saved.problems = append(saved.problems, fmt.Sprintf("%s[%d], key %q: %v", array, i, v.key, err))
		} else {
			saved.values = append(saved.values, v)
		}
	}
	_, err = in.Token() // the closing bracket
	return saved, err
}

// check fails if a node would refuse the key or the value.
func (v savedValue) check() error {
	if len(v.value) > todo.MaxValue {
		return errors.New("the value is larger than 512 KiB: split it, or remove the key")
	}
	return todo.Key(v.key)
}

// explainType rewords the error for a row of the wrong shape.
func explainType(err error) error {
	mistyped, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case !ok:
		return err
	case mistyped.Field == "":
		return errors.New(`it must be an object with "key" and "value"`)
	case mistyped.Field == "key" || mistyped.Field == "value":
		return fmt.Errorf("its %s must be text in quotes", mistyped.Field)
	}
	return damagedField(mistyped.Field)
}

func damagedField(name string) error {
	return fmt.Errorf("%q is not as it was saved: save the values again, or remove that field", name)
}

var errNoValue = errors.New(`it has no "value": give it one, or remove the key`)

// listedValue is a row of a listing. Unlike api.Value, it tells a missing value from an empty one.
type listedValue struct {
	Key   string          `json:"key"`
	Value *string         `json:"value"`
	TTL   uint64          `json:"ttl"`
	Bytes *api.Bytes      `json:"bytes"`
	Flags json.RawMessage `json:"flags"` // only Consul writes them
}

// readListing reads the JSON that 'todo get --prefix' prints.
func readListing(in *json.Decoder) (savedValues, error) {
	var next string // set in a saved page of the API that is not the last
	saved, err := readObject(in, "values", listedValue.saved, "next", &next)
	if err == nil && next != "" {
		err = errors.New("the file is one page of several: " + saveAsJSON)
	}
	return saved, err
}

func (row listedValue) saved() (savedValue, error) {
	v := savedValue{key: row.Key, expires: row.TTL != 0}
	switch {
	case row.Bytes != nil:
		data, err := base64.StdEncoding.DecodeString(row.Bytes.Base64)
		hasOtherSize := row.Bytes.Size != 0 && row.Bytes.Size != len(data)
		if err != nil || len(data) == 0 || hasOtherSize {
			return v, errors.New("bytes.base64 is missing or damaged: save the values again")
		}
		v.value = string(data)
	case row.Value == nil:
		return v, errNoValue
	case row.Flags != nil:
		return v, errors.New("it is from Consul, so its value is base64: import the unchanged output of 'consul kv export'")
	default:
		v.value = *row.Value
	}
	return v, nil
}
