package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
	"todod/server"
)

var noticeRoutes = []route{
	{http.MethodGet, "/v1/lists/{list}/notify", getNotify, readParams, about{
		id:    "getNotify",
		who:   reader,
		does:  "Read which notices of a list you get",
		how:   reads,
		gives: api.Notify{On: []string{"assigned"}},
		fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodPut, "/v1/lists/{list}/notify", accept(putNotify), nil, about{
		id: "setNotify", who: reader, does: "Choose which notices of a list you get",
		more: "Notices go to your targets with `notices`. " +
			"You get none of your own changes, of an undo, of an import or of a muted list. " +
			"`added` and `done` are collected for a minute.",
		how: forwarded, body: api.Notify{On: []string{"assigned", "added"}}, fails: []api.Code{api.CodeNotFound, api.CodeVersion},
	}},
	{http.MethodPut, "/v1/reminders/targets/{id}/notices", chooseNotices(true), nil, about{
		id: "startNotices", who: allLists, does: "Get notices and the daily summary at a place",
		how: forwarded, words: targetInPath, fails: []api.Code{api.CodeNotFound, api.CodeVersion},
	}},
	{http.MethodDelete, "/v1/reminders/targets/{id}/notices", chooseNotices(false), nil, about{
		id: "stopNotices", who: allLists, does: "Get no notices and no daily summary at a place",
		how: forwarded, words: targetInPath, fails: []api.Code{api.CodeNotFound, api.CodeVersion},
	}},
	{http.MethodPut, "/v1/lists/{list}/entries/{id}/snooze", accept(putSnooze), nil, about{
		id:   "snoozeEntry",
		who:  reader,
		does: "Get one reminder of an entry later",
		more: "Only you get it, and the entry does not change. " +
			"Completing or deleting the entry, or a new date, ends the snooze. " +
			"A move carries it. " +
			"You can have 100 snoozes.",
		how:   forwarded,
		body:  api.Snooze{Until: exampleTime.Add(time.Hour)},
		fails: []api.Code{api.CodeNotFound, api.CodeConflict, api.CodeVersion},
	}},
	{http.MethodDelete, "/v1/lists/{list}/entries/{id}/snooze", accept(deleteSnooze), nil, about{
		id:    "endSnooze",
		who:   reader,
		does:  "End your snooze of an entry",
		how:   forwarded,
		fails: []api.Code{api.CodeNotFound, api.CodeVersion},
	}},
}

// noticeWords is the part of the glossary about notices, summaries and snoozes.
var noticeWords = openapi.Words{
	"Notify.on": {
		Description: "The notices that you get. The default is `assigned`.",
		Items:       &openapi.Schema{Enum: []any{"assigned", "added", "done"}},
	},
	"notices": {Description: "The target also gets notices and the daily summary. It needs cluster version 2."},
	"summary_at": {
		Description: "The time of day of your daily summary, in your `tz`. " +
			"It goes to your targets with `notices`. " +
			"Empty for none. " +
			"It needs cluster version 2.",
		Examples: []any{"07:00"},
	},
	"snoozed":       {Description: "Your snoozes, the earliest first.", MaxItems: fsm.MaxSnoozes},
	"Snooze.until":  {Description: "When you are reminded: in the future, and at most 30 days from now."},
	"Snoozed.until": {Description: "When you are reminded, in UTC."},
}

// listNotices are the kinds of notice that a person can choose for a list.
var listNotices = []fsm.NoticeKind{fsm.NoticeAssigned, fsm.NoticeAdded, fsm.NoticeDone}

var getNotify = viewHandler(func(req *request, r *server.Reading) (api.Notify, error) {
	out := api.Notify{On: []string{}}
	if _, ok := r.List(req.list); !ok {
		return out, problem.NoList(r.View, req.list)
	}
	on := r.Notify(req.list)
	for _, kind := range listNotices {
		if on&kind != 0 {
			out.On = append(out.On, kind.String())
		}
	}
	return out, nil
})

// putNotify sets which kinds of notice the caller gets for the list in the path.
func putNotify(req *request, in *api.Notify) (none nothing, err error) {
	if in.On == nil {
		return none, &todo.Invalid{Field: "on", Reason: "must be given, as [] for no notices"}
	}
	choice := fsm.Notify{List: req.list}
	for i, name := range in.On {
		index := slices.IndexFunc(listNotices, func(kind fsm.NoticeKind) bool { return kind.String() == name })
		if index < 0 {
			return none, &todo.Invalid{Field: fmt.Sprintf("on[%d]", i), Reason: "must be assigned, added or done"}
		}
		choice.On |= listNotices[index]
	}
	_, err = req.changeAccounts(choice, req.principal)
	return none, err
}

// chooseNotices returns a handler that turns notices on or off for a target of the caller.
func chooseNotices(on bool) handler {
	return accept(func(req *request, _ *nothing) (none nothing, err error) {
		_, err = req.changeAccounts(fsm.ChooseNotices{Target: req.vars.id, On: on}, req.principal)
		return none, err
	})
}

func putSnooze(req *request, in *api.Snooze) (none nothing, err error) {
	if in.Until.UnixMilli() <= 0 {
		return none, problem.ErrSnoozeTime
	}
	res, err := req.changeAccounts(fsm.Snooze{List: req.list, ID: req.id, Until: in.Until.UnixMilli()}, req.principal)
	if res.Code == fsm.SnoozeTime {
		err = problem.ErrSnoozeTime
	}
	return none, err
}

func deleteSnooze(req *request, _ *nothing) (none nothing, err error) {
	_, err = req.changeAccounts(fsm.Snooze{List: req.list, ID: req.id}, req.principal)
	return none, err
}

func wireSnoozes(v *fsm.View) (all []api.Snoozed) {
	for _, s := range v.Snoozed() {
		all = append(all, api.Snoozed{List: s.List, ID: s.ID, Title: s.Title, Until: time.UnixMilli(s.At).UTC()})
	}
	return all
}
