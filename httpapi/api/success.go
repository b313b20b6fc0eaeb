package api

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"mime"
	"net/http"
)

// A proxy's default site or a program at a wrong port can answer a request with a success. So a success counts only if it has
// what every node sends on that route: the header Todod-Index, the JSON of the result, or nothing at all.

// rawAnswer is a body that is not JSON, or no body, on a route that sends Todod-Index.
type rawAnswer []byte

// optionalAnswer is JSON on a route where a node that is not upgraded yet sends nothing.
type optionalAnswer struct{ result any }

// probeAnswer is the body "OK" of a health check.
type probeAnswer struct{}

var errNoIndex = errors.New("answered without the header Todod-Index")

// hasIndex reports whether a response has Todod-Index, which no other program sends.
func hasIndex(resp *http.Response) bool { return resp.Header.Get("Todod-Index") != "" }

// decode stores the body of a successful response in out, and fails if no node can have sent it. out is nil for a route that
// sends nothing. The unknown fields of a newer node are ignored.
func decode(resp *http.Response, body []byte, out any) error {
	switch resp.StatusCode {
	case http.StatusOK, http.StatusCreated, http.StatusNoContent:
	default:
		return fmt.Errorf("answered with status %d", resp.StatusCode)
	}
	if len(body) > maxAnswer {
		return fmt.Errorf("answered with more than %d bytes", maxAnswer)
	}

	switch out := out.(type) {
	case nil:
		if len(body) > 0 {
			return errors.New("answered with a text where a node sends none")
		}
	case *probeAnswer:
		if string(body) != "OK" {
			return errors.New("did not answer a health check with OK")
		}
	case *rawAnswer:
		if !hasIndex(resp) {
			return errNoIndex
		}
		*out = body
	case optionalAnswer:
		if len(body) > 0 {
			return decodeJSON(resp, body, out.result)
		}
	default:
		return decodeJSON(resp, body, out)
	}
	return nil
}

// decodeJSON is decode for a route that sends JSON.
func decodeJSON(resp *http.Response, body []byte, out any) error {
	if resp.StatusCode == http.StatusNoContent && hasIndex(resp) {
		return nil
	}
	if mediaType, _, _ := mime.ParseMediaType(resp.Header.Get("Content-Type")); mediaType != "application/json" {
		return errors.New("answered with something that is not JSON")
	}
	if err := unmarshal(body, out); err != nil {
		return fmt.Errorf("answered with JSON that is not of the API: %w", err)
	}
	if !hasIndex(resp) && !hasFirstField(body, out) {
		return errors.New("answered with JSON that is not of the API")
	}
	return nil
}

// hasFirstField reports whether a JSON object has the first field of the result that was decoded from it. A node of any release
// sends that field, because new ones are appended. A result without any field fits only the empty object.
func hasFirstField(object []byte, result any) bool {
	var fields map[string]jsontext.Value
	if unmarshal(object, &fields) != nil || fields == nil {
		return false
	}

	encoded, _ := json.Marshal(result) // a failure leaves no name to read
	tokens := jsontext.NewDecoder(bytes.NewReader(encoded))
	_, _ = tokens.ReadToken() // the opening brace
	name, err := tokens.ReadToken()
	if err != nil || name.Kind() != '"' {
		return len(fields) == 0
	}
	return fields[name.String()] != nil
}

// onePass are the options of json.Unmarshal, without its first pass over the text, which only checks the syntax.
var onePass = jsonv2.JoinOptions(json.DefaultOptionsV1(), json.ReportErrorsWithLegacySemantics(false))

// unmarshal is a faster json.Unmarshal. It may fill a part of out before it finds an error.
func unmarshal(text []byte, out any) error { return jsonv2.Unmarshal(text, out, onePass) }

// foreignResponse returns the error for a response that is not from todod.
func foreignResponse(node string, err error) *Error {
	return &Error{Addr: node, Err: err, Problem: Problem{
		Code: string(CodeInternal), Outcome: Unknown,
		Detail: "the node at " + node + " " + err.Error() + ": check that a todod of a fitting version listens there",
	}}
}
