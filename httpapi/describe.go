package httpapi

import (
	"encoding/json"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
)

// describe makes the OpenAPI document of the routes.
func describe(table []route) *openapi.Document {
	doc, _ := describeAndCheck(table)
	return doc
}

// describer builds the document.
type describer struct {
	doc     *openapi.Document
	schemas openapi.Schemas
	missing []string // descriptions that are missing, a sentence each
	asked   []*openapi.Schema
}

// describeAndCheck makes the document and lists the descriptions that are missing.
func describeAndCheck(table []route) (*openapi.Document, []string) {
	d := &describer{doc: &openapi.Document{OpenAPI: openapi.Version, Info: info, Servers: []openapi.Server{{URL: "/"}}, Tags: chapters},
		schemas: openapi.Schemas{Words: glossary()}}
	d.components()
	for i := range table {
		d.route(&table[i])
	}
	// Request schemas forbid unknown fields. Response schemas stay open for fields of later versions.
	for _, s := range d.asked {
		d.schemas.Close(s)
	}
	allowReadOnly(d.schemas.Made)
	allowNull(d.schemas.Made)
	d.doc.Components.Schemas = d.schemas.Made
	for _, name := range d.schemas.Missing {
		d.noteMissing("the glossary has no word for the field %s", name)
	}
	return d.doc, d.missing
}

// allowNull lets every body with the fields of an entry have null where a patch may.
func allowNull(schemas openapi.Map[*openapi.Schema]) {
	patch := schemas.Get("EntryPatch")
	for _, name := range []string{"NewEntry", "AddEntry", "Command"} {
		body := schemas.Get(name)
		if patch == nil || body == nil {
			continue
		}
		for _, field := range patch.Properties {
			if same := body.Properties.Get(field.Name); same != nil {
				same.Type = field.Value.Type
				same.Enum = field.Value.Enum
			}
		}
	}
}

func (d *describer) noteMissing(format string, args ...any) {
	d.missing = append(d.missing, problem.New("", format, args...).Detail)
}

// components adds the headers and the error answers by status.
func (d *describer) components() {
	c := &d.doc.Components
	c.SecuritySchemes = securitySchemes
	for _, p := range requestHeaders {
		c.Parameters.Put(p.Name, &p)
	}
	for _, h := range responseHeaders {
		c.Headers.Put(h.Name, &openapi.Header{Description: h.Description, Schema: h.Schema})
	}

	d.schemas.Part(reflect.TypeFor[api.Entry](), "EntryPart") // the glossary refers to it
	problem := d.schemas.Of(reflect.TypeFor[api.Problem]())
	for _, status := range slices.Sorted(maps.Values(api.Statuses)) {
		var says []string
		for _, code := range slices.Sorted(maps.Keys(codeDescriptions)) {
			if api.Statuses[code] == status {
				says = append(says, "`"+string(code)+"`: "+codeDescriptions[code])
			}
		}

		r := &openapi.Response{Description: strings.Join(says, "\n\n"), Status: status}
		if status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable {
			r.Headers = headerRefs("Retry-After")
		}

		plain := *r
		r.Content.Put("application/problem+json", &openapi.MediaType{Schema: problem})
		plain.Content.Put("text/plain", &openapi.MediaType{Schema: &openapi.Schema{Type: openapi.Types{"string"}}})
		c.Responses.Put(failureName(status, asProblem), r)
		c.Responses.Put(failureName(status, asText), &plain)
	}

	for _, code := range slices.Sorted(maps.Keys(api.Statuses)) {
		if codeDescriptions[code] == "" {
			d.noteMissing("codeDescriptions has no sentence for the error code %s", code)
		}
	}
}

// The values of the second argument of failureName.
const asProblem, asText = true, false

// failureName returns the component name of the error response for a status, in problem or text form.
func failureName(status int, problem bool) string {
	name := strings.ReplaceAll(http.StatusText(status), " ", "")
	if !problem {
		name += "Text"
	}
	return name
}

// route describes one route.
func (d *describer) route(r *route) {
	where := r.method + " " + r.path
	if r.id == "" || r.does == "" {
		d.noteMissing("%s has no description: give its row an about{id, does, ...}, as its neighbours have", where)
	}
	if r.how&webDAV != 0 {
		return
	}

	op := &openapi.Operation{
		ID:          r.id,
		Tags:        []string{r.chapter()},
		Summary:     r.does,
		Description: r.more,
		Parameters:  d.parameters(r, where),
		Security:    r.security(),
	}
	if r.ends != nil {
		op.Deprecated = true
		op.Description = strings.TrimSpace(r.ends.text() + "\n\n" + r.more)
		if r.ends.until.Sub(r.ends.since) < noticePeriod {
			d.noteMissing("%s ends sooner than a year after it was deprecated", where)
		}
	}

	if r.body != nil {
		op.Body = &openapi.Body{Required: isV1(r.path), Content: d.content(r.body, r.words)}
		if r.method != http.MethodPatch {
			op.Body.Content = slices.DeleteFunc(op.Body.Content, func(m openapi.Member[*openapi.MediaType]) bool {
				return m.Name == "application/merge-patch+json"
			})
		}
		for _, m := range op.Body.Content {
			d.asked = append(d.asked, m.Value.Schema)
		}
	}

	d.addResponses(op, r)

	item := d.doc.Paths.Get(r.path)
	if item == nil {
		item = &openapi.PathItem{}
		d.doc.Paths.Put(r.path, item)
	}
	item.Put(strings.ToLower(r.method), op)
}

