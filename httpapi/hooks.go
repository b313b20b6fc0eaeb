package httpapi

import (
	"net/http"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/wire"
	"todod/httpapi/openapi"
)

var hookRoutes = []route{
	{http.MethodPut, "/v1/reminders/targets/{id}/changes", accept(putChanges), nil, about{
		id:   "startChanges",
		who:  allLists,
		does: "Send your changes to a webhook",
		more: "The webhook gets each later change that you may see, in order and at least once, with `data` as in `/v1/events`. " +
			"That includes your own changes. " +
			"Other kinds of target get 409. " +
			"A reset of your account and signing out everywhere turn it off.",
		how:   forwarded,
		words: targetInPath,
		body:  api.ChangeChoice{Lists: []string{}},
		fails: []api.Code{api.CodeNotFound, api.CodeConflict, api.CodeVersion},
	}},
	{http.MethodDelete, "/v1/reminders/targets/{id}/changes", accept(deleteChanges), nil, about{
		id: "stopChanges", who: allLists, does: "Send no more changes to a webhook", more: "Changes that still wait are dropped.",
		how: forwarded, words: targetInPath, fails: []api.Code{api.CodeNotFound, api.CodeConflict, api.CodeVersion},
	}},
}

var hookWords = openapi.Words{
	"ChangeChoice.lists": {
		Description: "The lists whose changes are sent, also after a rename. Empty for all that you can read, now or later.",
		MaxItems:    maxChosenLists,
	},
	"Target.changes":      {Description: "The webhook also gets changes. Only `GET /v1/reminders` reports this."},
	"MadeTarget.changes":  {Description: "Absent, because a new target gets no changes."},
	"TargetChanges.all":   {Description: "It gets the changes of all lists that you can read."},
	"TargetChanges.lists": {Description: "The chosen lists that you can still read.", MaxItems: maxChosenLists},
}

// EncodeChange returns the body of a webhook for changes. It is meant for server.Config.EncodeChange.
func EncodeChange(m *fsm.HookMessage) []byte { return wire.HookBody(m) }

// putChanges makes the webhook in the path receive the changes of some lists, or of all.
func putChanges(req *request, in *api.ChangeChoice) (none nothing, err error) {
	if in.Lists == nil || len(in.Lists) > maxChosenLists {
		return none, &todo.Invalid{Field: "lists", Reason: "must name up to 100 lists, or be [] for all"}
	}
	choice := fsm.ChooseChanges{Target: req.vars.id, On: true, Lists: make([]string, len(in.Lists))}
	for i, list := range in.Lists {
		if choice.Lists[i], err = req.listName(list); err != nil {
			return none, err
		}
	}
	_, err = req.changeAccounts(choice, req.principal)
	return none, err
}

func deleteChanges(req *request, _ *nothing) (none nothing, err error) {
	_, err = req.changeAccounts(fsm.ChooseChanges{Target: req.vars.id}, req.principal)
	return none, err
}

// wireChanges returns nil if a target gets no changes.
func wireChanges(v *fsm.View, t *fsm.Target) *api.TargetChanges {
	lists, all, on := v.HookLists(t)
	if !on {
		return nil
	}
	return &api.TargetChanges{All: all, Lists: lists}
}
