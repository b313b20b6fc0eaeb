package scan

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/listindex"
)

// The limits of the agendas.
const (
	// MinAgenda is the smallest list that gets one. A shorter list is scanned about as fast.
	MinAgenda = 64
	// MaxAgenda is the largest list that gets one. Building it cannot be interrupted, and takes about 50 ms.
	MaxAgenda = 100_000
	// AgendaRows is the number of rows in all agendas, 12 MB. Further lists are scanned.
	AgendaRows = 500_000
	// AgendaLife is how long an unused agenda keeps its room if another list needs it.
	AgendaLife = time.Hour
	// agendaShare says how selective a query must be: reading a row by its ID costs five times as much as scanning it.
	agendaShare = 5
)

// Agenda is an index of one list in memory. It finds the open entries up to a date, and the entries completed since a time, without
// reading the others. It is derived from the replica when a query needs it, so it is in no file, snapshot or hash.
type Agenda struct {
	mu       sync.Mutex
	rows     []agendaRow // one for each entry, by ID
	position listindex.Position

	// These belong to Agendas.mu.
	size   int
	usedAt time.Time
}

type agendaRow struct {
	id            uint64
	completed     int64  // Unix ms; 0 for never
	due           uint32 // dateNumber of an open entry; 0 if it is done or has no date
	hasTime       bool   // it has a time, so it may be due on another day in another zone
	open          bool
	mayStartLater bool // it has a start date or a parent, which may have one
}

// AgendaQuery selects the open entries up to a date or, if DueBy is 0, the entries completed since a time.
type AgendaQuery struct {
	afterID           uint64 // only higher IDs
	DueBy, TimedDueBy uint32 // dateNumbers, for entries without and with a time; TimedDueBy is never earlier
	completedSince    int64  // Unix ms
}

func (q *AgendaQuery) selects(row *agendaRow) bool {
	if q.DueBy == 0 {
		return row.completed >= q.completedSince
	}
	return row.due != 0 && row.due <= q.TimedDueBy && (row.hasTime || row.due <= q.DueBy)
}

func newAgendaRow(e *todo.Entry) agendaRow {
	more := e.More.Get()
	row := agendaRow{id: e.ID, completed: more.Completed, open: !e.Done}
	if row.open {
		row.due = dateNumber(e.Date)
		row.hasTime = more.Time != ""
		row.mayStartLater = more.Start != "" || more.Parent != 0
	}
	return row
}

// dateNumber returns 20061231 for 2006-12-31, and 0 for "".
func dateNumber(date string) (n uint32) {
	for i := range len(date) {
		if date[i] != '-' {
			n = n*10 + uint32(date[i]-'0')
		}
	}
	return n
}

// Agendas holds the agendas of a node. The zero value is ready, and it is safe for concurrent use.
type Agendas struct {
	mu    sync.Mutex
	Lists map[listindex.Key]*Agenda
	Size  int // rows of all
}

