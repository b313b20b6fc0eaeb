package format

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"
	"golang.org/x/net/html"

	"todod/httpapi/internal/intake"
)

// document is the JSON of another program, whose parts refer to each other. It records which values a reader has used. All others
// are reported, so a reader cannot lose a value silently.
type document struct {
	in    *input
	text  string
	used  []byte // a bit for each byte of text, set where a used value begins
	lines []int  // the line at each multiple of lineStep
}

const lineStep = 4096

// value is a value of a document. A missing value reads as empty.
type value struct {
	doc    *document
	raw    string
	offset int
}

// document reads the whole file as JSON into in.doc, and returns its top-level value.
func (in *input) document() (value, error) {
	raw, err := readWhole(in.src, in.Job, "the JSON of another program")
	if err != nil {
		return value{}, err
	}
	if err := in.src.Check(1, raw); err != nil {
		return value{}, faultOf(err)
	}
	if syntax := syntaxError(raw); syntax != nil {
		return value{}, fatalFault(1+bytes.Count(raw[:syntax.Offset], []byte{'\n'}), "must be JSON: %s", syntax)
	}
	if bytes.Count(raw, []byte{'{'}) > maxObjects {
		return value{}, fatalFault(1, "the file has more than %d JSON objects: export fewer lists at a time", maxObjects)
	}

	in.doc = &document{in: in, text: string(raw), used: make([]byte, len(raw)/8+1)} // a bit for each byte
	// Record the line at which each block begins, so that the line of a value is found quickly.
	line := 1
	for block := range slices.Chunk(raw, lineStep) {
		in.doc.lines = append(in.doc.lines, line)
		line += bytes.Count(block, []byte{'\n'})
	}
	return in.doc.root(), nil
}

func (d *document) root() value {
	raw := strings.TrimLeft(d.text, " \t\r\n")
	return value{d, raw, len(d.text) - len(raw)}
}

// get returns the value at a path of keys that are separated by dots.
func (v value) get(path string) value {
	if !v.isObject() {
		return value{}
	}
	return v.part(gjson.Get(v.raw, path))
}

func (v value) part(r gjson.Result) value { return value{v.doc, r.Raw, v.offset + r.Index} }
func (v value) isObject() bool            { return strings.HasPrefix(v.raw, "{") }
func (v value) isArray() bool             { return strings.HasPrefix(v.raw, "[") }

// members yields the keys and values of an object, or the elements of an array with the key "".
func (v value) members(yield func(string, value) bool) {
	if v.isObject() || v.isArray() {
		gjson.Parse(v.raw).ForEach(func(key, r gjson.Result) bool { return !v.doc.in.stopped && yield(key.Str, v.part(r)) })
	}
}

// each yields the objects of the array at a path, or of v itself if the path is "".
func (v value) each(path string) iter.Seq[value] {
	if path != "" {
		v = v.get(path)
	}
	return func(yield func(value) bool) {
		for _, item := range v.members {
			if !v.isArray() || item.isObject() && !yield(item) {
				return
			}
		}
	}
}

// groupBy groups the objects of the array at a path by their value at key.
func (v value) groupBy(path, key string) map[string][]value {
	groups := map[string][]value{}
	for item := range v.each(path) {
		if id := item.get(key).text(); id != "" {
			groups[id] = append(groups[id], item)
		}
	}
	return groups
}

// claim removes a group from an index and returns it. Repeated ids in a file thus cannot multiply its content.
func claim(index map[string][]value, id string) []value {
	defer delete(index, id)
	return index[id]
}

// valuesByID maps the ids of the objects of the array at a path to their values at name.
func (v value) valuesByID(path, id, name string) map[string]value {
	all := map[string]value{}
	for item := range v.each(path) {
		if found := item.get(name); len(found.raw) <= 1000 {
			all[item.get(id).text()] = found
		}
	}
	return all
}

// inOrder sorts objects by the number that rank returns.
func inOrder(all []value, rank func(value) float64) []value {
	ranks := make(map[int]float64, len(all))
	for _, v := range all {
		ranks[v.offset] = rank(v)
	}
	slices.SortStableFunc(all, func(a, b value) int { return cmp.Compare(ranks[a.offset], ranks[b.offset]) })
	return all
}

func numberAt(key string) func(value) float64 {
	return func(v value) float64 { return v.get(key).number() }
}

// markUsed marks the value as used, with all that it contains.
func (v value) markUsed() {
	if v.raw != "" {
		v.doc.used[v.offset/8] |= 1 << (v.offset % 8)
	}
}

// peek returns a string, a number or a boolean as text, and does not mark it as used.
func (v value) peek() string {
	if v.isObject() || v.isArray() {
		return ""
	}
	return gjson.Parse(v.raw).String()
}

