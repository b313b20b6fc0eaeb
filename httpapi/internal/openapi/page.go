package openapi

import (
	"bytes"
	"crypto/sha256"
	_ "embed" // for the page and its style
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

//go:embed page.html
var pageHTML string

//go:embed page.css
var pageCSS string

// Page renders the document as one HTML file without scripts or external content. The policy is the
// Content-Security-Policy that allows exactly that.
func Page(doc *Document) (page []byte, policy string, err error) {
	t, err := template.New("page").Funcs(template.FuncMap{
		"css":        func() template.CSS { return template.CSS(pageCSS) },
		"chapters":   func() []chapter { return chapters(doc) },
		"failures":   func() []answer { return failures(doc) },
		"field":      newField,
		"required":   func(s *Schema, name string) bool { return slices.Contains(s.Required, name) },
		"name":       refName,
		"kind":       kind,
		"limits":     limits,
		"example":    example,
		"pieces":     pieces,
		"paragraphs": paragraphs,
	}).Parse(pageHTML)
	if err != nil {
		return nil, "", err
	}

	var b bytes.Buffer
	if err := t.Execute(&b, doc); err != nil {
		return nil, "", err
	}

	sum := sha256.Sum256([]byte(pageCSS))
	policy = "default-src 'none'; style-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) +
		"'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
	return b.Bytes(), policy, nil
}

// chapter is a tag with its operations.
type chapter struct {
	Tag        Tag
	Operations []operation
}

// operation is an operation as the page shows it.
type operation struct {
	*Operation
	Method, Path string
	Own          []*Parameter // without headers
	Headers      []string
	Answers      []answer // successful ones
	Failures     []answer
	Curl         string
}

// answer is the answer with one status.
type answer struct {
	Status      string
	Title, Text string
	Description string
	Response    *Response
	Codes       []string
}

// chapters groups the document's operations by tag, in the order of the tags. Tags without operations are left out.
func chapters(doc *Document) (all []chapter) {
	for _, tag := range doc.Tags {
		current := chapter{Tag: tag}
		for _, path := range doc.Paths {
			for _, method := range *path.Value {
				if slices.Contains(method.Value.Tags, tag.Name) {
					current.Operations = append(current.Operations, newOperation(doc, path.Name, method.Name, method.Value))
				}
			}
		}
		if current.Operations != nil {
			all = append(all, current)
		}
	}
	return all
}

// newOperation prepares an operation for the page. It separates headers from other parameters, and successful answers
// from failures. Each failure gets those of the operation's error codes that have its status.
func newOperation(doc *Document, path, method string, op *Operation) operation {
	view := operation{Operation: op, Path: path, Method: method, Curl: curl(path, method, op)}
	for _, param := range op.Parameters {
		if param.Ref != "" { // only headers are shared components
			view.Headers = append(view.Headers, refName(param.Ref))
			continue
		}
		view.Own = append(view.Own, param)
	}
	for _, response := range op.Responses {
		shown := newAnswer(response.Name, response.Value)
		if response.Value.Ref == "" { // only failures are shared components
			view.Answers = append(view.Answers, shown)
			continue
		}
		// A shared failure lists its error codes in its description, each as "`code`:".
		for _, code := range op.Codes {
			if strings.Contains(doc.Components.Responses.Get(refName(response.Value.Ref)).Description, "`"+code+"`:") {
				shown.Codes = append(shown.Codes, code)
			}
		}
		view.Failures = append(view.Failures, shown)
	}
	return view
}

func newAnswer(status string, r *Response) answer {
	n, _ := strconv.Atoi(status)
	a := answer{Status: status, Title: http.StatusText(n), Description: r.Description, Response: r, Text: "No body."}
	if r.Description != a.Title && r.Description != "" {
		a.Text = r.Description
	}
	return a
}

// failures returns the error answers, one for each status.
func failures(doc *Document) (all []answer) {
	done := map[int]bool{}
	for _, r := range doc.Components.Responses {
		if !done[r.Value.Status] {
			done[r.Value.Status] = true
			all = append(all, newAnswer(strconv.Itoa(r.Value.Status), r.Value))
		}
	}
	return all
}

// curl returns an example command line for an operation, such as curl -X DELETE 'http://127.0.0.1:5454/v1/session'.
// It has the required query parameters, and the first example of a JSON body.
func curl(path, method string, op *Operation) string {
	var b strings.Builder
	b.WriteString("curl")

	var query []string
	for _, param := range op.Parameters {
		switch {
		case param.In == "path":
			path = strings.ReplaceAll(path, "{"+param.Name+"}", exampleValue(param))
		case param.In == "query" && param.Required:
			query = append(query, param.Name+"="+exampleValue(param))
		}
	}

	body := ""
	if op.Body != nil {
		for _, media := range op.Body.Content {
			data, err := json.Marshal(media.Value.Example)
			if strings.HasSuffix(media.Name, "json") && media.Value.Example != nil && err == nil {
				body = fmt.Sprintf(" -H 'Content-Type: %s' -d '%s'", media.Name, strings.ReplaceAll(string(data), "'", `'\''`))
				break
			}
		}
	}

	impliedMethod := "get" // what curl uses without -X
	if body != "" {
		impliedMethod = "post"
	}
	if method != impliedMethod {
		b.WriteString(" -X " + strings.ToUpper(method))
	}
	if query != nil {
		path += "?" + strings.Join(query, "&")
	}
	return b.String() + body + " 'http://127.0.0.1:5454" + path + "'"
}

// exampleValue returns an example value of a parameter.
func exampleValue(p *Parameter) string {
	if p.Schema != nil && len(p.Schema.Examples) > 0 {
		return fmt.Sprint(p.Schema.Examples[0])
	}
	return strings.ToUpper(p.Name)
}

// fieldView is a field, a parameter or a header.
type fieldView struct {
	ID, Name    string
	Schema      *Schema
	Description string
	Required    bool
}

func newField(id, name string, s *Schema, description string, required bool) fieldView {
	return fieldView{ID: id, Name: name, Schema: s, Description: description, Required: required}
}

func refName(ref string) string { return ref[strings.LastIndex(ref, "/")+1:] }

// kind describes the type of a value for the page, such as "read | write", "date-time" or "integer or null".
func kind(s *Schema) string {
	types := slices.Clone(s.Type)
	switch {
	case s.Enum != nil && len(s.Enum) < 8: // few enough to list
		var values []string
		for _, v := range s.Enum {
			data, err := json.Marshal(v)
			if err != nil || v == "" {
				continue
			}
			values = append(values, strings.Trim(string(data), `"`))
		}
		return strings.Join(values, " | ")
	case len(types) == 0:
		return "anything"
	case s.Format != "" && types[0] == "string":
		types[0] = s.Format
	}
	return strings.Join(types, " or ")
}

// limits describes the limits, the default and an example of a value, such as "1 to 1,000; 100 if not given".
func limits(s *Schema) string {
	var phrases []string
	switch {
	case s.Minimum != nil && s.Maximum != nil:
		phrases = append(phrases, fmt.Sprintf("%s to %s", withCommas(*s.Minimum), withCommas(*s.Maximum)))
	case s.Minimum != nil && *s.Minimum > 0: // every unsigned number has the minimum 0, which is not worth showing
		phrases = append(phrases, "from "+withCommas(*s.Minimum))
	}

	if s.Default != nil {
		phrases = append(phrases, fmt.Sprintf("%v if not given", s.Default))
	}
	if s.MaxLength > 0 {
		phrases = append(phrases, "at most "+withCommas(int64(s.MaxLength))+" characters")
	}
	if s.MaxItems > 0 {
		phrases = append(phrases, "at most "+withCommas(int64(s.MaxItems)))
		if s.Items != nil && s.Items.MaxLength > 0 {
			phrases = append(phrases, "each of at most "+withCommas(int64(s.Items.MaxLength))+" characters")
		}
	}

	for _, schema := range []*Schema{s, s.Items} {
		if schema != nil && len(schema.Examples) > 0 {
			phrases = append(phrases, fmt.Sprintf("such as %v", schema.Examples[0]))
		}
	}
	return strings.Join(phrases, "; ")
}

// withCommas writes a number with thousands separators.
func withCommas(n int64) string {
	text := strconv.FormatInt(n, 10)
	for i := len(text) - 3; i > 0 && text[i-1] != '-'; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// example writes an example as indented JSON.
func example(v any) (string, error) {
	if text, ok := v.(string); ok {
		return text, nil
	}
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	err := enc.Encode(v)
	return strings.TrimSuffix(b.String(), "\n"), err
}

// piece is a part of a path or text.
type piece struct {
	Text                  string
	Variable, Code, Break bool // Break: a line may break before it
}

// pieces splits a path at its slashes and marks its variables.
func pieces(path string) (all []piece) {
	for part := range strings.SplitSeq(strings.TrimPrefix(path, "/"), "/") {
		if strings.HasPrefix(part, "{") {
			all = append(all, piece{Text: "/", Break: true}, piece{Text: part, Variable: true})
			continue
		}
		all = append(all, piece{Text: "/" + part, Break: true})
	}
	return all
}

// paragraphs splits a text at its empty lines and marks code in backquotes.
func paragraphs(text string) (all [][]piece) {
	for p := range strings.SplitSeq(text, "\n\n") {
		var line []piece
		for i, part := range strings.Split(p, "`") {
			if part != "" {
				line = append(line, piece{Text: part, Code: i%2 == 1})
			}
		}
		if line != nil {
			all = append(all, line)
		}
	}
	return all
}
