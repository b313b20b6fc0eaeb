package filter

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/text/fold"
	"todod/server/calendar/due"
)

// Context is the environment in which filters and orders are evaluated.
type Context struct {
	Now  time.Time      // determines today and which entries are overdue
	Zone *time.Location // the caller's time zone; nil for UTC
	// ListZone is the time zone of the entries' list, in which times without a zone are meant. nil stands for Zone.
	ListZone *time.Location
	// HasSub reports whether an entry has subtasks. If it is nil, no entry has any.
	HasSub func(id uint64) bool
	People People
}

// clock is a Context with the local time and date precomputed.
type clock struct {
	Context
	now   time.Time // in Zone
	today string
}

func newClock(c Context) clock {
	if c.Zone == nil {
		c.Zone = time.UTC
	}
	c.ListZone = cmp.Or(c.ListZone, c.Zone)
	now := c.Now.In(c.Zone)
	return clock{Context: c, now: now, today: dateOf(now)}
}

// due returns the date and the time of day at which an entry is due in the caller's zone. The time is "" for an all-day
// entry, and both are "" for an entry without a date.
func (c *clock) due(e *todo.Entry) (date, clockTime string) {
	if e.Date == "" || e.More == nil || e.More.Time == "" {
		return e.Date, ""
	}
	if !c.inOtherZone(e) {
		return e.Date, e.More.Time
	}
	return due.Local(e, c.ListZone, c.Zone)
}

// inOtherZone reports whether an entry's time zone differs from the caller's.
func (c *clock) inOtherZone(e *todo.Entry) bool {
	if e.More == nil || e.More.Time == "" {
		return false
	}
	zone := c.ListZone
	if e.More.TZ != "" {
		if own, err := due.Zone(e.More.TZ); err == nil {
			zone = own
		}
	}
	return zone != c.Zone // zones are cached, so pointers can be compared
}

// overdue reports whether an entry is open and past its due time.
func (c *clock) overdue(e *todo.Entry) bool {
	if e.Done || e.Date == "" {
		return false
	}
	if e.Date != c.today && !c.inOtherZone(e) { // fast path: comparing dates is enough
		return e.Date < c.today
	}
	at, ok := due.Of(e, c.ListZone, c.Zone)
	return ok && at.Before(c.now)
}

// Matcher is a filter bound to a time and a zone. It is not safe for concurrent use.
type Matcher struct {
	clock
	root *test

	// The texts of the current entry, each folded once for all terms.
	title, notes folded
	labels       []folded // by the index in tableRows
	tags         []folded
	entry        int // counts the calls of Match
}

// folded is a text without case and accents.
type folded struct {
	text  []byte
	entry int // that it belongs to
}

// test is a node with its entry-independent values precomputed.
type test struct {
	*node
	children         []*test
	date             string // the resolved day
	dayStart, dayEnd int64  // start and end of that day, Unix ms
	needle           []byte // the text, folded
}

// Bind prepares the filter for matching entries in a context.
func (e *Expr) Bind(c Context) *Matcher {
	m := &Matcher{clock: newClock(c), labels: make([]folded, len(tableRows))}
	m.root = m.bind(e.root)
	return m
}

// bind turns a syntax tree into a tree of tests. It computes once what is the same for all entries: search texts
// without case and accents, and the date and the bounds of a day such as today+7.
func (m *Matcher) bind(n *node) *test {
	t := &test{node: n}
	for _, child := range n.children {
		t.children = append(t.children, m.bind(child))
	}
	switch n.kind {
	case isTag, isText, isLabel:
		t.needle = fold.Append(nil, n.text)
	case isDay:
		t.date = n.day.resolve(m.now)
		if n.asksPastByWeekday() { // in completed>=monday, the last Monday is meant
			t.date = n.day.resolveInPast(m.now)
		}
		t.dayStart = startOfDay(t.date, m.Zone)
		t.dayEnd = math.MaxInt64 // for the last day of the year 9999
		date, _ := parseDate(t.date)
		nextDay := date.AddDate(0, 0, 1)
		if nextDay.Year() <= 9999 {
			t.dayEnd = startOfDay(dateOf(nextDay), m.Zone)
		}
	}
	return t
}

// Match reports whether an entry matches the filter.
func (m *Matcher) Match(e *todo.Entry) bool {
	m.entry++
	return m.match(m.root, e)
}

