package fsm

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// modelEpoch is the epoch of the cluster in TestModel. An ETag consists of an epoch and a rev.
const modelEpoch = 7

// model is a simple implementation of lists without any regard for speed.
type model struct {
	lists map[string][]todo.Entry
	revs  map[string]uint64 // of lists
	ids   map[string]uint64 // highest used
	rev   uint64
}

func (m *model) clone() *model {
	c := &model{map[string][]todo.Entry{}, maps.Clone(m.revs), maps.Clone(m.ids), m.rev}
	for name, l := range m.lists {
		c.lists[name] = slices.Clone(l)
	}
	return c
}

// do returns the state after a command, its code, and the index of the refused operation. It leaves m unchanged.
func (m *model) do(cmd *todo.Command, now int64) (*model, todo.Code, int) {
	next, changed := m.clone(), false
	next.rev++
	for i := range cmd.Ops {
		code, did := next.op(&cmd.Ops[i], now)
		if code != todo.OK {
			return m, code, i
		}
		changed = changed || did
	}
	if !changed {
		return m, todo.OK, 0
	}
	return next, todo.OK, 0
}

// op applies one operation to the model, a simple copy of the lists. It returns the code that the replica must give,
// and whether anything changed. m.rev is already the rev of the operation's command.
func (m *model) op(op *todo.Op, now int64) (todo.Code, bool) {
	entries, exists := m.lists[op.List]
	at := slices.IndexFunc(entries, func(e todo.Entry) bool { return e.ID == op.ID })

	// The operation's condition is checked against the rev of its entry, or else of its list.
	rev := m.revs[op.List]
	switch op.Kind {
	case todo.Add: // creates its list if necessary
	case todo.DeleteList:
		if !exists {
			return todo.NoList, false
		}
	default:
		if !exists {
			return todo.NoList, false
		}
		if at < 0 {
			return todo.NoEntry, false
		}
		rev = entries[at].Rev
	}
	if !modelHolds(op.If, exists, todo.ETag{Epoch: modelEpoch, Rev: rev}) {
		return todo.Precondition, false
	}

	switch op.Kind {
	case todo.Add:
		m.ids[op.List]++
		m.lists[op.List] = append(entries, todo.Entry{ID: m.ids[op.List], Title: op.Fields.Title, Date: op.Fields.Date,
			Done: op.Fields.Done, Rev: m.rev, Created: now, Updated: now, More: completedAt(op.Fields.Done, now)})
	case todo.Delete:
		m.lists[op.List] = slices.Delete(entries, at, at+1)
	case todo.DeleteList:
		delete(m.lists, op.List)
		delete(m.revs, op.List)
		return todo.OK, true
	default: // Put replaces all fields, and Patch those in Fields.Set
		was := entries[at]
		e := &entries[at]
		set := op.Fields.Set
		if op.Kind == todo.Put || set&todo.FieldTitle != 0 {
			e.Title = op.Fields.Title
		}
		if op.Kind == todo.Put || set&todo.FieldDate != 0 {
			e.Date = op.Fields.Date
		}
		if op.Kind == todo.Put || set&todo.FieldDone != 0 {
			e.Done = op.Fields.Done
		}
		if *e == was { // an edit that changes nothing keeps the old rev
			return todo.OK, false
		}
		if e.Done != was.Done {
			e.More = completedAt(e.Done, now)
		}
		e.Rev, e.Updated = m.rev, now
	}
	m.revs[op.List] = m.rev
	return todo.OK, true
}

func completedAt(done bool, now int64) *todo.More {
	if !done {
		return nil
	}
	return &todo.More{Completed: now}
}

func sameEntry(a, b todo.Entry) bool { return a.Same(&b) }

// modelHolds evaluates If-Match and If-None-Match for an entry or list with the ETag at.
func modelHolds(c todo.Condition, exists bool, at todo.ETag) bool {
	matches := func(tags []todo.ETag) bool {
		return exists && (slices.Contains(tags, at) || slices.Contains(tags, todo.AnyETag))
	}
	return (len(c.Match) == 0 || matches(c.Match)) && (len(c.NoneMatch) == 0 || !matches(c.NoneMatch))
}