// ForList returns the agenda of a list, which is its in-memory index of dates, and creates an empty one if needed.
// It returns nil if the list is too small or too large for one, or if the cache has no room.
func (s *Agendas) ForList(epoch uint64, list *todo.List, now time.Time) *Agenda {
	if s == nil || list.Entries < MinAgenda || list.Entries > MaxAgenda {
		return nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	key := listindex.Key{Epoch: epoch, Num: list.Num}
	index := s.drop(key)                       // put back below, with its new size
	if s.Size+int(list.Entries) > AgendaRows { // make room by evicting unused agendas
		for other, old := range s.Lists {
			if now.Sub(old.usedAt).Abs() > AgendaLife {
				s.drop(other)
			}
		}
		if s.Size+int(list.Entries) > AgendaRows {
			return nil
		}
	}

	if index == nil {
		index = &Agenda{}
	}
	if s.Lists == nil {
		s.Lists = map[listindex.Key]*Agenda{}
	}
	index.size = int(list.Entries)
	index.usedAt = now
	s.Lists[key] = index
	s.Size += index.size
	return index
}

// drop removes an agenda and returns it, or nil if there is none. The caller holds mu.
func (s *Agendas) drop(key listindex.Key) *Agenda {
	a := s.Lists[key]
	if a != nil {
		s.Size -= a.size
		delete(s.Lists, key)
	}
	return a
}

// Find updates the index to the view, and returns the IDs that a query selects, in order. rowsRead counts the rows of the
// replica that the update read. ok is false if the view is older than the index, or a scan is cheaper.
func (a *Agenda) Find(view *fsm.View, list string, q AgendaQuery) (ids []uint64, rowsRead int, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	rowsRead, ok = a.catchUp(view, list)
	if !ok {
		return nil, 0, false
	}

	first, _ := a.search(q.afterID + 1)
	for i := first; i < len(a.rows); i++ {
		if row := &a.rows[i]; q.selects(row) {
			ids = append(ids, row.id)
			if len(ids) > len(a.rows)/agendaShare { // reading so many by ID costs more than a scan
				return nil, rowsRead, false
			}
		}
	}
	return ids, rowsRead, true
}

// catchUp makes the rows reflect a view, and returns how many rows of the replica it read. ok is false if the view is older than the
// agenda. The caller holds mu.
func (a *Agenda) catchUp(v *fsm.View, list string) (read int, ok bool) {
	l, _ := v.List(list)
	now := listindex.At(v, &l)
	if a.position.After(now) {
		return 0, false
	}
	read = a.update(v, list, &l)
	a.position = now
	return read, true
}

func (a *Agenda) search(id uint64) (int, bool) {
	return slices.BinarySearchFunc(a.rows, id, func(row agendaRow, id uint64) int { return cmp.Compare(row.id, id) })
}

// update applies the list's changes since a.position to the index, or rebuilds the index if they are not known.
// It returns how many rows it read.
func (a *Agenda) update(view *fsm.View, list string, l *todo.List) int {
	if delta, ok := a.position.Changes(view, list, l); ok {
		a.apply(&delta)
		if uint64(len(a.rows)) == l.Entries { // otherwise the index is out of step, and is rebuilt
			return len(delta.Entries)
		}
	}

	a.rows = make([]agendaRow, 0, l.Entries)
	view.Scan(list, &fsm.Query{}, func(e *todo.Entry) bool {
		a.rows = append(a.rows, newAgendaRow(e))
		return true
	})
	return len(a.rows)
}

// apply removes, replaces and inserts the rows of changed entries. The rows stay sorted by ID.
func (a *Agenda) apply(delta *fsm.Delta) {
	for _, id := range delta.Gone {
		if i, found := a.search(id); found {
			a.rows = slices.Delete(a.rows, i, i+1)
		}
	}
	for j := range delta.Entries {
		row := newAgendaRow(&delta.Entries[j])
		if i, found := a.search(row.id); found {
			a.rows[i] = row
		} else {
			a.rows = slices.Insert(a.rows, i, row)
		}
	}
}

// scanByAgenda visits entries of the current list through its agenda. That in-memory index finds the open entries up to a
// date, or those completed since a time. It returns false, and visits nothing, if the query cannot use the agenda.
func (f *finder) scanByAgenda(q *fsm.Query) bool {
	// A query with date bounds is paged in date order, but an agenda is in ID order.
	if f.Agendas == nil || f.matcher == nil || limitsDates(q) {
		return false
	}

	wanted := AgendaQuery{afterID: q.After.ID, completedSince: f.matcher.CompletedSince()}
	asksForOpen := f.Done != nil && !*f.Done
	if f.matcher.OnlyOpen() || asksForOpen {
		// Entries with a time have their own, later bound, because a time zone may move them to another day.
		_, maxDate := f.matcher.Dates()
		wanted.DueBy = dateNumber(f.matcher.LastWithoutTime())
		wanted.TimedDueBy = dateNumber(maxDate)
	}
	if wanted.DueBy == 0 && wanted.completedSince == 0 { // the filter sets neither of the bounds that an agenda knows
		return false
	}

	listInfo, _ := f.view.List(f.list)
	index := f.Agendas.ForList(f.view.Epoch(), &listInfo, time.Now())
	if index == nil { // the list is too small or too large for an agenda, or the cache is full
		return false
	}

	ids, rowsRead, usedIndex := index.Find(f.view, f.list, wanted)
	if !f.chargeRows(0, rowsRead) { // the page has ended or failed, so the caller must not scan either
		return true
	}
	for _, id := range ids {
		if e, found := f.view.Entry(f.list, id); found && !f.visit(&e) {
			break
		}
	}
	return usedIndex
}

// Outlook counts into out the open entries that the index can classify by their date alone, and returns the IDs of the
// other open ones. Entries due up to today are not counted. rowsRead counts the rows read to update the index. It adds
// nothing, and ok is false, if a is nil, the view is older than the index, or a scan is cheaper.
func (a *Agenda) Outlook(out *api.Outlook, view *fsm.View, list, today, nextMonday string) (ids []uint64, rowsRead int, ok bool) {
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
