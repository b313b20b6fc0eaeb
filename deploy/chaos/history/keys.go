package history

import (
	"net/http"

	"github.com/anishathalye/porcupine"
)

// MethodCheck is the Method of a batch that only checks a key.
const MethodCheck = "CHECK"

// KeyOp is a GET, a PUT, a PATCH that may create, a DELETE or a check of a key.
type KeyOp struct {
	Path    string
	Method  string
	Title   string // of a PUT or a PATCH
	Match   string // If-Match of a write; "" for none
	OnlyNew bool   // the write has If-None-Match: *
	Batch   bool   // a batch has the conditions in a check before the write, and its delete accepts a missing key
}

func (op KeyOp) key() string { return op.Path }

// KeyResult is the answer to a KeyOp. Its Status is 0 if the outcome is unknown. A batch that added or deleted the to-do counts as
// 201 or 204.
type KeyResult struct {
	Status int
	Title  string
	ETag   string
}

// Keys is the model of keys, which are missing at first. Each title is put only once, so a read shows which write it saw.
var Keys = porcupine.Model{
	Init: func() any { return register{} },
	Step: func(state, input, output any) (bool, any) {
		return stepKey(state.(register), input.(KeyOp), output.(KeyResult))
	},
	DescribeOperation: describe,
}

// stepKey reports whether an answer is possible in a state, and returns the next state. A missing key has no title.
func stepKey(s register, in KeyOp, out KeyResult) (bool, register) {
	status := expectedStatus(s, in)
	if out.Status != 0 && out.Status != status {
		return false, s
	}
	switch {
	case status >= http.StatusBadRequest:
		return true, s
	case in.Method == http.MethodDelete:
		return true, register{}
	case in.Title != "":
		return true, register{in.Title, out.ETag}
	case out.Status == 0:
		return true, s
	}
	sameTag := s.etag == "" || s.etag == out.ETag // if the answer to a put was lost, the next read reveals its ETag
	return s.title == out.Title && sameTag, register{out.Title, out.ETag}
}

func expectedStatus(s register, in KeyOp) int {
	exists := s.title != ""
	switch {
	case in.OnlyNew && exists, in.Match != "" && in.Match != s.etag:
		return http.StatusPreconditionFailed
	case !exists && in.Title != "":
		return http.StatusCreated
	case !exists && in.Batch && (in.Method == http.MethodDelete || in.OnlyNew):
		return http.StatusOK
	case !exists:
		return http.StatusNotFound
	case in.Method == http.MethodDelete:
		return http.StatusNoContent
	}
	return http.StatusOK
}
