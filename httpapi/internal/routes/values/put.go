package values

import (
	"bytes"
	"errors"
	"net/http"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/web"
	"todod/httpapi/internal/write"
)

// putValue stores the body under the key in the path.
func putValue(req *web.Request) error {
	ttl := web.Param(&req.Query, "ttl", 0, todo.ParseTTL)
	if err := req.Query.Err; err != nil {
		return err
	}
	buf := req.Server.Buffer()
	defer req.Server.Release(buf)
	if err := readValue(req, buf); err != nil {
		return err
	}

	op := write.ValuePatch(req.Key, buf.Bytes(), uint64(ttl.Seconds()))
	res, err := write.Value(req, op)
	if err != nil {
		return err
	}

	item := &res.Items[0]
	item.List = req.List
	req.SetETag(res.Epoch, item.Entry.Rev)
	if item.Kind == todo.Add { // the key was new
		req.SetLocation(item)
		return req.SendStatus(http.StatusCreated)
	}
	return req.SendStatus(http.StatusNoContent)
}

// readValue reads the request body into buf, whatever its Content-Type. It refuses a compressed or partial body.
func readValue(req *web.Request, buf *bytes.Buffer) error {
	if err := req.CheckUncompressed(); err != nil {
		return err
	}
	err := req.ReadValue(buf)
	if errors.Is(err, web.ErrTooLarge) {
		return problem.New(api.CodeTooLarge, "value %s", todo.ValueTooLong)
	}
	if err != nil {
		return err
	}
	return req.CheckWholeRange(buf.Len())
}
