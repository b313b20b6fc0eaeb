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
var getOutlook = viewHandler(func(req *request, r *server.Reading) (api.Outlook, error) {
	out := api.Outlook{Rev: r.Rev()}
	zone := req.query.zone()
	now := req.s.cfg.Now()
	if req.query.err != nil {
		return out, req.query.err
	}
	ctx, cancel := req.timeoutContext()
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

// countOutlook counts the open entries of one list into out, by when they are due: tomorrow, this week, later or never.
// An entry whose start date is still to come counts as StartLater instead. Days are in zone, or in that of the list if
// zone is nil. slot.spend makes long scans take turns, and fails when time is up.
func countOutlook(out *api.Outlook, view *fsm.View, slot *scanSlot, index *agendas, l *todo.List, zone *time.Location, now time.Time) error {
	err := slot.spend(listRows)
	if err != nil || l.Open == 0 {
		return err
	}

	listZone := filterZone(l, zone)
	zone = cmp.Or(zone, listZone)
	now = now.In(zone)
	today := now.Format(time.DateOnly)
	tomorrow := addDays(today, 1)
	daysSinceMonday := int(now.Weekday()+6) % 7
	nextMonday := addDays(today, 7-daysSinceMonday)

	// Subtasks are counted last, because they are left out if an ancestor starts later.
	type subtask struct {
		parent uint64
		count  *int
	}
	subtasks := map[uint64]subtask{}
	startsLater := map[uint64]bool{}
	visit := func(e *todo.Entry) bool {
		err = slot.spend(scanCost(e))
		if err != nil || e.Done {
			return err == nil
		}

		more := e.More.Get()
		day := e.Date
		if more.Time != "" { // a time of day may fall on another date in zone
			day, _ = due.Local(e, listZone, zone)
		}
		count := &out.Later
		switch {
		case day == "":
			count = &out.NoDate
		case day <= today: // the outlook begins tomorrow
			return true
		case day == tomorrow:
			count = &out.Tomorrow
		case day < nextMonday:
			count = &out.ThisWeek
		}

		switch {
		case more.Start > today:
			startsLater[e.ID] = true
			out.StartLater++
		case more.Parent != 0:
			subtasks[e.ID] = subtask{more.Parent, count}
		default:
			*count++
		}
		return true
	}

	// The in-memory index counts the entries whose date alone decides, and returns the IDs of the others.
	ids, rowsRead, indexed := index.forList(view.Epoch(), l, time.Now()).outlook(out, view, l.Name, today, nextMonday)
	if err = slot.spend(rowsRead); err != nil {
		return err
	}
	if !indexed {
		view.Scan(l.Name, &fsm.Query{}, visit)
	}
	for _, id := range ids {
		if e, found := view.Entry(l.Name, id); found && !visit(&e) {
			break
		}
	}

	for _, s := range subtasks {
		top := s.parent
		for subtasks[top].parent != 0 { // Apply refuses cycles
			top = subtasks[top].parent
		}
		if !startsLater[top] {
			*s.count++
		}
	}
	return err
}

// outlook counts into out the open entries that the index can classify by their date alone, and returns the IDs of the
// other open ones. Entries due up to today are not counted. rowsRead counts the rows read to update the index. It adds
// nothing, and ok is false, if a is nil, the view is older than the index, or a scan is cheaper.
func (a *agenda) outlook(out *api.Outlook, view *fsm.View, list, today, nextMonday string) (ids []uint64, rowsRead int, ok bool) {
	if a == nil {
		return nil, 0, false
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	rowsRead, ok = a.catchUp(view, list)
	if !ok {
		return nil, 0, false
	}

	sum := *out // a copy, so that giving up leaves out unchanged
	tomorrow := dateNumber(addDays(today, 1))
	nextWeek := dateNumber(nextMonday)
	// Another zone moves a time by up to two days. Between these dates, that may change where an entry counts.
	first := dateNumber(addDays(today, -2))
	last := dateNumber(addDays(nextMonday, 2))
	for i := range a.rows {
		row := &a.rows[i]
		zoneMatters := row.hasTime && first <= row.due && row.due <= last
		switch {
		case !row.open:
		case row.mayStartLater || zoneMatters: // a start date or a time zone may decide, so the caller reads the entry
			ids = append(ids, row.id)
			if len(ids) > len(a.rows)/agendaShare { // reading so many by ID costs more than a scan
				return nil, rowsRead, false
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
	return ids, rowsRead, true
}
