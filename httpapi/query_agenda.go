package httpapi

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/listindex"
)

// The limits of the agendas.
const (
	// minAgenda is the smallest list that gets one. A shorter list is scanned about as fast.
	minAgenda = 64
	// maxAgenda is the largest list that gets one. Building it cannot be interrupted, and takes about 50 ms.
	maxAgenda = 100_000
	// agendaRows is the number of rows in all agendas, 12 MB. Further lists are scanned.
	agendaRows = 500_000
	// agendaLife is how long an unused agenda keeps its room if another list needs it.
	agendaLife = time.Hour
	// agendaShare says how selective a query must be: reading a row by its ID costs five times as much as scanning it.
	agendaShare = 5
)

// agenda is an index of one list in memory. It finds the open entries up to a date, and the entries completed since a time, without
// reading the others. It is derived from the replica when a query needs it, so it is in no file, snapshot or hash.
type agenda struct {
	mu   sync.Mutex
	rows []agendaRow // one for each entry, by ID
	at   listindex.Position

	// These belong to agendas.mu.
	size int
	used time.Time
}

type agendaRow struct {
	id        uint64
	completed int64  // Unix ms; 0 for never
	due       uint32 // dateNumber of an open entry; 0 if it is done or has no date
	timed     bool   // it has a time, so it may be due on another day in another zone
	open      bool
	mayWait   bool // it has a start date or a parent, which may have one
}

// agendaQuery selects the open entries up to a date or, if last is 0, the entries completed since a time.
type agendaQuery struct {
	after           uint64 // only higher IDs
	last, lastTimed uint32 // dateNumbers, for entries without and with a time; lastTimed is never earlier
	since           int64  // Unix ms
}

func (q *agendaQuery) selects(row *agendaRow) bool {
	if q.last == 0 {
		return row.completed >= q.since
	}
	return row.due != 0 && row.due <= q.lastTimed && (row.timed || row.due <= q.last)
}

func newAgendaRow(e *todo.Entry) agendaRow {
	more := e.More.Get()
	row := agendaRow{id: e.ID, completed: more.Completed, open: !e.Done}
	if row.open {
		row.due = dateNumber(e.Date)
		row.timed = more.Time != ""
		row.mayWait = more.Start != "" || more.Parent != 0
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

// agendas holds the agendas of a node. The zero value is ready, and it is safe for concurrent use.
type agendas struct {
	mu    sync.Mutex
	lists map[listindex.Key]*agenda
	size  int // rows of all
}

// of returns the agenda of a list, or nil if the list gets none.
func (s *agendas) of(epoch uint64, l *todo.List, now time.Time) *agenda {
	if s == nil || l.Entries < minAgenda || l.Entries > maxAgenda {
		return nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	key := listindex.Key{Epoch: epoch, Num: l.Num}
	a := s.drop(key)
	if s.size+int(l.Entries) > agendaRows {
		for other, old := range s.lists {
			if now.Sub(old.used).Abs() > agendaLife {
				s.drop(other)
			}
		}
		if s.size+int(l.Entries) > agendaRows {
			return nil
		}
	}

	if a == nil {
		a = &agenda{}
	}
	if s.lists == nil {
		s.lists = map[listindex.Key]*agenda{}
	}
	a.size = int(l.Entries)
	a.used = now
	s.lists[key] = a
	s.size += a.size
	return a
}

// drop removes an agenda and returns it, or nil if there is none. The caller holds mu.
func (s *agendas) drop(key listindex.Key) *agenda {
	a := s.lists[key]
	if a != nil {
		s.size -= a.size
		delete(s.lists, key)
	}
	return a
}

// find returns the IDs that a query selects, in order. read is how many rows of the replica it read.
// ok is false if the view is older than the agenda, or a scan is cheaper.
func (a *agenda) find(v *fsm.View, list string, q agendaQuery) (ids []uint64, read int, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	read, ok = a.catchUp(v, list)
	if !ok {
		return nil, 0, false
	}
	first, _ := a.search(q.after + 1)
	for i := first; i < len(a.rows); i++ {
		if row := &a.rows[i]; q.selects(row) {
			ids = append(ids, row.id)
			if len(ids) > len(a.rows)/agendaShare {
				return nil, read, false
			}
		}
	}
	return ids, read, true
}

// catchUp makes the rows reflect a view, and returns how many rows of the replica it read. ok is false if the view is older than the
// agenda. The caller holds mu.
func (a *agenda) catchUp(v *fsm.View, list string) (read int, ok bool) {
	l, _ := v.List(list)
	now := listindex.At(v, &l)
	if a.at.After(now) {
		return 0, false
	}
	read = a.update(v, list, &l)
	a.at = now
	return read, true
}

func (a *agenda) search(id uint64) (int, bool) {
	return slices.BinarySearchFunc(a.rows, id, func(row agendaRow, id uint64) int { return cmp.Compare(row.id, id) })
}

// update applies the changes of the list since a.at, or scans the list if they are not known. It returns how many rows it read.
func (a *agenda) update(v *fsm.View, list string, l *todo.List) int {
	if d, ok := a.at.Changes(v, list, l); ok {
		a.apply(&d)
		if uint64(len(a.rows)) == l.Entries {
			return len(d.Entries)
		}
	}
	a.rows = make([]agendaRow, 0, l.Entries)
	v.Scan(list, &fsm.Query{}, func(e *todo.Entry) bool {
		a.rows = append(a.rows, newAgendaRow(e))
		return true
	})
	return len(a.rows)
}

func (a *agenda) apply(d *fsm.Delta) {
	for _, id := range d.Gone {
		if i, found := a.search(id); found {
			a.rows = slices.Delete(a.rows, i, i+1)
		}
	}
	for j := range d.Entries {
		row := newAgendaRow(&d.Entries[j])
		if i, found := a.search(row.id); found {
			a.rows[i] = row
		} else {
			a.rows = slices.Insert(a.rows, i, row)
		}
	}
}

// byAgenda visits the entries of the current list that its agenda selects. It returns false if the query cannot use the agenda.
func (f *finder) byAgenda(q *fsm.Query) bool {
	if f.agendas == nil || f.match == nil || limitsDates(q) { // the index by date has another order
		return false
	}

	wanted := agendaQuery{after: q.After.ID, since: f.match.CompletedSince()}
	asksForOpen := f.Done != nil && !*f.Done
	if f.match.OnlyOpen() || asksForOpen {
		_, to := f.match.Dates()
		wanted.last = dateNumber(f.match.LastWithoutTime())
		wanted.lastTimed = dateNumber(to)
	}
	if wanted.last == 0 && wanted.since == 0 {
		return false
	}

	l, _ := f.view.List(f.list)
	a := f.agendas.of(f.view.Epoch(), &l, time.Now())
	if a == nil {
		return false
	}

	ids, read, ok := a.find(f.view, f.list, wanted)
	if !f.count(0, read) {
		return true
	}
	for _, id := range ids {
		if e, found := f.view.Entry(f.list, id); found && !f.visit(&e) {
			break
		}
	}
	return ok
}
