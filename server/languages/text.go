package languages

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
)

// Kind is the shape of a Text.
type Kind int

// The kinds of texts. A plain text and a plural are messages; the others hold texts.
const (
	Plain  Kind = iota // a string
	Plural             // an object whose keys are plural categories of Unicode CLDR, or exact numbers
	Group              // any other object
	List               // an array
)

// Text is a value in a language file.
type Text struct {
	Key        string // the name in its group, or the index in its list
	Kind       Kind
	Value      string   // of a plain text
	Items      []*Text  // of the other kinds, in the order of the file
	Parameters []string // the placeholders of the English message, sorted
	Language   string   // the code of the file that it came from, whose plural rules apply
}

// Placeholder matches {name} and {name,style}. Its groups are the name and the style.
var Placeholder = regexp.MustCompile(`\{(\w+)(?:,(\w+))?\}`)

var pluralForm = regexp.MustCompile(`^(zero|one|two|few|many|other|\d+)$`)

// Get returns the item with a key, or nil. t may be nil.
func (t *Text) Get(key string) *Text {
	if t == nil {
		return nil
	}
	for _, item := range t.Items {
		if item.Key == key {
			return item
		}
	}
	return nil
}

// Count returns the parameter that chooses the form of a plural: "nth" for an ordinal, otherwise "n".
func (t *Text) Count() string {
	if slices.Contains(t.Parameters, "nth") {
		return "nth"
	}
	return "n"
}

func (t *Text) isMessage() bool { return t.Kind == Plain || t.Kind == Plural }

// placeholders returns the names in a message, sorted. A plural has its count even if no form shows it.
func (t *Text) placeholders() (names []string) {
	for _, form := range append([]*Text{t}, t.Items...) {
		for _, found := range Placeholder.FindAllStringSubmatch(form.Value, -1) {
			names = append(names, found[1])
		}
	}
	if t.Kind == Plural && !slices.Contains(names, "nth") {
		names = append(names, "n")
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// parse reads a language file. It keeps the order of the keys, which is the order of menus.
func parse(data []byte) (*Text, error) {
	d := json.NewDecoder(bytes.NewReader(data))
	t, err := parseValue(d, "")
	if err != nil {
		return nil, fmt.Errorf("line %d: %w", bytes.Count(data[:d.InputOffset()], []byte("\n"))+1, err)
	}
	return t, nil
}

// parseValue reads the next JSON value as a Text with the given key. A string is Plain, an array is a List, and an
// object is a Group. An object of plural forms, such as {"one": "a day", "other": "{n} days"}, is a Plural.
func parseValue(decoder *json.Decoder, key string) (*Text, error) {
	token, err := decoder.Token()
	if err != nil {
		return nil, err
	}
	if value, ok := token.(string); ok {
		return &Text{Key: key, Value: value}, nil
	}

	t := &Text{Key: key, Kind: Group}
	if token == json.Delim('[') {
		t.Kind = List
	} else if token != json.Delim('{') {
		return nil, fmt.Errorf("%v is not a text", token)
	}

	for decoder.More() {
		name := strconv.Itoa(len(t.Items)) // the key of a list's item is its index
		if t.Kind == Group {
			if token, err = decoder.Token(); err != nil {
				return nil, err
			}
			name, _ = token.(string)
		}
		if t.Get(name) != nil {
			return nil, fmt.Errorf("the key %q occurs twice", name)
		}
		item, err := parseValue(decoder, name)
		if err != nil {
			return nil, err
		}
		t.Items = append(t.Items, item)
	}

	isNotPluralForm := func(item *Text) bool { return item.Kind != Plain || !pluralForm.MatchString(item.Key) }
	if t.Get("other") != nil && !slices.ContainsFunc(t.Items, isNotPluralForm) {
		t.Kind = Plural
	}
	_, err = decoder.Token() // the closing bracket
	return t, err
}
