package kv

import (
	"context"
	"errors"
	"net/http"
	"regexp"
	"strings"

	"todod/httpapi/api"
)

// The errors that a caller tests with errors.Is. [api.AsError] gives the status and the code of a refusal.
var (
	// ErrNotFound means that the key is missing. A list that was renamed, or that the account may not read, gives another error.
	ErrNotFound = errors.New("there is no such key")
	// ErrChanged means that an If of a Commit did not hold, so that nothing was stored.
	ErrChanged = errors.New("a key does not have the required version: get it again, and then decide again")
	// ErrLockLost means that Lead could not keep its key until the work had ended.
	ErrLockLost = api.ErrLockLost
	// ErrUnknownOutcome means that a write failed, but may have been applied or may still be. After any other error it was not.
	ErrUnknownOutcome = errors.New("whether the change was made is not known")
)

// errMissingKey is the refusal that a key gets alone, for one that a combined read has left out.
var errMissingKey = &api.Error{Status: http.StatusNotFound, Code: string(api.CodeNotFound), Reason: "no_entry", Outcome: api.NotApplied}

var errEmptyKey = &api.Error{
	Status: http.StatusBadRequest, Code: string(api.CodeInvalid), Outcome: api.NotApplied, Detail: "key must not be empty",
}

// failure is an error of the client, in the words of keys and values.
type failure struct {
	text  string
	kind  error // one of the exported errors, or nil
	cause error
}

func (f *failure) Error() string        { return f.text }
func (f *failure) Unwrap() error        { return f.cause }
func (f *failure) Is(target error) bool { return target == f.kind }

// refusalTexts replaces the sentences of a node that do not fit a store, by the reason of the refusal.
var refusalTexts = map[string]string{
	"no_entry":    ErrNotFound.Error(),
	"not_a_value": "a person has made this key more than a value, so it cannot expire: use another key, or delete it",
	"over_quota":  "the owner of the list has used up their storage quota: delete keys, or ask an admin for more",
	"too_many":    "it would change more than 1,000 keys or 2 MiB: do it in parts",
}

// commandIndex matches the place in a batch, with which a node begins the refusal of one command.
var commandIndex = regexp.MustCompile(`commands\[\d+\](: |\.| )`)

// storeError returns the error of a write for the caller. It returns nil for nil.
func storeError(err error) error {
	if err == nil {
		return nil
	}
	refusal := api.AsError(err)
	if refusal == nil {
		return err
	}

	f := &failure{cause: err}
	detail := refusal.Detail
	switch {
	case errors.Is(refusal, api.CodePrecondition):
		f.kind = ErrChanged
		detail = ErrChanged.Error()
	case errors.Is(refusal, api.CodeNotFound):
		f.kind = ErrNotFound
	case strings.HasSuffix(refusal.Field, "if_match"):
		detail = "the version is malformed: use one that Get returned"
	}
	if refusal.Outcome == api.Unknown { // a caller must not take it for a plain refusal
		f.kind = ErrUnknownOutcome
	}

	if text, ok := refusalTexts[refusal.Reason]; ok {
		detail = text
	} else if refusal.Status != 0 && refusal.Status < 500 { // the other sentences are about nodes, and may name a host
		detail = commandIndex.ReplaceAllString(detail, "")
	}
	reworded := *refusal
	reworded.Detail = detail
	f.text = strings.Replace(err.Error(), refusal.Error(), reworded.Error(), 1)
	return f
}

// readError is storeError for a read, whose outcome is never unknown.
func readError(err error) error {
	if refusal, ok := err.(*api.Error); ok {
		own := *refusal // several callers may share it
		own.Outcome = api.NotApplied
		err = &own
	}
	return storeError(err)
}

// endedError is the error of a call whose context has ended while it waited for other calls.
func endedError(ctx context.Context, outcome string) *api.Error {
	return &api.Error{Err: ctx.Err(), Code: string(api.CodeUnreachable), Outcome: outcome, Detail: "no node answered in time"}
}
