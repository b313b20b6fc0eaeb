package httpapi

import (
	"bytes"
	"context"
	"net/http"
	"net/url"
	"slices"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/httpapi/openapi"
	"todod/server"
)

// The paths of the to-dos that have keys, and of one of them. The key is the rest of the path, and may have slashes.
const (
	keysPath = "/v1/lists/{list}/keys"
	keyPath  = keysPath + "/{key}"
)

var (
	login = api.Entry{
		List:    "work",
		ID:      1,
		Title:   "Fix the login",
		Rev:     42,
		Created: exampleTime,
		Updated: exampleTime,
		More:    api.More{UID: "gh-12"},
	}

	keyParamWords = openapi.Words{
		"key": {
			Description: "The uid of the entry. It is the rest of the path, unescaped once, so a/b and a%2Fb are one key.",
			MinLength:   1,
			MaxLength:   todo.MaxUID,
			Examples:    []any{"gh-12"},
		},
		"prefix": {Description: "Only entries whose keys begin with this.", MaxLength: todo.MaxUID},
		"raw":    {Type: truth, Description: rawDoc},
	}
)

const loginText = "Fix the login\nIt fails with a long password."

const keyWriteDoc = "If-Match and If-None-Match compare with the entry of the key, and If-Match fails if there is none. " +
	"It needs cluster version 5."

const createDoc = "For a patch by key: create the entry, and its list, if the key is missing. Otherwise only the given fields change. " +
	"Without a title, a missing key gets 404. Needs cluster version 6."

