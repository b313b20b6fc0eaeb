package accounts

import (
	"slices"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/web"
	"todod/server"
)

// conditionalChange returns the command for a patch with if_lists or if_filters. It fails if that condition does not hold,
// and Apply checks it again. Such a patch has one change, so that a refusal leaves everything as it was.
func conditionalChange(req *web.Request, in *api.PreferencesPatch, changes []fsm.Preference) (fsm.AccountCommand, error) {
	if in.IfLists != nil && (in.Lists == nil || len(changes) > 1) {
		return nil, &todo.Invalid{Field: "if_lists", Reason: "needs a patch that changes lists, and nothing else"}
	}
	if in.IfFilters != nil && (in.Filters == nil || len(changes) > 1) {
		return nil, &todo.Invalid{Field: "if_filters", Reason: "needs a patch that changes filters, and nothing else"}
	}

	view, err := req.OpenTimedView(server.ReadOptions{Level: server.Linearizable})
	if err != nil {
		return nil, err
	}
	defer view.Close()

	command := view.IfUnchanged(changes[0])
	if _, unconditional := command.(fsm.Preference); unconditional {
		return nil, problem.New(api.CodeVersion, "a condition needs version 11 of the cluster: leave it out, or finish the upgrade")
	}
	stored := WirePreferences(view.View)
	if differs(in.IfLists, stored.Lists) || differs(in.IfFilters, stored.Filters) {
		return nil, problem.Refusal(fsm.PreferenceChanged)
	}
	return command, nil
}

// differs reports whether there is a condition, and the stored value is another.
func differs[T comparable](expected *[]T, stored []T) bool {
	return expected != nil && !slices.Equal(*expected, stored)
}
