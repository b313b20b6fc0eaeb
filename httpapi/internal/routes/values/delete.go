package values

import (
	"strings"

	"todod/fsm/todo"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/routes/todos"
	"todod/httpapi/internal/web"
)

// deleteValues deletes all keys that begin with a prefix, or none of them.
func deleteValues(req *web.Request) error {
	prefix := web.Param(&req.Query, "prefix", "", web.KeyPrefix)
	purge := req.Query.IsTrue("purge")
	if err := req.Query.Err; err != nil {
		return err
	}
	if prefix == "" {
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

	if err := todos.DeleteByPrefix(req, prefix, purge); err != nil {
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
	tooMany.Detail = "nothing was deleted, because the prefix covers more than 1,000 to-dos or 2 MiB: use a longer prefix"
	return tooMany
}
