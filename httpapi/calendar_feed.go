package httpapi

import (
	"cmp"
	"math"
	"net/http"
	"slices"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/fsm/todo/filter"
	"todod/httpapi/format"
)

const (
	maxFeedEvents = 2000
	feedDaysBack  = 30
)

// getFeed sends the open to-dos of a feed as events. Google Calendar and Outlook ignore VTODO.
func getFeed(req *request) error {
	var calendar []byte
	err := req.readThroughLink(true, func(v *fsm.View, p *fsm.PublicLink, slot *scanSlot) error {
		entries, err := req.s.feedEntries(v, p, slot)
		events := make([]format.Event, len(entries))
		for i := range entries {
			l, _ := v.List(entries[i].list)
			events[i] = eventOf(&l, &entries[i].Entry)
		}
		calendar = format.AppendEvents(nil, p.Name, events)
		return err
	})
	if err != nil {
		return err
	}
	return req.send(http.StatusOK, []string{"text/calendar; charset=utf-8"}, calendar)
}

// feedEntries returns the to-dos of a feed, the nearest to today first.
func (s *Server) feedEntries(v *fsm.View, p *fsm.PublicLink, slot *scanSlot) (all []found, err error) {
	var expr *filter.Expr
	if p.Filter != "" {
		if expr, err = filter.Parse(p.Filter); err != nil {
			return nil, err
		}
	}
	now := s.cfg.Now()
	today, _ := time.Parse(time.DateOnly, now.In(due.ZoneOf(&todo.List{OwnerTZ: v.Preference(fsm.TimeZone)})).Format(time.DateOnly))
	day := func(years, days int) string { return today.AddDate(years, 0, days).Format(time.DateOnly) }
	lists, allLists := v.LinkedLists(p)
	for _, side := range []struct{ from, to, order string }{{day(0, 0), day(1, 0), "date"}, {day(0, -feedDaysBack), day(0, -1), "-date"}} {
		c := &choice{Query: fsm.Query{From: side.from, To: side.to, Done: new(false), Limit: maxFeedEvents}, expr: expr, fields: []string{}, now: now}
		if c.order, err = filter.ParseOrder(side.order); err != nil {
			return nil, err
		}
		f := newFinder(c, v, slot, &s.cfg)
		f.size = math.MinInt / 2 // the count limits it: without notes, an entry has at most a few KiB
		if allLists {
			f.inLists("")
		}
		for _, list := range lists {
			f.inList(list)
		}
		page, _, err := f.end()
		if err != nil {
			return nil, err
		}
		all = append(all, page...)
	}
	distance := func(e *found) time.Duration {
		date, _ := time.Parse(time.DateOnly, e.Date)
		return date.Sub(today).Abs()
	}
	slices.SortStableFunc(all, func(a, b found) int { return cmp.Compare(distance(&a), distance(&b)) })
	return all[:min(len(all), maxFeedEvents)], nil
}

// eventOf returns the event for a to-do. Its UID differs from the to-do's, so that a program can have both.
func eventOf(l *todo.List, e *todo.Entry) format.Event {
	more := e.More.Get()
	out := format.Event{UID: "event-" + todo.MakeUID(l.Identity, e.ID, e.Created), Title: e.Title, Sequence: e.Rev, Changed: time.UnixMilli(e.Updated)}
	if out.AllDay = more.Time == ""; out.AllDay {
		out.Start, _ = time.Parse(time.DateOnly, e.Date)
		return out
	}
	out.Start, _ = due.At(e, due.ZoneOf(l))
	if more.TZ == "" { // it moves with the zone of its list
		out.Sequence = max(e.Rev, l.Rev)
	}
	return out
}