var (
	genList  = rapid.SampledFrom([]string{"a", "ann", "b", "\u00fc"})
	genTitle = rapid.SampledFrom([]string{"x", "y", "a longer title with \u00fc in it"})
	genDate  = rapid.SampledFrom([]string{"", "2018-12-18", "2018-12-19", "2019-01-01"})
	genTag   = rapid.Custom(func(t *rapid.T) todo.ETag {
		if rapid.IntRange(0, 4).Draw(t, "any") == 0 {
			return todo.AnyETag
		}
		epoch := rapid.SampledFrom([]uint64{modelEpoch, modelEpoch, modelEpoch, modelEpoch - 1}).Draw(t, "epoch")
		return todo.ETag{Epoch: epoch, Rev: rapid.Uint64Range(1, 60).Draw(t, "rev")}
	})
	genOp = rapid.Custom(func(t *rapid.T) todo.Op {
		op := todo.Op{
			Kind: rapid.SampledFrom([]todo.Kind{
				todo.Add, todo.Add, todo.Add, todo.Add, todo.Add,
				todo.Put, todo.Patch, todo.Patch, todo.Delete, todo.Delete, todo.DeleteList,
			}).Draw(t, "kind"),
			List: genList.Draw(t, "list"), ID: rapid.Uint64Range(1, 6).Draw(t, "id"),
			Fields: todo.Fields{Set: todo.FieldSet(rapid.IntRange(0, 7).Draw(t, "set")), Title: genTitle.Draw(t, "title"),
				Date: genDate.Draw(t, "date"), Done: rapid.Bool().Draw(t, "done")},
		}
		switch rapid.IntRange(0, 7).Draw(t, "if") {
		case 0:
			op.If.Match = rapid.SliceOfN(genTag, 1, 3).Draw(t, "match")
		case 1:
			op.If.NoneMatch = rapid.SliceOfN(genTag, 1, 3).Draw(t, "none-match")
		}
		return op
	})
)

// genOps makes a batch, whose operations often touch the same entry.
var genOps = rapid.Custom(func(t *rapid.T) []todo.Op {
	ops := rapid.SliceOfN(genOp, 1, 5).Draw(t, "ops")
	for i := 1; i < len(ops); i++ {
		if rapid.Bool().Draw(t, "same") {
			ops[i].List, ops[i].ID = ops[i-1].List, ops[i-1].ID
		}
	}
	return ops
})

// restored returns the state after restoring a backup of saved. No ID is reused, and the rev is above both.
func (m *model) restored(saved *model) *model {
	next := saved.clone()
	for name, id := range m.ids {
		next.ids[name] = max(next.ids[name], id)
	}
	next.rev = max(m.rev, saved.rev) + 1
	return next
}

