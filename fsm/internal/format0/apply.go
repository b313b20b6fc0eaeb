package format0

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"

	"todod/fsm/todo"
)

// The types of command that matter after a conversion.
const (
	typeTerm     = 1
	typeSession  = 2
	typeTodo     = 3
	typeMember   = 5
	typeRestore  = 7
	typeVersion  = 8
	typeSettings = 10
)

// commandsOf returns the commands of a log entry that count, and the leader's time.
func commandsOf(log *raft.Log) (cmds []command, time int64, err error) {
	const header, sum = 3 + 8 + 8, 4
	b := log.Data
	switch {
	case log.Type != raft.LogCommand:
		return nil, 0, nil
	case len(b) < header+sum || string(b[:3]) != "td\x01" || !decodes(b[header:len(b)-sum], &cmds):
		return nil, 0, fmt.Errorf("log entry %d: %w", log.Index, ErrDamaged)
	case cmp.Or(binary.BigEndian.Uint64(b[3:]), log.Term) != log.Term: // batched in an earlier term
		return nil, 0, nil
	}
	return cmds, int64(binary.BigEndian.Uint64(b[11:])), nil
}

// apply applies a log entry.
func (r *replica) apply(log *raft.Log) error {
	cmds, time, err := commandsOf(log)
	m := &r.meta
	m.Index, m.Time = log.Index, max(m.Time, time)

	for _, c := range cmds {
		if c.Session != 0 && !r.firstTime(&c) {
			continue
		}
		switch in := (codec{b: []byte(c.Payload)}); c.Type {
		case typeTerm:
			in.text("")
			m.Epoch = cmp.Or(m.Epoch, in.number(0))
		case typeSession:
			r.openSession(session{Low: 1, Node: in.text(""), Boot: in.text("")})
		case typeMember:
			if removed := in.number(0) == 2; removed {
				r.closeSession(in.text(""))
			}
		case typeVersion:
			m.version = max(m.version, in.number(0))
		case typeSettings:
			m.trashDays, m.eventsMiB = cmp.Or(in.number(0), m.trashDays), cmp.Or(in.number(0), m.eventsMiB)
		case typeRestore:
			hash, _, epoch := in.text(""), in.number(0), in.number(0)
			return r.restore(hash, epoch)
		case typeTodo:
			var cmd todo.Command
			if !decodes(in.b, &cmd) {
				return fmt.Errorf("log entry %d: %w", log.Index, ErrDamaged)
			}
			r.applyKeyed(&c, cmd)
		}
	}

	return err
}

// firstTime records the number of a command in its session. It returns false for a duplicate or a closed session.
func (r *replica) firstTime(c *command) bool {
	var s session
	if !r.get(key(tabSession, c.Session), &s) || c.Number < s.Low || r.get(key(tabResult, c.Session, c.Number)) {
		return false
	}
	s.Low = max(s.Low, min(c.Low, c.Number))
	r.put(key(tabSession, c.Session), &s)
	r.put(key(tabResult, c.Session, c.Number))
	return true
}

func (r *replica) openSession(s session) {
	num, old := r.closeSession(s.Node)
	if old.Boot == s.Boot {
		s = old
	} else {
		num = r.meta.nextSession
		r.meta.nextSession++
	}
	r.put(key(tabSession, num), &s)
	r.put(key(tabNode)+s.Node, &num)
}

func (r *replica) closeSession(node string) (num uint64, s session) {
	r.get(key(tabNode)+node, &num)
	r.get(key(tabSession, num), &s)
	r.set(key(tabSession, num), nil)
	return num, s
}

// applyKeyed runs a command on lists, unless its idempotency key was used within a day.
func (r *replica) applyKeyed(c *command, cmd todo.Command) {
	const keyLife, maxResult = 24 * 60 * 60 * 1000, 4 << 10
	sum := sha256.Sum256(append(encode(&c.Principal), c.Key...))
	hash, seq, old := string(sum[:16]), uint64(0), keyed{}
	if r.get(key(tabKey)+hash, &seq, &old) && r.meta.Time-old.Time < keyLife {
		return
	}
	res := r.run(cmd)
	if c.Key == "" || res.Code == todo.Outdated {
		return
	}
	res.Epoch, res.Rev, res.Time = r.meta.Epoch, r.meta.Rev, uint64(r.meta.Time)
	if len(res.Items) > 1 && len(encode(&res)) > maxResult {
		res.Elided, res.Items = true, nil
	}
	r.set(key(tabOrder, seq), nil)
	r.putKey(hash, keyed{r.meta.Time, Fingerprint(cmd), string(encode(&res))})
}

