package httpapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"os"
	"strings"

	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/strict"
)

// accept adapts a function from request body to response body into a handler. The type nothing means no body as In, 204 as Out.
func accept[In, Out any](do func(*request, *In) (Out, error)) handler {
	return func(req *request) error {
		var in In
		if err := decode(req, &in); err != nil {
			return err
		}
		out, err := do(req, &in)
		if err != nil {
			return err
		}
		return req.answer(out)
	}
}

// nothing is the type of an empty body.
type nothing struct{}

// decode reads the JSON body strictly into in.
func decode[T any](req *request, in *T) error {
	if _, none := any(in).(*nothing); none {
		return nil
	}
	if err := req.isJSON(); err != nil {
		return err
	}
	buf := req.s.buffer()
	defer req.s.release(buf)
	if err := req.body(buf); err != nil {
		return err
	}
	return strict.Unmarshal(buf.Bytes(), in)
}

// isJSON refuses a body that is not declared as JSON. Browsers send JSON to another site only after a preflight request, so this
// also blocks cross-site forms.
func (req *request) isJSON() error {
	if err := req.isPlain(); err != nil {
		return err
	}
	given := req.r.Header.Get("Content-Type")
	if given == "application/json" {
		return nil
	}
	kind, params, err := mime.ParseMediaType(given)
	isPatch := req.r.Method == http.MethodPatch && kind == "application/merge-patch+json"
	charset := params["charset"]
	if err != nil || kind != "application/json" && !isPatch || charset != "" && !strings.EqualFold(charset, "utf-8") {
		return problem.New(api.CodeMediaType, "the body must be JSON: send it with Content-Type: application/json")
	}
	return nil
}

// isPlain refuses a compressed body.
func (req *request) isPlain() error {
	if enc := req.r.Header.Get("Content-Encoding"); enc != "" && enc != "identity" {
		return problem.New(api.CodeMediaType, "the body must not be compressed: send it without Content-Encoding")
	}
	return nil
}

// body reads the whole body into buf.
func (req *request) body(buf *bytes.Buffer) error {
	if req.r.ContentLength > maxBody {
		return errTooLarge
	}
	_, err := buf.ReadFrom(io.LimitReader(req.r.Body, maxBody+1))
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return problem.New(api.CodeInvalid, "body must arrive within %d seconds", int(req.s.cfg.BodyTimeout.Seconds()))
	case err != nil:
		return problem.New(api.CodeInvalid, "body is incomplete: send it again")
	case buf.Len() > maxBody:
		return errTooLarge
	}
	return nil
}

var errTooLarge = problem.New(api.CodeTooLarge, "the body must be at most 1 MiB long")

// answer sends v as JSON with 200, or 204 for nothing.
func (req *request) answer(v any) error {
	if _, none := v.(nothing); none {
		return req.sendStatus(http.StatusNoContent)
	}
	return req.sendJSON(http.StatusOK, applicationJSON, v)
}

func (req *request) sendJSON(status int, kind []string, v any) error {
	buf := req.s.buffer()
	defer req.s.release(buf)
	enc := json.NewEncoder(buf)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return err
	}
	return req.send(status, kind, buf.Bytes())
}
