package todo

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// memory is a View over maps. It stores changes as package fsm does.
type memory struct {
	lists   map[string]List
	entries map[entryKey]Entry
	trash   map[entryKey]Trashed
	traces  map[traceKey]Trace
	changes map[uint64][]Item // by rev
	called  map[uint64]string // the names of renamed lists, by their numbers
	shared  map[Sharing]Right // by list and person
	next    uint64            // the number of the next new list
	rev     uint64
	rules   uint64 // the cluster version whose rules apply
}

// newMemory returns a state without lists.
func newMemory() *memory {
	return &memory{lists: map[string]List{}, entries: map[entryKey]Entry{}, trash: map[entryKey]Trashed{},
		traces: map[traceKey]Trace{}, changes: map[uint64][]Item{}, called: map[uint64]string{},
		shared: map[Sharing]Right{}, next: 1}
}

func (m *memory) UID(num uint64, uid string) uint64 {
	for key, e := range m.entries {
		if key.num == num && e.More.Get().UID == uid {
			return key.id
		}
	}
	return 0
}

func (m *memory) Scan(num uint64, visit func(e *Entry, rowSize int) bool) {
	for key, e := range m.entries {
		if key.num == num && !visit(&e, e.Size()) {
			return
		}
	}
}

func (m *memory) File(num uint64, file string) uint64 {
	for key, e := range m.entries {
		if key.num == num && e.More.Get().File == file {
			return key.id
		}
	}
	return 0
}

func (m *memory) Waiting(num uint64, uid string) (ids []uint64) {
	for key, e := range m.entries {
		if key.num == num && e.More.Get().Above == uid {
			ids = append(ids, key.id)
		}
	}
	slices.Sort(ids)
	return ids
}

func (m *memory) Expiring(num uint64, limit int) (ids []uint64) {
	for key, e := range m.entries {
		if key.num == num && e.More.Get().TTL != 0 {
			ids = append(ids, key.id)
		}
	}
	slices.Sort(ids)
	return ids[:min(len(ids), limit)]
}

func (m *memory) Addressed(address string) (name string) {
	for _, l := range m.lists {
		if l.More.Get().Address == address {
			name = max(name, l.Name)
		}
	}
	return name
}

func (m *memory) Children(num, parent uint64, limit int) (ids []uint64) {
	for key, e := range m.entries {
		if key.num == num && e.More.Get().Parent == parent {
			ids = append(ids, key.id)
		}
	}
	slices.Sort(ids)
	return ids[:min(limit, len(ids))]
}

// Around returns the positions of up to limit entries next to at in the manual order of the list num, nearest first.
// They follow at, or precede it if back is set. If there are more, edge is the last position returned.
func (m *memory) Around(num uint64, at Position, back bool, limit int) (found []Position, edge Position, more bool) {
	for key, e := range m.entries {
		if p := e.Position(); key.num == num && beyond(at, p, back) {
			found = append(found, p)
		}
	}
	slices.SortFunc(found, func(a, b Position) int {
		if back {
			a, b = b, a
		}
		return a.Compare(b)
	})
	if len(found) <= limit {
		return found, edge, false
	}
	return found[:limit], found[limit-1], true
}

func (m *memory) NextNum() uint64 { return m.next }

func (m *memory) TrashedList(name string) (newest List) {
	for at, l := range m.lists {
		if strings.HasPrefix(at, TrashedNames(name)) && l.Num != 0 && (newest.Num == 0 || at < newest.Name) {
			newest = l
		}
	}
	return newest
}

func (m *memory) CurrentName(num uint64) string { return m.called[num] }

func (m *memory) Shared(num uint64, person string) Right {
	return m.shared[Sharing{Num: num, Person: person}]
}

func (m *memory) Epoch() uint64 { return testEpoch }

func (m *memory) List(name string) List {
	l := m.lists[name]
	l.Name = name
	return l
}

func (m *memory) Entry(num, id uint64) (Entry, bool) {
	e, ok := m.entries[entryKey{num, id}]
	return e, ok
}

func (m *memory) Trashed(num, id uint64) (Trashed, bool) {
	t, ok := m.trash[entryKey{num, id}]
	return t, ok
}

type traceKey struct{ num, id, rev uint64 }

func (m *memory) Trace(num, id, rev uint64) (Trace, bool) {
	t, ok := m.traces[traceKey{num, id, rev}]
	return t, ok
}

func (m *memory) Skipped(uint64) bool { return false }

func (m *memory) Change(rev uint64) ([]Item, bool) {
	items, ok := m.changes[rev]
	return slices.Clone(items), ok
}

// testEpoch is the epoch in the ETags of a memory.
const testEpoch = 7