// parsed converts a value, and marks it as used if that succeeds.
func parsed[T any](v value, parse func(string) (T, bool)) (zero T) {
	result, ok := parse(v.peek())
	if !ok {
		return zero
	}
	v.markUsed()
	return result
}

func (v value) text() string {
	return parsed(v, func(s string) (string, bool) { return strings.Clone(s), s != "" })
}

func (v value) truth() bool { return parsed(v, parseTruth) }

func (v value) number() float64 {
	return parsed(v, func(s string) (n float64, ok bool) {
		ok = s != "" && json.Unmarshal([]byte(s), &n) == nil
		return n, ok
	})
}

// oneOf looks a value up, in lower case.
func oneOf[T any](v value, table map[string]T) T {
	return parsed(v, func(s string) (T, bool) { result, ok := table[strings.ToLower(s)]; return result, ok })
}

// time reads an instant. The zone of the import applies if it has no offset.
func (v value) time() time.Time {
	return parsed(v, func(s string) (time.Time, bool) {
		if at, err := time.Parse(time.RFC3339, s); err == nil || s == "" {
			return at, err == nil
		}
		order := orderNames[v.doc.in.DateOrder]
		w, can, ok := parseWall(s, order)
		return w.instant(v.doc.in.Zone), ok && (can != intake.EitherFirst || order != unknownOrder)
	})
}

func (v value) line() int {
	return v.doc.lines[v.offset/lineStep] + strings.Count(v.doc.text[v.offset-v.offset%lineStep:v.offset], "\n")
}

// isEmpty reports whether a value holds only nulls, zeros, empty strings and false, down to a depth.
func (v value) isEmpty(depth int) bool {
	for _, inner := range v.members {
		if depth == 0 || !inner.isEmpty(depth-1) {
			return false
		}
	}
	return slices.Contains([]string{"", "0", "false", "0001-01-01T00:00:00Z"}, v.peek())
}

// findUnread reports the JSON values that the reader has not used and that are not empty. d.used has a bit for each
// byte of the text, which is set where a used value begins.
func (d *document) findUnread(in *input) {
	var walk func(path string, v value)
	walk = func(path string, v value) {
		end := v.offset + len(v.raw)
		firstUsed := v.offset
		for firstUsed < end && d.used[firstUsed/8]&(1<<(firstUsed%8)) == 0 {
			firstUsed++
		}

		const emptyDepth = 4 // a value that is nested deeper counts as filled
		switch {
		case firstUsed == v.offset: // used as a whole
		case firstUsed < end || v.offset == d.root().offset: // partly used, or the root: look at each member
			for key, inner := range v.members {
				walk(strings.Trim(path+"."+key, "."), inner)
			}
		case !v.isEmpty(emptyDepth):
			in.leaveOut(path, cmp.Or(v.peek(), v.raw))
		}
	}
	walk("", d.root())
}

// plainText converts the HTML of a description to text. It keeps the addresses of links and pictures, and check boxes:
// `<a href="URL">map</a>` gives "map (URL)". A text that does not begin with a tag is returned as it is.
func plainText(source string) string {
	if !strings.HasPrefix(strings.TrimSpace(source), "<") {
		return source
	}

	var b strings.Builder
	link := ""      // the address of the last link
	hidden := false // inside a style or a script
	for tokens := html.NewTokenizer(strings.NewReader(source)); tokens.Next() != html.ErrorToken; {
		token := tokens.Token()
		isEndTag := token.Type == html.EndTagToken
		switch {
		case token.Type == html.TextToken && !hidden:
			b.WriteString(token.Data)
		case token.Data == "style" || token.Data == "script":
			hidden = token.Type == html.StartTagToken
		case token.Data == "a" && isEndTag && !strings.HasSuffix(b.String(), link): // unless the text is the address
			b.WriteString(" (" + link + ")")
			link = ""
		case token.Data == "td" && isEndTag:
			b.WriteString(" ")
		case token.Data == "br", isEndTag && intake.Among("|p|div|li|tr|pre|h1|h2|h3|h4|", token.Data) &&
			!strings.HasSuffix(b.String(), "\n"):
			b.WriteString("\n")
		}

		for _, attr := range token.Attr {
			switch attr.Key {
			case "href":
				link = attr.Val
			case "src":
				b.WriteString(attr.Val)
			case "data-checked":
				box := "[ ] "
				if attr.Val == "true" {
					box = "[x] "
				}
				b.WriteString(box)
			}
		}
	}
	return b.String()
}

// syntaxError returns the first fault in a JSON text, or nil.
func syntaxError(raw []byte) *json.SyntaxError {
	if json.Valid(raw) {
		return nil
	}
	err := json.Unmarshal(raw, new(any)) // only Unmarshal tells the position
	syntax, _ := errors.AsType[*json.SyntaxError](err)
	return syntax
}