// match evaluates one node of the filter, an operator or a term, for an entry.
func (m *Matcher) match(t *test, e *todo.Entry) bool {
	switch t.kind {
	case isAnd:
		return !slices.ContainsFunc(t.children, func(child *test) bool { return !m.match(child, e) })
	case isOr:
		return slices.ContainsFunc(t.children, func(child *test) bool { return m.match(child, e) })
	case isNot:
		return !m.match(t.children[0], e)
	case isDone:
		return e.Done
	case isOverdue:
		return m.overdue(e)
	}

	more := e.More.Get()
	switch t.kind {
	case isTag:
		return m.inTags(more.Tags, t.needle, bytes.Equal)
	case isText:
		return m.contains(t, e, more)
	case isHas:
		return m.hasField(t.field, e, more)
	case isLabel: // a field such as section, which is compared as a whole
		cache := &m.labels[t.field-tableField]
		label := t.field.tableRow().Text(more)
		return bytes.Equal(m.fold(cache, label), t.needle)
	case isAssignee:
		return m.People.assigned(more, t.text)
	case isKey:
		return more.UID == t.text
	case isKeyStart:
		return more.UID != "" && strings.HasPrefix(more.UID, t.text)
	case isParent:
		return more.Parent == t.num
	case isNumber:
		return t.matchNumber(e, more)
	default: // isDay
		return m.matchDay(t, e, more)
	}
}

// fold returns a text of the current entry without case and accents, and caches it.
func (m *Matcher) fold(cache *folded, s string) []byte {
	if cache.entry != m.entry {
		cache.text, cache.entry = fold.Append(cache.text[:0], s), m.entry
	}
	return cache.text
}

func (m *Matcher) inTags(tags []string, needle []byte, matches func(tag, needle []byte) bool) bool {
	for i, tag := range tags {
		if i == len(m.tags) {
			m.tags = append(m.tags, folded{})
		}
		if matches(m.fold(&m.tags[i], tag), needle) {
			return true
		}
	}
	return false
}

func (m *Matcher) contains(t *test, e *todo.Entry, more *todo.More) bool {
	if t.field != fieldNotes && bytes.Contains(m.fold(&m.title, e.Title), t.needle) {
		return true
	}
	if t.field != fieldTitle && more.Notes != "" && bytes.Contains(m.fold(&m.notes, more.Notes), t.needle) {
		return true
	}
	return t.field == anywhere && m.inTags(more.Tags, t.needle, bytes.Contains)
}

// hasField evaluates a term such as has:notes. It reports whether the entry has a value in the field.
func (m *Matcher) hasField(f field, e *todo.Entry, more *todo.More) bool {
	if row := f.tableRow(); row != nil { // a text field that todo.FieldTable defines
		return row.Text(more) != ""
	}
	switch f {
	case fieldDate, fieldDue:
		return e.Date != ""
	case fieldTime:
		return more.Time != ""
	case fieldTag:
		return len(more.Tags) > 0
	case fieldPriority:
		return more.Priority != 0
	case fieldNotes:
		return more.Notes != ""
	case fieldRepeat:
		return more.Repeat != ""
	case fieldRemind:
		return len(more.Remind) > 0
	case fieldParent:
		return more.Parent != 0
	case fieldAssignee:
		return m.People.assigned(more, "")
	case fieldRotation:
		return len(more.Rotation) > 0
	case fieldComments:
		return more.Thread.Texts > 0
	case fieldAttachments:
		return more.Thread.Files > 0
	case fieldSub:
		return m.HasSub != nil && m.HasSub(e.ID)
	case fieldCompleted:
		return more.Completed != 0
	default: // fieldUID
		return more.UID != ""
	}
}

func (t *test) matchNumber(e *todo.Entry, more *todo.More) bool {
	if t.node.field == fieldID {
		return t.op.holds(cmp.Compare(e.ID, t.num))
	}
	if more.Priority == 0 && t.op != equal && t.op != unequal {
		return false // 0 means no priority, not the highest
	}
	return t.op.holds(cmp.Compare(uint64(more.Priority), t.num))
}

