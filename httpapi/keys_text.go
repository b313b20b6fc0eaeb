package httpapi

import (
	"bytes"
	"errors"
	"mime"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
)

const putTextDoc = "The body may also be text: the first line is the title, and the rest is the notes. " +
	"That is the same write as patchKey with create, so the other fields stay, and it needs cluster version 6. " +
	"Text needs `raw=true` if it begins like JSON or like a form with a field of an entry, " +
	"as `{`, `[`, `\"title\":` and `done=` do, also after white space, quotes or a byte order mark."

const getTextDoc = "With `raw=true`, the answer is `text/plain`. The schema describes only the JSON answer, " +
	"so that generated clients have a single type of result."

const rawDoc = "With `raw=true`, the entry is plain text: its title, a line break, and its notes. " +
	"A GET answers in that form, and a PUT reads its body so, whatever the Content-Type."

var errNotText = problem.New(api.CodeMediaType,
	`the body does not look like plain text: send {"title":"..."} with Content-Type: application/json, `+
		"or add ?raw to store it as text")

// putKey stores the body under the key in the path.
func putKey(req *request) error {
	op, err := req.readKeyBody()
	if err != nil {
		return err
	}
	return req.changeEntry(op)
}

// readKeyBody returns the operation of a PUT by key: a put for JSON, and a patch for text.
func (req *request) readKeyBody() (todo.Op, error) {
	raw := req.query.isRaw()
	if err := req.query.err; err != nil {
		return todo.Op{}, err
	}
	buf := req.s.buffer()
	defer req.s.release(buf)

	if !raw {
		var in api.EntryPatch
		switch err := req.readEdit(buf, &in); {
		case err == nil:
			return todo.Op{Kind: todo.Put, Fields: wire.WholeOf(&in)}, nil
		case !errors.Is(err, errNotTodo):
			return todo.Op{}, err
		case !mayBeText(req.r):
			return todo.Op{}, errNotText
		}
	}

	if err := req.isPlain(); err != nil {
		return todo.Op{}, err
	}
	if err := req.body(buf); err != nil { // buf may have its first bytes already
		return todo.Op{}, err
	}
	if !raw && looksLikeFields(buf.Bytes()) {
		return todo.Op{}, errNotText
	}
	return patchOfText(buf.String())
}

// isRaw reports whether the parameter raw is true. Unlike other flags it may stand without a value, as it does in Consul.
func (q *query) isRaw() bool {
	value, given := q.lookup("raw")
	return given && (value == "" || q.is("raw"))
}

// mayBeText reports whether the body has the type text/plain, curl's default type, or none. Browsers may send these too,
// because a PUT to another site always needs a preflight request.
func mayBeText(r *http.Request) bool {
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return kind == "text/plain" || hasDefaultType(r)
}

// looksLikeFields reports whether a body is probably JSON or a form. Some shells pass on the quotes around it, and some
// editors add a byte order mark.
func looksLikeFields(body []byte) bool {
	body = bytes.TrimLeftFunc(body, func(r rune) bool {
		return r == '\uFEFF' || unicode.In(r, unicode.White_Space, unicode.Quotation_Mark)
	})
	return startOfFields.Match(body)
}

// entryField matches the name of a field of an entry. It leaves out x, because x=1 is ordinary text.
var entryField = func() string {
	names := fieldNames(reflect.TypeFor[api.EntryPatch]())
	names = slices.DeleteFunc(names, func(name string) bool { return name == "x" })
	return "(" + strings.Join(names, "|") + ")"
}()

// listIndex matches the brackets with which forms send a list, as in tags[]=a.
const listIndex = `(\[\d*\]|%5[Bb]\d*%5[Dd])?`

var startOfFields = regexp.MustCompile("^(" + strings.Join([]string{
	`[{[]`,                    // JSON
	entryField + `["'”’]\s*:`, // JSON without its first brace
	entryField + `:\S`,        // what bash leaves of an object without quotes around it
	`(\w+=[^&\n]*&)*` + entryField + listIndex + `=`, // a form
}, "|") + ")")

// patchOfText returns the patch that stores the first line of a text as the title, and the rest as the notes.
func patchOfText(text string) (todo.Op, error) {
	if !utf8.ValidString(text) {
		return todo.Op{}, &todo.Invalid{Field: "body", Reason: "must be text in UTF-8: convert it, or attach it as a file"}
	}
	title, notes, _ := strings.Cut(text, "\n")
	title = strings.TrimSuffix(title, "\r")

	if inv, ok := errors.AsType[*todo.Invalid](todo.Title(title)); ok {
		advice := ": it is the first line of the text"
		if todo.Notes(text) == nil {
			advice += `, so change that line, or send JSON such as {"title":"...","notes":"..."}`
		}
		return todo.Op{}, &todo.Invalid{Field: inv.Field, Reason: inv.Reason + advice}
	}
	fields := wire.ChangeOf(&api.EntryPatch{Title: &title, Notes: &notes})
	return todo.Op{Kind: todo.Patch, Create: true, Fields: fields}, nil
}

// sendAsText answers with the title and the notes of an entry. The type and nosniff keep browsers from running it.
func (req *request) sendAsText(e *todo.Entry) error {
	return req.send(http.StatusOK, textPlain, []byte(e.Title+"\n"+e.More.Get().Notes))
}
