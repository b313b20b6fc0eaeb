package values

import (
	"strings"

	"todod/fsm/todo"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/routes/todos"
	"todod/httpapi/internal/web"
)

// deleteValues deletes all keys that begin with a prefix, or none of them. With after, it deletes one part of them.
func deleteValues(req *web.Request) error {
	keys := todos.KeyRange{
		Prefix: web.Param(&req.Query, "prefix", "", web.KeyPrefix),
		After:  web.Param(&req.Query, "after", "", web.KeyPrefix),
		AsOf:   web.Param(&req.Query, "as_of", 0, parseRev),
	}
	_, keys.InParts = req.Query.Lookup("after")
	purge, dryRun := req.Query.IsTrue("purge"), req.Query.IsTrue("dry_run")
	if err := req.Query.Err; err != nil {
		return err
	}
	if keys.Prefix == "" {
		return &todo.Invalid{
			Field:  "prefix",
			Reason: "must be given and not be empty: name the beginning of the keys, or delete the whole list",
		}
	}
	for _, name := range []string{"If-Match", "If-None-Match"} {
		if req.HTTP.Header[name] != nil {
			return &todo.Invalid{Field: name, Reason: "must not be given with prefix: delete each key with its own condition"}
		}
	}

	if err := todos.DeleteByPrefix(req, keys, purge, dryRun); err != nil {
		return withPrefixAdvice(err)
	}
	return nil
}

// withPrefixAdvice rewords the refusal of a bulk change that is too large. It returns other errors unchanged.
func withPrefixAdvice(err error) error {
	tooMany := problem.Refusal(todo.TooMany)
	refusal := problem.From(err)
	isOneTree := strings.HasSuffix(refusal.Detail, problem.Refusal(todo.TreeTooLarge).Detail) // no prefix would help
	if refusal.Reason != tooMany.Reason || isOneTree {
		return err
	}
	tooMany.Detail = "nothing was deleted, because the prefix covers more than 1,000 keys or 2 MiB: use a longer prefix, or delete in parts with after"
	return tooMany
}
