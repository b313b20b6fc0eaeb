package transfer

import (
	"bufio"
	"encoding/json"
	"io"
	"slices"

	"todod/httpapi/format"
)

// valuesForm is a kind of file with keys and values. It has either read or refusal.
type valuesForm struct {
	program string // that wrote it, unless that is todod
	read    func(in *json.Decoder) (savedValues, error)
	refusal string
}

const saveAsJSON = "save the values with 'todo get LIST --prefix TEXT -o json'"

var (
	listingForm = &valuesForm{read: readListing}
	etcdForm    = &valuesForm{program: "etcd", read: readEtcd}
	consulForm  = &valuesForm{program: "Consul", read: readConsul}

	csvForm       = &valuesForm{refusal: "the file has keys and values as CSV, which does not keep them exactly: " + saveAsJSON}
	linesForm     = &valuesForm{refusal: "the file has a key and its value on each line, as from -o ndjson: " + saveAsJSON}
	consulAPIForm = &valuesForm{refusal: "the file is an answer of Consul's API: save the values with 'consul kv export'"}
	arrayForm     = &valuesForm{refusal: "the file has keys and values that may be text or base64: " +
		"for text, wrap it with jq '{values: .}'; from Consul, import the unchanged output of 'consul kv export'"}
)

// formOfValues returns the form of a file with keys and values, or nil for any other file. It reads only the beginning.
func formOfValues(file io.Reader, charset format.Encoding) *valuesForm {
	text := bufio.NewReader(format.NewTextReader(file, charset))
	const csvHeader = "key,value,etag"
	head, _ := text.Peek(len(csvHeader) + 1)
	if string(head) == csvHeader+"\n" || string(head) == csvHeader+"\r" {
		return csvForm
	}

	in := json.NewDecoder(text)
	first, _ := in.Token()
	isArray := first == json.Delim('[')
	if isArray {
		first, _ = in.Token()
	}
	if first != json.Delim('{') {
		return nil
	}

	names, err := leadingNames(in)
	if err != nil { // the reader of to-dos would blame the format
		return &valuesForm{refusal: "the file is not valid JSON: " + err.Error()}
	}
	has := func(name string) bool { return slices.Contains(names, name) }
	isPair := has("key") && (has("value") || has("bytes"))
	switch {
	case isArray && has("key") && has("flags"):
		return consulForm
	case isArray && has("Key") && has("LockIndex"):
		return consulAPIForm
	case isArray && isPair:
		return arrayForm
	case isArray:
		return nil
	case has("values"):
		return listingForm
	case has("kvs"), slices.Equal(names, []string{"header"}): // without keys, etcdctl writes only the header
		return etcdForm
	case isPair:
		return linesForm
	}
	return nil
}

// namesOfValueFiles are the names in the first object of each form, except for the array of all values.
var namesOfValueFiles = []string{
	"list", "rev", "position", "next", // a listing
	"key", "value", "etag", "ttl", "bytes", // its rows
	"header", "count", "more", // etcd
	"flags", "namespace", "partition", // Consul
	"Key", "Value", "Flags", "Session", "LockIndex", "CreateIndex", "ModifyIndex", // Consul's API
}

// leadingNames returns the names of an object that in has opened, up to the array of all values. It returns nil at a name
// that no file of values has, so it reads little of a file of to-dos.
func leadingNames(in *json.Decoder) (names []string, err error) {
	for in.More() {
		token, _ := in.Token()
		name, _ := token.(string)
		names = append(names, name)
		if name == "values" || name == "kvs" {
			break
		}
		if !slices.Contains(namesOfValueFiles, name) {
			return nil, nil
		}
		if err := in.Decode(new(json.RawMessage)); err != nil {
			return nil, err
		}
	}
	return names, nil
}