func (r *replica) putKey(hash string, k keyed) {
	r.put(key(tabKey)+hash, &r.meta.nextKey, &k)
	r.set(key(tabOrder, r.meta.nextKey), append(encode(&k.Time), key(tabKey)+hash...))
	r.meta.nextKey++
}

// run runs all operations of a command, or none.
func (r *replica) run(cmd todo.Command) (res result) {
	r.before, r.touched = map[string][]byte{}, map[[2]uint64]*todo.TxnEntry{}
	defer func() { r.before = nil }()
	changes, meta := change{Time: r.meta.Time}, r.meta

	for i, op := range cmd.Ops {
		if op.IDOf-1 < uint64(i) {
			op.ID = res.Items[op.IDOf-1].Entry.ID
		}
		if op.ParentOf-1 < uint64(i) {
			op.Fields.More, op.Fields.Set = new(*op.Fields.More.Get()), op.Fields.Set|todo.FieldParent
			op.Fields.More.Parent = res.Items[op.ParentOf-1].Entry.ID
		}

		r.also = nil
		if code := r.op(&op); code != todo.OK {
			for k, row := range r.before {
				r.set(k, row)
			}
			r.meta = meta
			return result{Code: code, At: uint64(i)}
		}

		res.Items = append(res.Items, r.also[0])
		if op.Kind == todo.Undo {
			res.Items = r.also
		}
		changes.Items = append(changes.Items, r.also...)
	}

	if changes.Items = slices.DeleteFunc(changes.Items, func(it todo.Item) bool { return !it.Changed }); len(changes.Items) == 0 {
		return res
	}

	r.meta.Rev++
	r.put(key(tabChange, r.meta.Rev), &changes)

	for _, e := range r.touched {
		if !e.Gone {
			r.indexUID(e.Num, &e.Entry)
		}
		if t, ok := e.Trace(r.meta.Rev); ok && r.hasTrash() {
			_, count := r.newestTrace(e.Num, e.Entry.ID)
			t.At = r.meta.Time
			r.put(key(tabHistory, e.Num, e.Entry.ID, ^(count+1)), &t)
		}
	}

	return res
}

// restore replaces all lists with those of a staged backup. Each name keeps its highest ID.
func (r *replica) restore(hash string, epoch uint64) error {
	file, err := os.Open(filepath.Join(r.dir, "restore-"+hash+".backup"))
	if err != nil {
		return fmt.Errorf("it restores a backup that is not in this folder: %w", ErrDamaged)
	}
	defer file.Close()

	for _, table := range []byte{tabList, tabKey, tabOrder, tabSession} {
		for _, k := range r.store.Rows().Keys(key(table), key(table+1), math.MaxInt) {
			if table == tabList {
				r.putList(todo.List{Name: k[1:], LastID: r.List(k[1:]).LastID})
			} else {
				r.set(k, nil)
			}
		}
	}

	numbers := map[string]uint64{}
	number := func(list string) uint64 {
		if numbers[list] == 0 {
			numbers[list] = r.meta.nextList
			r.meta.nextList++
		}
		return numbers[list]
	}

	b, num := NewBackup(bufio.NewReaderSize(file, PeekSize)), uint64(0)
	for rec := b.next(); b.err == nil && rec.kind != recordEnd; rec = b.next() {
		switch rec.kind {
		case tabList:
			rec.list.LastID = max(rec.list.LastID, r.List(rec.list.Name).LastID)
			num = number(rec.list.Name)
			if !rec.deleted {
				rec.list.Num = num
			}
			r.putList(rec.list)
		case tabEntry:
			r.putEntry(num, &rec.entry)
			r.indexUID(num, &rec.entry)
		case tabTrash:
			rec.trashed.Num = number(rec.trashed.List) // where it moved to
			r.put(key(tabTrash, num, rec.trashed.Entry.ID), &rec.trashed)
		case tabHistory:
			r.put(key(tabHistory, num, rec.id, ^rec.count), &rec.trace)
		case tabKey:
			r.putKey(rec.raw, rec.keyed)
		}
	}
	if b.err != nil || b.Hash != hash {
		return fmt.Errorf("the backup that it restores is %w", ErrDamaged)
	}

	m := &r.meta
	m.Rev, m.Time, m.Epoch = max(m.Rev, b.about.Rev)+1, max(m.Time, b.about.Time), epoch
	m.firstChange = m.Rev + 1
	return nil
}
