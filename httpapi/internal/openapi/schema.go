package openapi

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Schema is the subset of JSON Schema (draft 2020-12) that this package uses.
type Schema struct {
	Ref         string       `json:"$ref,omitempty"`
	Type        Types        `json:"type,omitempty"`
	Format      string       `json:"format,omitempty"`
	Description string       `json:"description,omitempty"`
	Enum        []any        `json:"enum,omitempty"`
	Default     any          `json:"default,omitempty"`
	Examples    []any        `json:"examples,omitempty"`
	Minimum     *int64       `json:"minimum,omitempty"`
	Maximum     *int64       `json:"maximum,omitempty"`
	MinLength   int          `json:"minLength,omitempty"` // in code points
	MaxLength   int          `json:"maxLength,omitempty"`
	Pattern     string       `json:"pattern,omitempty"`
	Items       *Schema      `json:"items,omitempty"`
	MinItems    int          `json:"minItems,omitempty"`
	MaxItems    int          `json:"maxItems,omitempty"`
	Properties  Map[*Schema] `json:"properties,omitempty"`
	Required    []string     `json:"required,omitempty"`
	Additional  any          `json:"additionalProperties,omitempty"` // true, false, or the schema of all others
	ByPattern   Map[*Schema] `json:"patternProperties,omitempty"`
	Absent      bool         `json:"-"` // for a word: the Go type has this field, but the body must not

	// OmitEmpty makes a client of oapi-codegen leave out a field that is not set. It would send null, which removes the value.
	OmitEmpty bool `json:"x-omitempty,omitempty"`
}

// Types is one type or several alternatives.
type Types []string

// MarshalJSON writes a single type as a string.
func (t Types) MarshalJSON() ([]byte, error) {
	if len(t) == 1 {
		return json.Marshal(t[0])
	}
	return json.Marshal([]string(t))
}

// Words describe fields by TYPE.NAME or, if a name means the same everywhere, by NAME. They override the schema derived from the
// Go type.
type Words map[string]Schema

// Schemas makes schemas from Go types, following the rules of encoding/json.
type Schemas struct {
	Words   Words
	Made    Map[*Schema]            // the named schemas, which others refer to
	Missing []string                // fields without a description
	types   map[string]schemaSource // by name, to detect two types with the same name
}

type schemaSource struct {
	typ   reflect.Type
	patch bool
}

// Of returns the schema of a type.
func (s *Schemas) Of(t reflect.Type) *Schema {
	switch t {
	case reflect.TypeFor[time.Time]():
		return &Schema{Type: Types{"string"}, Format: "date-time"}
	case reflect.TypeFor[json.RawMessage](): // any JSON value
		return &Schema{}
	}

	switch t.Kind() {
	case reflect.Pointer:
		return s.Of(t.Elem())
	case reflect.Bool:
		return &Schema{Type: Types{"boolean"}}
	case reflect.String:
		return &Schema{Type: Types{"string"}}
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return &Schema{Type: Types{"integer"}, Format: "int64", Minimum: new(int64(0))} // OpenAPI has no unsigned format
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return &Schema{Type: Types{"integer"}, Format: "int64"}
	case reflect.Float32, reflect.Float64:
		return &Schema{Type: Types{"number"}}
	case reflect.Slice, reflect.Array:
		if t == reflect.TypeFor[[]byte]() { // JSON has it in base64
			return &Schema{Type: Types{"string"}}
		}
		return &Schema{Type: Types{"array"}, Items: s.Of(t.Elem())}
	case reflect.Map:
		return &Schema{Type: Types{"object"}, Additional: s.Of(t.Elem())}
	case reflect.Struct:
		return s.named(t, t.Name(), false)
	}
	return &Schema{} // an interface can be anything
}

// Patch returns the schema of a JSON merge patch (RFC 7396) of a type, under its own name. All fields are optional,
// and null removes those that the type can omit.
func (s *Schemas) Patch(t reflect.Type, name string) *Schema { return s.named(t, name, true) }

// Part returns the schema of a type with all fields optional, under its own name.
func (s *Schemas) Part(t reflect.Type, name string) *Schema {
	ref := s.named(t, name, false)
	s.Made.Get(name).Required = nil
	return ref
}

// named returns a reference to the schema of the struct t, and adds that schema to s.Made under name on first use.
// With patch, the schema describes a merge patch of t. It panics if the name is used for something else.
func (s *Schemas) named(t reflect.Type, name string, patch bool) *Schema {
	ref := &Schema{Ref: "#/components/schemas/" + name}
	if s.types == nil {
		s.types = map[string]schemaSource{}
	}
	source := schemaSource{t, patch}
	if registered, ok := s.types[name]; ok {
		if registered != source {
			panic("two types are called " + name + " in the description: one needs another name")
		}
		return ref
	}
	s.types[name] = source
	schema := &Schema{Type: Types{"object"}, Description: s.Words[name].Description}
	s.Made.Put(name, schema) // before its fields, which may refer to it
	s.addFields(schema, t, name, patch)
	return ref
}

