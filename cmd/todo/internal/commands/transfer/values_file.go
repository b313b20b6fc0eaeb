package transfer

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"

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
	expires    bool
}

// readRows reads each row of a file as a Row, and converts it. array is the name of the rows in the file.
// convert returns the key even if it fails.
func readRows[Row any](array string, rows []json.RawMessage, convert func(Row) (savedValue, error)) savedValues {
	var saved savedValues
	seen := map[string]bool{}
	for i, text := range rows {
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
	return saved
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
	return fmt.Errorf("%q is not as it was saved: save the values again, or remove that field", mistyped.Field)
}

// decodeFile reads the JSON of a whole file.
func decodeFile(text []byte, file any) error {
	err := json.Unmarshal(text, file)
	mistyped, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case ok && mistyped.Field == "values":
		return errors.New(`"values" must be an array such as [{"key":"db/port","value":"5432"}], with each value in quotes`)
	case ok:
		return explainType(err)
	case err != nil:
		return fmt.Errorf("the file is not valid JSON: %w", err)
	}
	return nil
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
func readListing(text []byte) (savedValues, error) {
	var file struct {
		Values []json.RawMessage `json:"values"`
		Next   string            `json:"next"` // set in a saved page of the API that is not the last
	}
	if err := decodeFile(text, &file); err != nil {
		return savedValues{}, err
	}
	if file.Next != "" {
		return savedValues{}, errors.New("the file is one page of several: " + saveAsJSON)
	}
	return readRows("values", file.Values, listedValue.saved), nil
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