var keyRoutes = []route{
	{http.MethodGet, keysPath, getKeys, append([]string{"prefix", "filter", "fields", "tz"}, pageParams...), about{
		id: "listKeys", who: reader, does: "Read a page of the entries that have keys",
		more: "They come in the byte order of their keys. An entry without a uid of its own is left out.\n\n" +
			"With filter, a page looks at no more than 20,000 entries. It can be short or even empty and still have a next one.",
		how: reads | sendsETag, words: keyParamWords, gives: api.Entries{List: "work", Rev: 42, Entries: []api.Entry{login}},
	}},
	{http.MethodGet, keyPath, getKey, []string{"consistency", "raw"}, about{
		id: "getKey", who: reader, does: "Read the entry with a key",
		more: "The key of an entry is its uid. A deleted or moved entry is not found.\n\n" + getTextDoc,
		how:  reads | sendsETag, words: keyParamWords, gives: login, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodPut, keyPath, putKey, slices.Concat(doParams, []string{"raw"}), about{
		id: "putKey", who: writer, does: "Replace or create the entry with a key",
		more: "JSON replaces the entry as putEntry does. " +
			"If there is none, it creates the entry, and its list if needed, and answers with 201. " +
			"With If-None-Match: * it only creates.\n\n" + putTextDoc + "\n\n" + keyWriteDoc,
		how: writes | sendsETag | upserts, words: keyParamWords,
		body: jsonOrText{api.NewEntry{Title: "Fix the login"}, loginText}, gives: login, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodPatch, keyPath, patchEntry, append([]string{"create"}, editParams...), about{
		id:    "patchKey",
		who:   writer,
		does:  "Change some fields of the entry with a key",
		more:  "It changes the entry as patchEntry does. With create, it creates a missing entry, and answers with 201.\n\n" + keyWriteDoc,
		how:   writes | sendsETag | upserts,
		words: keyParamWords,
		body:  patch{"EntryPatch", api.NewEntry{}, map[string]any{"done": true}},
		gives: login,
		fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodDelete, keyPath, deleteEntry, dropParams, about{
		id: "deleteKey", who: writer, does: "Delete the entry with a key",
		more: "It deletes the entry as deleteEntry does. purge leaves earlier entries with that key in the trash.\n\n" + keyWriteDoc,
		how:  writes | checksETag, words: keyParamWords, fails: []api.Code{api.CodeNotFound},
	}},
}

var keyWords = openapi.Words{
	"Command.key": {
		Description: "In place of id, for put, patch, delete and check: the uid of the entry. " +
			"Such a put creates the entry if there is none. " +
			"Needs cluster version 5.",
		MinLength: 1,
		MaxLength: todo.MaxUID,
	},
	"if_none_match": {Description: "Entity tags as in If-None-Match, for a command with key and for a check. " +
		"With *, the whole batch is refused if the key exists."},
	"create":          {Type: truth, Description: createDoc},
	"BatchChange.uid": {Description: "Of a delete: the uid that the entry had, if it had its own.", MaxLength: todo.MaxUID},
}

// noKey is the sentence for a key that names no to-do.
const noKey = "the list has no to-do with this key"

// parseKey unescapes and validates the key of a path.
func parseKey(escaped string) (string, error) {
	key, err := url.PathUnescape(escaped)
	if err != nil {
		return "", &todo.Invalid{Field: "key", Reason: "must be escaped as in a URL"}
	}
	return key, todo.Key(key)
}

// getKey sends the entry with the key in the path.
func getKey(req *request) error {
	raw := req.query.isRaw()
	return req.withKey(func(r *server.Reading, e *todo.Entry) error {
		if raw {
			return req.sendAsText(e)
		}
		return req.sendEntry(http.StatusOK, r.Epoch(), req.list, e)
	})
}

// withKey reads the entry with the key in the path, checks the conditions of the request, and calls send.
func (req *request) withKey(send func(*server.Reading, *todo.Entry) error) error {
	view, err := req.read(server.Linearizable)
	if err != nil {
		return err
	}
	defer view.Close()

	entry, ok := view.UID(req.list, req.key) // a key is stored as the entry's UID
	if !ok {
		return req.missingKey(view)
	}
	if err := req.checkPreconditions(view, true, entry.Rev); err != nil { // true: the entry exists
		return err
	}
	return send(view, &entry)
}

// missingKey returns the error for a read of a key that names no to-do.
func (req *request) missingKey(view *server.Reading) error {
	condition, err := conditions(req.r.Header)
	if err != nil {
		return err
	}
	if condition.Match != nil { // If-Match fails for a missing key
		return problem.Refusal(todo.Precondition)
	}
	if _, exists := view.List(req.list); !exists {
		return problem.NoList(view.View, req.list)
	}
	refusal := problem.Refusal(todo.NoEntry)
	refusal.Detail = noKey
	return refusal
}

// getKeys sends a page of the entries of a list, in the order of their keys.
func getKeys(req *request) error {
	prefix := param(&req.query, "prefix", "", keyPrefix)
	if req.query.hasSelection() { // a filter, a choice of fields or a zone
		return req.sendSelectedKeys(prefix)
	}

	limit := req.query.limit()
	hash := hashQuery("keys", prefix)
	after, err := req.query.cursor(hash)
	if err != nil {
		return err
	}
	after.queryHash = hash // the first page has no cursor, but needs the hash for the next one

	buf := req.s.buffer()
	defer req.s.release(buf)
	if err := req.readKeys(buf, prefix, limit, after); err != nil {
		return err
	}
	return req.send(http.StatusOK, applicationJSON, buf.Bytes())
}

// sendSelectedKeys sends a page in the order of the keys that is filtered, or reduced to some fields.
func (req *request) sendSelectedKeys(prefix string) error {
	const byKey = true
	c, err := req.parseSelection("keys/"+prefix, byKey)
	if err != nil {
		return err
	}
	return req.sendSelection(c, req.list, prefix)
}

// keyPrefix validates the beginning of a key. Unlike a key, it may be empty or end with a space.
func keyPrefix(text string) (string, error) {
	if len(text) > todo.MaxUID || !utf8.ValidString(text) {
		return "", &todo.Invalid{Field: "prefix", Reason: "must be valid UTF-8 of at most 255 bytes"}
	}
	return text, nil
}

// readKeys writes the JSON page of the entries whose keys begin with prefix into buf. The text of a cursor is the last
// key of its page. The view is closed before anything is sent, so that a slow client does not keep it open.
func (req *request) readKeys(buf *bytes.Buffer, prefix string, limit int, after cursor) error {
	view, err := req.read(server.Linearizable)
	if err != nil {
		return err
	}
	defer view.Close()

	listInfo, exists := view.List(req.list)
	if after.isStale(view.Epoch(), listInfo.Num) {
		return errStaleCursor
	}
	if err := req.checkPreconditions(view, exists, listInfo.Rev); err != nil {
		return err
	}

	view.LimitPages(context.Background(), pageBytes)
	b := wire.BeginEntries(buf.AvailableBuffer(), req.list, listInfo.Rev)
	lastKey := ""
	more := view.PageOfKeys(req.list, prefix, after.text, limit, func(e *todo.Entry) {
		b = wire.AppendNext(b, view.Epoch(), req.list, e)
		lastKey = e.More.UID
	})

	next := ""
	if more {
		next = cursor{epoch: view.Epoch(), queryHash: after.queryHash, listNum: listInfo.Num, text: lastKey}.String()
	}
	buf.Write(append(wire.EndEntries(b, next), '\n'))
	return nil
}