// addFields adds the JSON fields of the struct t to the properties of object, whose name is schemaName.
// With patch, object describes a merge patch, in which no field is required.
func (s *Schemas) addFields(object *Schema, t reflect.Type, schemaName string, patch bool) {
	for i := range t.NumField() {
		goField := t.Field(i)
		name, options, _ := strings.Cut(goField.Tag.Get("json"), ",")
		if goField.Anonymous && name == "" { // encoding/json inlines the fields of an embedded struct
			embedded := goField.Type
			if embedded.Kind() == reflect.Pointer {
				embedded = embedded.Elem()
			}
			s.addFields(object, embedded, schemaName, patch)
			continue
		}

		if name == "-" || !goField.IsExported() {
			continue
		}
		if name == "" {
			name = goField.Name
		}
		if s.Words[schemaName+"."+name].Absent { // the Go type has the field, but this body must not
			continue
		}

		optional := slices.Contains(strings.Split(options, ","), "omitempty") || slices.Contains(strings.Split(options, ","), "omitzero")
		field := s.field(goField.Type, schemaName, name)
		nullRemoves := patch && optional
		nilIsSent := !patch && !optional && goField.Type.Kind() == reflect.Pointer
		if nullRemoves || nilIsSent {
			field = nullable(field)
		}
		field.OmitEmpty = optional && slices.Contains(field.Type, "null")
		if !optional && !patch {
			object.Required = append(object.Required, name)
		}
		object.Properties.Put(name, field)
	}
}

// field returns the schema of a field: that of its type, refined by its word.
func (s *Schemas) field(t reflect.Type, owner, name string) *Schema {
	field := s.Of(t)
	word, ok := s.Words.Find(owner+"."+name, name)
	if !ok {
		s.Missing = append(s.Missing, owner+"."+name)
		return field
	}
	if word.Type != nil && field.Type != nil && !slices.Equal(word.Type, field.Type) && !slices.Equal(word.Type, nullable(field).Type) {
		s.Missing = append(s.Missing, owner+"."+name+" (the word for "+name+" means another type)")
	}
	return refine(&word, field)
}

// refine returns the hand-written schema of a field, with its gaps filled from the schema derived from the Go type.
func refine(written, derived *Schema) *Schema {
	out := *written

	if out.Type == nil {
		out.Type = derived.Type
	}
	// The derived format, such as int64, fits only the derived type, and yields to a written format, pattern or enum.
	hasOwnFormat := out.Format != "" || out.Pattern != "" || out.Enum != nil
	if !hasOwnFormat && len(derived.Type) > 0 && out.Type[0] == derived.Type[0] {
		out.Format = derived.Format
	}
	if out.Ref == "" {
		out.Ref = derived.Ref
	}
	if out.Ref != "" { // the referenced schema gives the type
		out.Type, out.Format = nil, ""
	}
	if out.Minimum == nil {
		out.Minimum = derived.Minimum
	}

	if derived.Items != nil {
		items := *derived.Items
		if out.Items != nil {
			items = *refine(out.Items, derived.Items)
		}
		out.Items = &items
	}
	if out.Additional == nil {
		out.Additional = derived.Additional
	}
	return &out
}

// nullable returns a schema that also allows null.
func nullable(of *Schema) *Schema {
	out := *of
	if out.Type != nil && !slices.Contains(out.Type, "null") {
		out.Type = append(slices.Clone(out.Type), "null")
	}
	if out.Enum != nil {
		out.Enum = append(slices.Clone(out.Enum), nil)
	}
	return &out
}

// Close refuses unknown fields in a schema and all schemas that it refers to.
func (s *Schemas) Close(from *Schema) { s.refuseUnknown(from, map[string]bool{}) }

// refuseUnknown sets additionalProperties to false in all object schemas that schema reaches, unless they set it
// themselves. seen has the named schemas that were visited, because references may form a cycle.
func (s *Schemas) refuseUnknown(schema *Schema, seen map[string]bool) {
	if schema == nil {
		return
	}
	if name, ok := strings.CutPrefix(schema.Ref, "#/components/schemas/"); ok && !seen[name] {
		seen[name] = true
		s.refuseUnknown(s.Made.Get(name), seen)
	}
	if schema.Properties != nil && schema.Additional == nil {
		schema.Additional = false
	}
	for _, property := range schema.Properties {
		s.refuseUnknown(property.Value, seen)
	}
	s.refuseUnknown(schema.Items, seen)
}

// Find returns the word for the first name that is defined.
func (w Words) Find(names ...string) (word Schema, ok bool) {
	for _, name := range names {
		if word, ok = w[name]; ok {
			break
		}
	}
	return word, ok
}
