package page

import (
	"encoding"
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"todod/httpapi/api"
)

// wireTypes has the type of the API for each interface of types.ts.
var wireTypes = map[string]any{
	"Fields": api.EntryPatch{}, "Entry": api.Entry{}, "List": api.List{}, "ListFields": api.ListPatch{}, "Preferences": api.Preferences{},
	"Place": api.Place{}, "Item": api.BatchChange{}, "Member": api.Member{}, "Cluster": api.Cluster{}, "Part": api.QuickPart{},
	"Quick": api.QuickResult{}, "Problem": api.Problem{}, "Comment": api.Comment{}, "Attachment": api.Attachment{},
}

var (
	comment   = regexp.MustCompile(`//.*|/\*\*.*?\*/`)
	declared  = regexp.MustCompile(`(?s)export interface (\w+)(?: extends (\w+))? (\{.*?\n\})`)
	property  = regexp.MustCompile(`^\s*(\w+)(\??): `)
	wordUnion = regexp.MustCompile(`^"\w*"( \| "\w*")*$`)
)

// typeChecker compares types of TypeScript, given as their source, with what encoding/json makes of types of Go.
type typeChecker struct {
	*testing.T
	interfaces map[string]string
}

// Every field that the page uses exists in the API with that JSON type, and is optional if the API may leave it out.
func TestTypesMatchTheAPI(t *testing.T) {
	source, err := os.ReadFile("src/base/types.ts")
	if err != nil {
		t.Fatal(err)
	}
	c := typeChecker{t, map[string]string{}}
	for _, m := range declared.FindAllStringSubmatch(comment.ReplaceAllString(string(source), ""), -1) {
		c.interfaces[m[1]] = strings.TrimSuffix(m[3], "}") + strings.TrimPrefix(c.interfaces[m[2]], "{")
		if m[2] == "" {
			c.interfaces[m[1]] = m[3]
		}
		if wireTypes[m[1]] == nil && m[1] != "InitialData" { // the document embeds it
			t.Errorf("add the interface %s to wireTypes", m[1])
		}
	}
	for name, value := range wireTypes {
		c.check(name, name, reflect.TypeOf(value))
	}
}

func (c typeChecker) check(path, ts string, typ reflect.Type) {
	if typ.Kind() == reflect.Pointer {
		ts, typ = strings.TrimSuffix(ts, " | null"), typ.Elem()
	}
	if body, ok := c.interfaces[ts]; ok {
		ts = body
	}
	kind := typ.Kind()
	switch item, isArray := strings.CutSuffix(ts, "[]"); {
	case ts == "string" || wordUnion.MatchString(ts):
		if kind == reflect.String || typ.Implements(reflect.TypeFor[encoding.TextMarshaler]()) {
			return
		}
	case ts == "number" && reflect.Int <= kind && kind <= reflect.Float64, (ts == "boolean" || ts == "true") && kind == reflect.Bool:
		return
	case typ == reflect.TypeFor[json.RawMessage]() && strings.HasSuffix(ts, "}"): // any object
		return
	case isArray && kind == reflect.Slice:
		c.check(path+"[]", item, typ.Elem())
		return
	case strings.HasSuffix(ts, "}") && kind == reflect.Struct:
		c.checkFields(path, ts, typ)
		return
	}
	c.Errorf("%s is %s in the page and %s in the API", path, ts, typ)
}

func (c typeChecker) checkFields(path, body string, typ reflect.Type) {
	fields := map[string]reflect.StructField{}
	for _, f := range reflect.VisibleFields(typ) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		fields[name] = f
	}
	for _, member := range members(body) {
		m := property.FindStringSubmatch(member)
		if m == nil {
			c.Fatalf("%s: cannot read %q", path, member)
		}
		f, ok := fields[m[1]]
		if !ok {
			c.Errorf("%s.%s is not in %s", path, m[1], typ)
			continue
		}
		if m[2] == "" && strings.Contains(f.Tag.Get("json"), ",omit") {
			c.Errorf("%s.%s must be optional, because %s may leave it out", path, m[1], typ)
		}
		c.check(path+"."+m[1], strings.TrimSpace(member[len(m[0]):]), f.Type)
	}
}

// members splits an object type at its own semicolons.
func members(body string) (all []string) {
	depth, from := 0, 1
	for i, c := range body {
		switch c {
		case '{':
			depth++
		case '}':
			depth--
		}
		if c == ';' && depth == 1 || depth == 0 {
			if member := body[from:i]; strings.TrimSpace(member) != "" {
				all = append(all, member)
			}
			from = i + 1
		}
	}
	return all
}
