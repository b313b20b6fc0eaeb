package transfer

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/httpapi/api"
)

// valuesFile is the JSON that 'todo get --prefix' prints.
type valuesFile struct {
	Values []fileValue `json:"values"`
	Next   string      `json:"next"` // set in a saved page of the API that is not the last
}

// fileValue is an api.Value that tells a missing value from an empty one.
type fileValue struct {
	Key   string     `json:"key"`
	Value *string    `json:"value"`
	TTL   uint64     `json:"ttl"`
	Bytes *api.Bytes `json:"bytes"`
}

// holdsValues reports whether a file begins like a valuesFile. It rewinds the file.
func holdsValues(file io.ReadSeeker) (bool, error) {
	found := reachesValues(json.NewDecoder(file))
	_, err := file.Seek(0, io.SeekStart)
	return found, err
}

// reachesValues reports whether the input is an object with the key "values", and only keys of a listing before it.
func reachesValues(in *json.Decoder) bool {
	if open, _ := in.Token(); open != json.Delim('{') {
		return false
	}
	for {
		token, _ := in.Token()
		key, _ := token.(string)
		if key == "values" {
			return true
		}
		describesListing := slices.Contains([]string{"list", "rev", "position", "next"}, key)
		if !describesListing || in.Decode(new(json.RawMessage)) != nil {
			return false
		}
	}
}

// readValues returns the values of a valuesFile, with the exact bytes in Value. It fails if any of them cannot be put.
func readValues(from io.Reader) ([]api.Value, error) {
	text, err := io.ReadAll(from)
	if err != nil {
		return nil, err
	}
	if !utf8.Valid(text) { // the decoder would replace the bytes
		return nil, errors.New("the file is not UTF-8: convert it, or put binary values into bytes.base64")
	}

	var file valuesFile
	err = json.Unmarshal(text, &file)
	if _, mistyped := errors.AsType[*json.UnmarshalTypeError](err); mistyped {
		return nil, errors.New(`"values" must be an array such as [{"key":"db/port","value":"5432"}], with each value in quotes`)
	}
	if err != nil {
		return nil, fmt.Errorf("the file is not valid JSON: %w", err)
	}
	if file.Next != "" {
		return nil, errors.New("the file is one page of several: save all values with 'todo get LIST --prefix TEXT -o json'")
	}

	var values []api.Value
	seen := map[string]bool{}
	for i, v := range file.Values {
		content, err := v.content()
		if err == nil && seen[v.Key] {
			err = errors.New("the key appears twice: remove one")
		}
		if err != nil {
			return nil, fmt.Errorf("values[%d], key %q: %w", i, v.Key, err)
		}
		seen[v.Key] = true
		values = append(values, api.Value{Key: v.Key, Value: content, TTL: v.TTL})
	}
	return values, nil
}

// content returns the bytes of a value. It fails if they are missing, or if a node would refuse them or the key.
func (v *fileValue) content() (string, error) {
	if err := todo.Key(v.Key); err != nil {
		return "", err
	}

	var content string
	switch {
	case v.Bytes != nil:
		data, err := base64.StdEncoding.DecodeString(v.Bytes.Base64)
		if err != nil || len(data) == 0 || v.Bytes.Size != 0 && v.Bytes.Size != len(data) {
			return "", errors.New("bytes.base64 is missing or damaged: save the values again")
		}
		content = string(data)
	case v.Value == nil:
		return "", errors.New(`it has no "value": give it one, or remove the key`)
	default:
		content = *v.Value
	}

	if len(content) > todo.MaxValue {
		return "", errors.New("the value is larger than 512 KiB: split it, or remove the key")
	}
	return content, nil
}