// Two nodes apply the same random commands. The direct node gets each in its own log entry and never flushes. The other
// gets them in batches, flushes, crashes, takes snapshots and receives replicas. Both restore its backups. Each result
// and all reads must agree with a simple model, and both nodes must end with equal hashes.
func TestModel_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	dir := t.TempDir()
	testseed.Check(t, func(t *rapid.T) {
		direct, batched := rapidPair(t, dir)
		defer func() {
			direct.r.Abandon()
			batched.r.Abandon()
		}()
		term := &machine.Command{Type: TypeTerm, Version: 1, Payload: Term{Node: "n1", Epoch: modelEpoch}.Encode()} // for ETags
		direct.do(term)
		batched.do(term)
		m := &model{map[string][]todo.Entry{}, map[string]uint64{}, map[string]uint64{}, 0}
		var waiting []*machine.Command // applied by direct, and not yet by batched
		var saved *model               // the model at the time of the backup in file
		var file bytes.Buffer
		sendBatch := func() {
			if len(waiting) > 0 {
				batched.do(waiting...)
				waiting = nil
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"commands": func(t *rapid.T) {
				for range rapid.IntRange(1, 30).Draw(t, "commands") {
					cmd := todo.Command{Ops: genOps.Draw(t, "ops")}
					c := &machine.Command{Type: TypeTodo, Version: 1, Payload: EncodeTodo(&cmd)}
					waiting = append(waiting, c)
					res := direct.do(c)[0]
					next, code, at := m.do(&cmd, testTime)
					m = next
					if res.Code != code || res.At != at || res.Rev != m.rev {
						t.Fatalf("got %+v, want code %d at %d, rev %d", res, code, at, m.rev)
					}
				}
			},
			"pack":  func(*rapid.T) { sendBatch() },
			"flush": func(*rapid.T) { batched.flushAndCheck() },
			"crash": func(*rapid.T) { batched.crash() },
			"sweep": func(t *rapid.T) { // deletes a few rows of purged lists, which no read may notice
				c := sweepCommand(rapid.Uint64Range(1, 5).Draw(t, "rows"))
				direct.do(c)
				waiting = append(waiting, c)
			},
			"snapshot": func(t *rapid.T) {
				index, _ := batched.r.Applied()
				if err := batched.snapshot(index); err != nil {
					t.Fatal(err)
				}
			},
			"receive": func(t *rapid.T) { // a new node installs batched's snapshot, and takes its place
				batched.flushAndCheck()
				other := rapidNode(t, dir)
				if err := installSnapshot(batched, other); err != nil {
					t.Fatal(err)
				}
				batched.r.Abandon()
				other.log = batched.log
				batched = other
			},
			"backup": func(t *rapid.T) {
				sendBatch()
				file.Reset()
				if _, err := batched.r.Backup(&file, BackupInfo{}); err != nil {
					t.Fatal(err)
				}
				saved = m
			},
			"restore": func(t *rapid.T) {
				if saved == nil {
					t.Skip("no backup yet")
				}
				sendBatch()
				for _, n := range []*node{direct, batched} {
					n.stageBackup(file.Bytes())
					n.do(restoreCommand(file.Bytes(), modelEpoch))
				}
				m = m.restored(saved)
			},
			"": func(t *rapid.T) { m.compare(t, direct) }, // runs after each action
		})

		sendBatch()
		m.compare(t, batched)
		direct.flushAndCheck()
		batched.flushAndCheck()
		wantSameState(t, direct, batched)
		checkDeleteAll(t, batched, m) // deleting all lists must leave no row of an entry
	})
}

// checkDeleteAll deletes all lists and sweeps. Only their names may be left.
func checkDeleteAll(t *rapid.T, n *node, m *model) {
	for name := range m.lists {
		n.do(todoCommand(deleteListOp(name)))
	}
	n.doAt(30*dayMS, purgeCommand(1000)) // the trash has expired by then
	n.sweepInStepsOf(3)
	v := n.view()
	defer v.Close()
	for _, table := range []byte{tabEntry, tabDate, tabGarbage} {
		if key := v.rows.firstKey(string(table)); key != "" {
			t.Fatalf("row %q is left", key)
		}
	}
}

