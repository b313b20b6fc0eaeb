package httpapi

import (
	"cmp"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/httpapi/api"
	"todod/server"
)

// getOutlook counts the open entries of all lists that are not due yet.
var getOutlook = view(func(req *request, r *server.Reading) (api.Outlook, error) {
	out := api.Outlook{Rev: r.Rev()}
	zone := req.query.zone()
	now := req.s.cfg.Now()
	if req.query.err != nil {
		return out, req.query.err
	}
	ctx, cancel := req.bounded()
	defer cancel()
	slot := req.s.scanSlot(ctx, r.View)
	defer slot.leave()
	for after, more := "", true; more; {
		var lists []todo.List
		lists, more = r.Lists("", after, todo.DefaultPage)
		for i := range lists {
			l := &lists[i]
			after = l.Name
			if err := countOutlook(&out, r.View, slot, req.s.agendas, l, zone, now); err != nil {
				return out, err
			}
		}
	}
	return out, nil
})

// countOutlook adds the entries of one list to out. Days are in zone, or in that of the list if it is nil.
func countOutlook(out *api.Outlook, v *fsm.View, slot *scanSlot, index *agendas, l *todo.List, zone *time.Location, now time.Time) error {
	err := slot.spend(listRows)
	if err != nil || l.Open == 0 {
		return err
	}

	listZone := filterZone(l, zone)
	zone = cmp.Or(zone, listZone)
	now = now.In(zone)
	today := now.Format(time.DateOnly)
	tomorrow := days(today, 1)
	daysSinceMonday := int(now.Weekday()+6) % 7
	monday := days(today, 7-daysSinceMonday)

	type subtask struct {
		parent uint64
		count  *int
	}
	subtasks := map[uint64]subtask{}
	waiting := map[uint64]bool{}
	visit := func(e *todo.Entry) bool {
		err = slot.spend(rowsOf(e))
		if err != nil || e.Done {
			return err == nil
		}

		more := e.More.Get()
		day := e.Date
		if more.Time != "" {
			day, _ = due.Local(e, listZone, zone)
		}
		count := &out.Later
		switch {
		case day == "":
			count = &out.NoDate
		case day <= today:
			return true
		case day == tomorrow:
			count = &out.Tomorrow
		case day < monday:
			count = &out.ThisWeek
		}

		switch {
		case more.Start > today:
			waiting[e.ID] = true
			out.StartLater++
		case more.Parent != 0:
			subtasks[e.ID] = subtask{more.Parent, count}
		default:
			*count++
		}
		return true
	}

	ids, read, indexed := index.of(v.Epoch(), l, time.Now()).outlook(out, v, l.Name, today, monday)
	if err = slot.spend(read); err != nil {
		return err
	}
	if !indexed {
		v.Scan(l.Name, &fsm.Query{}, visit)
	}
	for _, id := range ids {
		if e, found := v.Entry(l.Name, id); found && !visit(&e) {
			break
		}
	}

	for _, s := range subtasks {
		top := s.parent
		for subtasks[top].parent != 0 { // Apply refuses cycles
			top = subtasks[top].parent
		}
		if !waiting[top] {
			*s.count++
		}
	}
	return err
}

// outlook adds to out the entries that their date alone decides, and returns the IDs of the other open ones. read is how many rows of
// the replica it read. It adds nothing, and ok is false, if a is nil, the view is older than the agenda, or a scan is cheaper.
func (a *agenda) outlook(out *api.Outlook, v *fsm.View, list, today, monday string) (ids []uint64, read int, ok bool) {
	if a == nil {
		return nil, 0, false
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	read, ok = a.catchUp(v, list)
	if !ok {
		return nil, 0, false
	}

	sum := *out
	tomorrow := dateNumber(days(today, 1))
	nextWeek := dateNumber(monday)
	// Another zone moves a time by up to two days. Between these dates, that may change where an entry counts.
	first := dateNumber(days(today, -2))
	last := dateNumber(days(monday, 2))
	for i := range a.rows {
		row := &a.rows[i]
		zoneMatters := row.timed && first <= row.due && row.due <= last
		switch {
		case !row.open:
		case row.mayWait || zoneMatters:
			ids = append(ids, row.id)
			if len(ids) > len(a.rows)/agendaShare {
				return nil, read, false
			}
		case row.due == 0:
			sum.NoDate++
		case row.due == tomorrow:
			sum.Tomorrow++
		case row.due >= nextWeek:
			sum.Later++
		case row.due > tomorrow:
			sum.ThisWeek++
		}
	}

	*out = sum
	return ids, read, true
}
