package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"todod/fsm/todo"
	"todod/server"
)

// guards are the options with which some routes narrow, guard or preview a write.
var guards = []string{"dry_run", "filter", "ids", "if_match", "if_none_match"}

// checkUnreadOptions refuses the body of a write that takes none, if the body asks for something other than what would
// happen. That is the case if curl's -G was forgotten.
func (req *Request) checkUnreadOptions(route *Route) error {
	hasUnreadBody := route.Body == nil && req.HTTP.ContentLength != 0
	if !hasUnreadBody || route.Method == http.MethodGet || !IsV1(route.Path) {
		return nil
	}

	var body bytes.Buffer
	if err := req.ReadBody(&body); err != nil && err != ErrTooLarge { // such a long body is a file, and has no options
		return err
	}
	fields := bodyFields(req.HTTP.Header.Get("Content-Type"), body.Bytes())
	for _, name := range slices.Concat(guards, route.Params) {
		for _, value := range fields[name] {
			if !req.happensAnyway(name, value) {
				reason := "must not be in the body, which this route does not read: its query takes " + req.Query.knownNames()
				return &todo.Invalid{Field: name, Reason: reason}
			}
		}
	}
	return nil
}

// bodyFields returns the fields of a JSON object or of a form, as far as they can be read. A JSON null is left out.
func bodyFields(contentType string, body []byte) url.Values {
	if _, params, _ := mime.ParseMediaType(contentType); params["boundary"] != "" {
		if form, err := multipart.NewReader(bytes.NewReader(body), params["boundary"]).ReadForm(2 * MaxBody); err == nil {
			return form.Value // the limit keeps all of it in memory
		}
	}

	body = bytes.TrimSpace(bytes.TrimPrefix(body, []byte("\ufeff")))
	var object map[string]json.RawMessage
	if json.Unmarshal(body, &object) != nil {
		form, _ := url.ParseQuery(string(body))
		return form
	}

	fields := url.Values{}
	for name, raw := range object {
		text := string(raw)
		if text != "null" {
			_ = json.Unmarshal(raw, &text) // removes the quotes of a string, and leaves other values as they are
			fields.Set(name, text)
		}
	}
	return fields
}

// happensAnyway reports whether an option in an unread body agrees with the rest of the request.
func (req *Request) happensAnyway(name, value string) bool {
	switch name {
	case "tz": // clients send the to-do itself, which has a field of this name
		return true
	case "dry_run", "purge", "stolen":
		isOff := slices.Contains([]string{"", "false", "0", "no", "off"}, strings.ToLower(value))
		return isOff == (req.Query.Text(name) != "true")
	case "if_match", "if_none_match":
		header := req.HTTP.Header.Get(strings.ReplaceAll(name, "_", "-"))
		return value != "" && strings.Trim(value, `"`) == strings.Trim(header, `"`)
	case "ids":
		return req.ID != 0 && strings.Trim(value, "[] \t\r\n") == req.Vars.ID
	case "as":
		_, ownName := todo.CutOwner(req.List)
		return value == "" || value == cmp.Or(req.Query.Text(name), ownName)
	case "owner":
		return value != "" && req.isListOwner(value)
	case "filter":
		return value != "" && value == req.Query.Text(name)
	}
	return value == "" || value == req.Query.Text(name)
}

// isListOwner reports whether the path names a list of this person.
func (req *Request) isListOwner(name string) bool {
	if owner, _ := todo.CutOwner(req.List); owner != "" {
		return strings.EqualFold(name, owner)
	}
	isCaller, _ := req.holdsInView(func(view *server.Reading) bool {
		caller, _ := view.Who()
		return strings.EqualFold(name, caller.Name)
	})
	return isCaller
}