// compare checks the node against the model with every kind of read.
func (m *model) compare(t *rapid.T, n *node) {
	v := n.view()
	defer v.Close()
	lists, more := v.Lists("", "", 100)
	if more || len(lists) != len(m.lists) {
		t.Fatalf("lists are %+v, the model has %d", lists, len(m.lists))
	}
	for _, l := range lists {
		// The list's counters.
		want := m.lists[l.Name]
		open := uint64(0)
		for _, e := range want {
			if !e.Done {
				open++
			}
		}
		if l.Entries != uint64(len(want)) || l.Open != open || l.Rev != m.revs[l.Name] || l.LastID != m.ids[l.Name] {
			t.Fatalf("list %+v, the model has %d entries, %d open, rev %d, id %d",
				l, len(want), open, m.revs[l.Name], m.ids[l.Name])
		}

		// Queries by date and by completion.
		done := true
		for _, q := range []Query{
			{}, {Date: "2018-12-19"}, {From: "2018-12-19"}, {To: "2018-12-18"}, {From: "2018-12-18", To: "2018-12-19"},
			{Done: &done}, {Date: "2018-12-19", Done: &done}, {Date: "2018-12-19", From: "2019-01-01"},
		} {
			if got := pages(t, v, l.Name, q); !slices.EqualFunc(got, selectEntries(want, q), sameEntry) {
				t.Fatalf("%q %+v: got %+v, want %+v", l.Name, q, got, selectEntries(want, q))
			}
		}

		// Each entry by its ID.
		for _, e := range want {
			if got, ok := v.Entry(l.Name, e.ID); !ok || !got.Same(&e) {
				t.Fatalf("entry %+v, want %+v", got, e)
			}
		}
	}
}

// pages returns all entries that match a query. It reads them in pages of two, to test the cursor.
func pages(t *rapid.T, v *View, list string, q Query) (all []todo.Entry) {
	q.Limit = 2
	for {
		page, more := v.Entries(list, q)
		all = append(all, page...)
		if !more {
			return all
		}
		if len(page) != 2 {
			t.Fatalf("a page of %d and more to come", len(page))
		}
		q.After = Position{ID: page[1].ID}
		if q.Date+q.From+q.To != "" { // such a query is sorted by date, so its cursor has a date
			q.After.Date = page[1].Date
		}
	}
}

// selectEntries is the model of a query. A query with a date leaves out undated entries, and sorts by date.
func selectEntries(all []todo.Entry, q Query) (chosen []todo.Entry) {
	dated := q.Date+q.From+q.To != ""
	for _, e := range all {
		wrongState := q.Done != nil && e.Done != *q.Done
		lacksDate := dated && e.Date == ""
		otherDay := q.Date != "" && e.Date != q.Date
		tooEarly := e.Date < q.From
		tooLate := q.To != "" && e.Date > q.To
		if !wrongState && !lacksDate && !otherDay && !tooEarly && !tooLate {
			chosen = append(chosen, e)
		}
	}
	if dated {
		slices.SortStableFunc(chosen, func(a, b todo.Entry) int { return strings.Compare(a.Date, b.Date) })
	}
	return chosen
}

// The same commands give the same state, however they are packed into log entries and batches, and whenever flushes
// happen.
func TestBatchingIndependence(t *testing.T) {
	const lists = 5
	l := newLoad(t, lists, withIdempotencyKeys)

	// Make 600 adds that are numbered in a client session. Every seventh repeats the one before it.
	var cmds []*machine.Command
	for i := range 600 {
		c := l.add()
		c.Session = 1 // the session that each node opens below
		if i%7 == 0 && i > 0 {
			c = cmds[i-1] // sent twice
		}
		cmds = append(cmds, c)
	}

	// Each packing must give the same state as the first.
	var first *node
	for _, commandsPerEntry := range []int{1, 3, 50, 600} {
		for _, entriesPerBatch := range []int{1, 64} {
			n := newNode(t)
			n.do(sessionCommand("n1", "boot1"))
			before := len(n.log)
			for chunk := range slices.Chunk(cmds, commandsPerEntry) {
				n.append(chunk...)
			}
			for i, batch := range slices.Collect(slices.Chunk(n.log[before:], entriesPerBatch)) {
				n.r.ApplyBatch(batch)
				if i%3 == 1 {
					n.flushAndCheck()
				}
			}
			n.flushAndCheck()
			if first == nil {
				first = n
			}
			wantSameState(t, first, n)
		}
	}

	// The commands took effect, but not their duplicates.
	if _, rev := first.r.Applied(); rev == 0 || rev >= 600 {
		t.Errorf("got rev %d after 600 commands, some of them sent twice, want 1 to 599", rev)
	}
}
