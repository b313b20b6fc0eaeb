package httpapi

import (
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode/utf8"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/server"
)

// getLists sends a page of lists in the byte order of their names. The ETag uses the global rev, because the set of lists has no
// separate rev.
var getLists = paged(
	func(req *request) []string { return []string{"lists", req.listPrefix()} },
	func(req *request, r *server.Reading, limit int, at cursor) (page api.Lists, err error) {
		if at.stale(r.Epoch(), 0) {
			return page, errEpoch
		}
		if err := req.fresh(true, r.Epoch(), r.Rev()); err != nil {
			return page, err
		}
		lists, more := r.Lists(req.listPrefix(), at.text, limit)
		if fit := listsWithin(lists, pageBytes); len(fit) < len(lists) {
			lists, more = fit, true
		}
		page.Lists = make([]api.List, len(lists))
		for i := range lists {
			page.Lists[i] = req.wireList(r.View, &lists[i])
		}
		if more {
			page.Next = cursor{epoch: r.Epoch(), query: at.query, text: lists[len(lists)-1].Name}.String()
		}
		return page, nil
	})

// listsWithin returns the first lists, up to the one with which their texts reach size bytes.
func listsWithin(lists []todo.List, size int) []todo.List {
	for i := range lists {
		if size -= len(lists[i].Name) + len(lists[i].More.Get().Title) + len(lists[i].More.Get().Sections); size <= 0 {
			return lists[:i+1]
		}
	}
	return lists
}

// listPrefix returns the name prefix of the requested lists. With deleted=true it selects lists in the trash.
// A signed-in caller may begin it with OWNER/, which also finds the lists that admins inherit.
func (req *request) listPrefix() string {
	owner, name := todo.CutOwner(param(&req.query, "prefix", "", func(text string) (string, error) {
		owner, name := todo.CutOwner(text)
		owner, err := todo.PersonName(owner)
		if err != nil || req.principal == "" {
			return namePrefix(text)
		}
		name, err = namePrefix(name)
		return todo.WithOwner(owner, name), err
	}))
	if req.query.is("deleted") {
		name = todo.TrashPrefix + name
	}
	return todo.WithOwner(owner, name)
}

// prefix returns the parameter of that name, without an owner.
func (q *query) prefix() string { return param(q, "prefix", "", namePrefix) }

// namePrefix returns the beginning of a list's name in NFC, as names are stored. It may end in a space.
func namePrefix(text string) (string, error) {
	switch {
	case len(text) > todo.MaxListName:
		return "", &todo.Invalid{Reason: "must be at most 128 bytes long"}
	case !utf8.ValidString(text):
		return "", &todo.Invalid{Reason: "must be valid UTF-8"}
	case strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == '/' }):
		return "", &todo.Invalid{Reason: "must be the beginning of a list's name"}
	}
	return todo.NFC(text), nil
}

func wireList(v *fsm.View, l *todo.List) api.List {
	m := l.More.Get()
	owner, name := todo.CutOwner(l.Name)
	name = (&todo.List{Name: name}).OwnName()
	out := api.List{Name: todo.WithOwner(owner, name), Entries: l.Entries, Open: l.Open, Rev: l.Rev, Title: m.Title, Colour: m.Colour, Archived: m.Archived, Sort: m.Sort, TZ: m.TZ}
	out.Sections, out.View = wireSections(m), m.View
	if out.Owner = owner; owner != "" {
		out.May = rightNames[v.May(out.Name)]
	}
	if m.Deleted != 0 {
		at := time.UnixMilli(m.Deleted).UTC()
		out.Deleted = &at
	}
	return out
}

var getList = view(func(req *request, r *server.Reading) (api.List, error) {
	l, ok := r.List(req.list)
	if !ok {
		return api.List{}, problem.NoList(r.View, req.list)
	}
	return req.wireList(r.View, &l), req.fresh(true, r.Epoch(), l.Rev)
})

// postList creates an empty list.
func postList(req *request) error {
	var in api.ListPatch
	if err := decode(req, &in); err != nil {
		return err
	}
	op, err := wire.PatchOf(&in)
	if err != nil {
		return err
	}
	if req.list, err = todo.ListName(op.To); err != nil {
		return &todo.Invalid{Field: "name", Reason: err.(*todo.Invalid).Reason}
	}
	op.Kind, op.To = todo.AddList, ""
	return req.changeList(http.StatusCreated, op)
}

// patchList changes the properties of a list, including its name.
func patchList(req *request) error {
	var in api.ListPatch
	if err := decode(req, &in); err != nil {
		return err
	}
	op, err := wire.PatchOf(&in)
	if err != nil {
		return err
	}
	return req.changeList(http.StatusOK, op)
}

// changeList applies an operation to the list in the path and responds with the updated list.
func (req *request) changeList(status int, op todo.Op) error {
	res, err := req.writeHere(op)
	if err != nil {
		return err
	}
	return req.sendList(status, res.Items[0].List, res.Rev)
}

// sendList responds with a list from the local replica, once that has the rev.
func (req *request) sendList(status int, name string, rev uint64) error {
	ctx, cancel := req.bounded()
	defer cancel()
	r, err := req.open(ctx, server.ReadOptions{Level: server.Stale, MinRev: rev})
	if err != nil {
		return err
	}
	defer r.Close()
	l, ok := r.List(name)
	if !ok { // another request has deleted or renamed it since
		return req.sendStatus(http.StatusNoContent)
	}
	req.setETag(r.Epoch(), l.Rev)
	if status == http.StatusCreated {
		req.w.Header()["Location"] = []string{listsPrefix + url.PathEscape(l.Name)}
	}
	return req.sendJSON(status, applicationJSON, req.wireList(r.View, &l))
}

// deleteList moves a list to the trash. With purge it deletes the list permanently.
func deleteList(req *request) error {
	if req.query.is("purge") {
		return req.drop(todo.Op{Kind: todo.PurgeList})
	}
	return req.drop(todo.Op{Kind: todo.DeleteList})
}

func restoreList(req *request) error {
	return req.changeList(http.StatusOK, todo.Op{Kind: todo.UntrashList, To: req.query.text("as")})
}