// firstChangeAt is the time of rev 1, in Unix ms.
const firstChangeAt = 1000

// now returns the time of the last change. Each takes a millisecond.
func (m *memory) now() int64 { return firstChangeAt - 1 + int64(m.rev) }

// do plays the replica's part for one command. A Txn decides the command and stages its changes. If it is accepted and
// changes something, do copies the staged lists, entries, history and trash into the maps under the next rev.
func (m *memory) do(cmd Command) Decision {
	txn := NewTxn(m)
	txn.Rules = m.rules
	now := m.now() + 1
	out := txn.Do(cmd, now, m.rev+1)
	if out.Code != OK || !out.Changed() {
		return out
	}

	m.rev++
	m.next = txn.NextNum()
	for _, l := range txn.Lists {
		m.lists[l.Name] = l
	}
	for _, e := range txn.Entries {
		m.entries[entryKey{e.Num, e.Entry.ID}] = e.Entry
		if e.Gone { // it has left the list
			delete(m.entries, entryKey{e.Num, e.Entry.ID})
		}
		if trace, ok := e.Trace(m.rev); ok { // the entry's history record
			trace.At = now
			m.traces[traceKey{e.Num, e.Entry.ID, m.rev}] = trace
		}
	}
	for _, t := range txn.Trash {
		m.trash[entryKey{t.Num, t.Now.Entry.ID}] = t.Now
		if t.Gone { // it has left the trash
			delete(m.trash, entryKey{t.Num, t.Now.Entry.ID})
		}
	}
	for _, r := range txn.Renamed {
		m.called[r.Num] = r.To
	}

	// An undo needs the list of changes. Changes is set only if Items lacks some, such as those of subtasks.
	m.changes[m.rev] = out.Items
	if out.Changes != nil {
		m.changes[m.rev] = slices.DeleteFunc(slices.Clone(out.Changes), func(it Item) bool { return !it.Changed })
	}
	return out
}

// must runs the operations as one command, and ends the test if it is refused.
func (m *memory) must(t *testing.T, ops ...Op) {
	t.Helper()
	out := m.do(command(ops...))
	if out.Code != OK {
		t.Fatalf("%+v: got code %d, want OK", ops, out.Code)
	}
}

// clone returns a copy that later commands do not affect.
func (m *memory) clone() *memory {
	c := *m
	c.lists = maps.Clone(m.lists)
	c.called = maps.Clone(m.called)
	c.entries = maps.Clone(m.entries)
	c.trash = maps.Clone(m.trash)
	c.traces = maps.Clone(m.traces)
	c.changes = maps.Clone(m.changes)
	return &c
}

// shape describes the tree of the list bob, as in "1 2<1*|3". Each entry has its ID, its parent after <, and * if it is
// done. The entries in the trash follow the bar.
func (m *memory) shape() string {
	var live, trash []string
	num := m.List("bob").Num
	for key, e := range m.entries {
		if key.num == num {
			live = append(live, shapeOf(&e))
		}
	}
	for key, t := range m.trash {
		if key.num == num {
			trash = append(trash, shapeOf(&t.Entry))
		}
	}
	slices.Sort(live)
	slices.Sort(trash)
	return strings.Join(live, " ") + "|" + strings.Join(trash, " ")
}

// shapeOf describes one entry for shape.
func shapeOf(e *Entry) string {
	text := fmt.Sprint(e.ID)
	if parent := e.More.Get().Parent; parent != 0 {
		text += fmt.Sprint("<", parent)
	}
	if e.Done {
		text += "*"
	}
	return text
}

// checkCounts fails if the stored counts of a list differ from the entries that it has.
func (m *memory) checkCounts(t *testing.T) {
	t.Helper()
	for name, l := range m.lists {
		var entries, open uint64
		for key, e := range m.entries {
			if key.num == l.Num {
				entries++
				if !e.Done {
					open++
				}
			}
		}
		exists := l.Num != 0
		if exists && (l.Entries != entries || l.Open != open) {
			t.Errorf("list %s counts %+v, and has %d entries, %d open", name, l, entries, open)
		}
	}
}

func (m *memory) RowSize(num, id uint64) int {
	if e, ok := m.entries[entryKey{num, id}]; ok {
		return e.Size()
	}
	if t, ok := m.trash[entryKey{num, id}]; ok {
		return t.Entry.Size()
	}
	return 0
}

func (m *memory) ChangeSize(rev uint64) (size int) {
	for _, item := range m.changes[rev] {
		size += item.Entry.Size()
	}
	return size
}

func (m *memory) TrashedRoot(num, id uint64) uint64 { return m.trash[entryKey{num, id}].Root }