// matchDay evaluates a term that compares a field with a day, such as due<today. The field holds either a date or an
// instant in Unix ms.
func (m *Matcher) matchDay(t *test, e *todo.Entry, more *todo.More) bool {
	var date string
	var instant int64
	switch t.field {
	case fieldDate:
		date = e.Date
	case fieldDue:
		date, _ = m.due(e)
	case fieldCreated:
		instant = e.Created
	case fieldUpdated:
		instant = e.Updated
	case fieldCompleted:
		instant = more.Completed
	default: // a date that todo.FieldTable defines, such as start
		date = t.field.tableRow().Text(more)
	}

	switch {
	case date != "":
		return t.op.holds(strings.Compare(date, t.date))
	case instant == 0: // the field is unset
		return t.op == unequal
	case instant < t.dayStart: // before the day
		return t.op.holds(-1)
	case instant >= t.dayEnd: // after the day
		return t.op.holds(1)
	}
	return t.op.holds(0)
}

// Timed reports whether the filter's result depends on the current time.
func (e *Expr) Timed() bool { return e != nil && e.root.timed() }

func (n *node) timed() bool {
	return n.kind == isOverdue || n.kind == isDay && n.day.relative() || slices.ContainsFunc(n.children, (*node).timed)
}

// ZoneDays is the most days by which the dates of one instant differ between time zones, which span 26 hours.
const ZoneDays = 2

// Dates returns the range of dates (2006-01-02) that matching entries can have, with "" for an open end. Entries
// without a date can match only if both ends are open.
func (m *Matcher) Dates() (from, to string) {
	for _, t := range m.requiredTerms() {
		first, last := m.dateRange(t)
		from = max(from, first)
		if last != "" && (to == "" || last < to) {
			to = last
		}
	}
	return from, to
}

// dateRange returns the range of stored dates that an entry can have if it passes one test, with "" for an open end.
// The due day depends on the caller's time zone, so its range is wider by ZoneDays.
func (m *Matcher) dateRange(t *test) (from, to string) {
	marginDays := 0
	op, date := t.op, t.date
	switch {
	case t.kind == isOverdue:
		op, date = lessEqual, m.today
		marginDays = ZoneDays
	case t.kind == isDay && t.field == fieldDue:
		marginDays = ZoneDays
	case t.kind != isDay || t.field != fieldDate:
		return "", ""
	}
	day, _ := parseDate(date)
	earliest := dateOf(day.AddDate(0, 0, -marginDays))
	latest := dateOf(day.AddDate(0, 0, marginDays))
	switch op {
	case equal:
		return earliest, latest
	case less, lessEqual:
		return "", latest
	case greater, greaterEqual:
		return earliest, ""
	}
	return "", ""
}

// requiredTerms returns the tests that every matching entry passes.
func (m *Matcher) requiredTerms() []*test {
	if m.root.kind == isAnd {
		return m.root.children
	}
	return []*test{m.root}
}

// OnlyOpen reports whether the filter requires that an entry is open.
func (m *Matcher) OnlyOpen() bool {
	return slices.ContainsFunc(m.requiredTerms(), func(t *test) bool {
		return t.kind == isOverdue || t.kind == isNot && t.children[0].kind == isDone
	})
}

// LastWithoutTime returns the last date that a matching all-day entry can have, or "" for no limit. Unlike the end of
// Dates it has no margin for time zones, because such an entry is due on the same day in every zone.
func (m *Matcher) LastWithoutTime() (last string) {
	for _, t := range m.requiredTerms() { // every match passes all of these, so the earliest limit holds
		date := t.date
		testsDueDate := t.field == fieldDue || t.field == fieldDate
		switch {
		case t.kind == isOverdue:
			date = m.today
		case t.kind != isDay || !testsDueDate:
			continue
		case t.op == less:
			day, _ := parseDate(date)
			date = dateOf(day.AddDate(0, 0, -1))
		case t.op != equal && t.op != lessEqual: // sets no upper limit
			continue
		}
		last = min(cmp.Or(last, date), date)
	}
	return last
}

// CompletedSince returns a time in Unix ms before which no matching entry was completed, or 0 if the filter sets none.
func (m *Matcher) CompletedSince() (since int64) {
	for _, t := range m.requiredTerms() {
		if t.kind == isDay && t.field == fieldCompleted && (t.op == equal || t.op == greater || t.op == greaterEqual) {
			since = max(since, t.dayStart)
		}
	}
	return since
}
