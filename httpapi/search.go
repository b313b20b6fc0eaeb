package httpapi

import (
	"todod/fsm/todo"
	"todod/fsm/todo/fold"
	"todod/httpapi/api"
	"todod/httpapi/internal/wire"
	"todod/httpapi/search"
	"todod/server"
)

var searchParams = []string{"q", "list", "done", "limit", "consistency"}

// searchEntries finds entries by words.
func searchEntries(req *request) error {
	p := &req.query
	p.require("q")
	q := search.Query{Words: fold.Words(p.text("q")), List: param(p, "list", "", req.listName), Done: p.flag("done"), Limit: p.limit()}
	if p.err != nil {
		return p.err
	}
	if len(q.Words) == 0 {
		return &todo.Invalid{Field: "q", Reason: "must have a word: letters or digits"}
	}
	ctx, cancel := req.bounded()
	defer cancel()
	r, err := req.read(server.Linearizable)
	if err != nil {
		return err
	}
	slot := &scanSlot{ctx: ctx, slots: req.s.slots}
	defer slot.leave()
	q.Pause = slot.take
	page, more, err := search.Search(r.View, q)
	out := api.Search{Rev: r.Rev(), Entries: make([]api.Entry, len(page)), More: more, Near: len(page) > 0 && page[0].Near}
	epoch := r.Epoch()
	r.Close()
	if err != nil {
		return err
	}
	for i := range page {
		out.Entries[i] = wire.Entry(epoch, page[i].List, &page[i].Entry)
	}
	return req.answer(out)
}