// addResponses adds the successful responses of a route to its OpenAPI operation, and then one response for each
// status of its error codes.
func (d *describer) addResponses(op *openapi.Operation, r *route) {
	op.Responses.Put(strconv.Itoa(r.answers()), d.answer(r))
	if r.how&upserts != 0 {
		creates := *r
		creates.status = http.StatusCreated
		creates.how |= located
		op.Responses.Put("201", d.answer(&creates))
	}
	if r.how&(tagged|fixed) != 0 && r.method == http.MethodGet {
		op.Responses.Put("304", &openapi.Response{
			Description: "The current state has one of the tags of If-None-Match.",
			Headers:     headerRefs("ETag"),
		})
	}

	codes := r.codes()
	statuses := map[int]bool{}
	for _, code := range codes {
		op.Codes = append(op.Codes, string(code))
		statuses[api.Statuses[code]] = true
	}
	for _, status := range slices.Sorted(maps.Keys(statuses)) {
		op.Responses.Put(strconv.Itoa(status), &openapi.Response{Ref: "#/components/responses/" + failureName(status, isV1(r.path))})
	}
}

// answers returns the status of a successful answer.
func (r *route) answers() int {
	switch {
	case r.status != 0:
		return r.status
	case r.gives == nil:
		return http.StatusNoContent
	}
	return http.StatusOK
}

func (d *describer) answer(r *route) *openapi.Response {
	out := &openapi.Response{Description: http.StatusText(r.answers()), Headers: headerRefs(r.headers()...)}
	if r.gives != nil {
		out.Content = d.content(r.gives, r.words)
	}
	return out
}

// content describes a body by its example.
func (d *describer) content(like any, words openapi.Words) (out openapi.Map[*openapi.MediaType]) {
	str := openapi.Types{"string"}
	switch like := like.(type) {
	case text:
		out.Put("text/plain", &openapi.MediaType{Schema: &openapi.Schema{Type: str}, Example: string(like)})
	case jsonOrText: // JSON comes first, because some generators take the first type
		out = append(d.content(like.json, words), d.content(like.text, words)...)
	case formats:
		for _, kind := range slices.Sorted(maps.Keys(like)) {
			m := &openapi.MediaType{Schema: &openapi.Schema{Type: str}}
			if like[kind] != "" {
				m.Example = like[kind]
			} else {
				m.Schema = &openapi.Schema{} // JSON Schema cannot describe bytes
			}
			out.Put(kind, m)
		}
	case stream:
		out.Put("text/event-stream", &openapi.MediaType{Schema: &openapi.Schema{Type: str},
			Event: d.schemas.Of(reflect.TypeOf(like.of)), Example: "retry: 1000\n\n" + exampleEvent(like.of)})
	case form:
		out.Put("application/x-www-form-urlencoded", d.form(like, words))
	case patch:
		schema := d.schemas.Patch(reflect.TypeOf(like.of), like.name)
		out.Put("application/merge-patch+json", &openapi.MediaType{Schema: schema, Example: like.example})
		out.Put("application/json", &openapi.MediaType{Schema: schema, Example: like.example})
	case api.AddEntry: // title or quick is required, which the schema leaves out
		out.Put("application/json", &openapi.MediaType{Schema: d.schemas.Part(reflect.TypeOf(like), "AddEntry"), Example: like})
	default:
		out.Put("application/json", &openapi.MediaType{Schema: d.schemas.Of(reflect.TypeOf(like)), Example: like})
	}
	return out
}

var variable = regexp.MustCompile(`\{([^}]*)\}`)

// parameters returns the path, query and header parameters of a route.
func (d *describer) parameters(r *route, where string) (out []*openapi.Parameter) {
	for _, v := range variable.FindAllStringSubmatch(r.path, -1) {
		out = append(out, d.parameter(v[1], "path", true, r, where))
	}
	for _, name := range r.params {
		out = append(out, d.parameter(name, "query", slices.Contains(r.needs, name), r, where))
	}
	for _, name := range r.acceptedHeaders() {
		out = append(out, &openapi.Parameter{Ref: "#/components/parameters/" + name})
	}
	return out
}

func (d *describer) parameter(name, in string, required bool, r *route, where string) *openapi.Parameter {
	word, ok := r.words[name]
	if !ok {
		word, ok = d.schemas.Words.Find("?"+name, name)
	}
	if !ok {
		d.noteMissing("the glossary has no word for the parameter %s of %s", name, where)
	}
	schema := word
	if schema.Type == nil {
		schema.Type = openapi.Types{"string"}
	}
	schema.Description = ""
	return &openapi.Parameter{Name: name, In: in, Required: required, Description: word.Description, Schema: &schema}
}

func headerRefs(names ...string) (out openapi.Map[*openapi.Header]) {
	for _, name := range names {
		out.Put(name, &openapi.Header{Ref: "#/components/headers/" + name})
	}
	return out
}

// form describes parameters of a form.
func (d *describer) form(names form, words openapi.Words) *openapi.MediaType {
	schema := &openapi.Schema{Type: openapi.Types{"object"}}
	for _, name := range names {
		word, ok := words[name]
		if !ok {
			word = d.schemas.Words[name]
		}
		schema.Properties.Put(name, &word)
	}
	return &openapi.MediaType{Schema: schema}
}

// exampleEvent returns an example event.
func exampleEvent(of any) string {
	data, err := json.Marshal(of)
	if err != nil {
		return ""
	}
	return "id: 7.42\ndata: " + string(data) + "\n\n"
}
