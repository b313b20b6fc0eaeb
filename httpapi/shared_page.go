package httpapi

import (
	"cmp"
	"net/http"
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/filter"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/sharedpage"
)

// maxSharedEntries limits the to-dos on the page of a link. Long notes may end it earlier, like any page.
const maxSharedEntries = 1000

// getSharedPage sends a list to somebody who has a link to it.
func getSharedPage(req *request) error {
	var list sharedpage.List
	err := req.readThroughLink(false, func(v *fsm.View, p *fsm.PublicLink, slot *scanSlot) (err error) {
		names, _ := v.LinkedLists(p)
		if len(names) == 0 || v.May(names[0]) != todo.Own {
			return errNoSuchLink
		}
		list, err = req.s.sharedList(v, names[0], p.Notes, slot)
		return err
	})
	language := req.r.Header.Get("Accept-Language")
	if err == errNoSuchLink && strings.HasPrefix(language, "de") {
		return problem.New(api.CodeNotFound, "Diesen Link gibt es nicht oder nicht mehr. Bitte um einen neuen.")
	}
	if err != nil {
		return err
	}
	html, err := sharedpage.Render(&list, language)
	if err != nil {
		return err
	}
	req.header("Content-Security-Policy", sharedpage.Policy)
	return req.send(http.StatusOK, textHTML, html)
}

// sharedList copies the fields that a link reveals. Open to-dos come first, and done ones fill the room that is left.
func (s *Server) sharedList(v *fsm.View, name string, notes bool, slot *scanSlot) (out sharedpage.List, err error) {
	l, _ := v.List(name)
	_, ownName := todo.CutOwner(name)
	out = sharedpage.List{Title: cmp.Or(l.More.Get().Title, ownName), Sections: l.More.Get().SectionNames()}
	c := &choice{fields: []string{}, now: s.cfg.Now()}
	if notes {
		c.fields = []string{"notes"}
	}
	if c.order, err = filter.ParseOrder("order"); err != nil {
		return out, err
	}
	for _, done := range []bool{false, true} {
		if c.Query = (fsm.Query{Done: &done, Limit: maxSharedEntries - len(out.Items)}); c.Limit == 0 || done && l.Open == l.Entries {
			break
		}
		f := newFinder(c, v, slot, &s.cfg)
		f.inOnly(name)
		page, next, err := f.end()
		if err != nil {
			return out, err
		}
		for _, e := range page {
			m := e.More.Get()
			out.Items = append(out.Items, sharedpage.Item{ID: e.ID, Parent: m.Parent, Title: e.Title, Notes: m.Notes, Section: m.Section,
				Date: e.Date, Time: m.Time, TZ: m.TZ, Tags: m.Tags, Done: e.Done, Repeats: m.Repeat != ""})
		}
		if next != nil {
			break
		}
	}
	out.More = uint64(len(out.Items)) < l.Entries
	return out, nil
}
