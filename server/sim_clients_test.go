package server

import (
	"context"
	"fmt"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/nodeerr"
)

// The clients of the simulator, the answers they got, and whether one order of all operations explains them.

// The lists of a story: one register, which is the title of an entry, and lists to which entries are added. One of them also
// has deletes.
const register = "reg"

// simLists are the lists that the simulator's clients use.
var simLists = []string{"ann", "bob", "cat"}

const deleteList = "cat"

const (
	noIdempotencyKey = ""
	allEntriesLimit  = 1 << 20 // a Query.Limit that no list of a story reaches
)

// The random clients have the numbers from 0. These numbers stand for the other senders in the history.
const (
	duplicatingClient = 8
	storyClient       = 9 // the story's own actions and checks
)

// history has the operations of the clients and their answers.
type history struct {
	errorf        func(string, ...any)
	logicalClock  atomic.Int64 // orders calls and returns, because virtual time often stands still
	answered      atomic.Int64
	newestSeenRev atomic.Uint64 // by any client
	titles        atomic.Int64

	mu        sync.Mutex
	byList    map[string][]porcupine.Operation // by list
	revs      map[uint64]string                // the write that got each rev
	deletable []todo.Op                        // entries that may be deleted, in the list with deletes
	findings  []string
}

// newHistory returns an empty history that reports violations to errorf.
func newHistory(errorf func(string, ...any)) *history {
	return &history{errorf: errorf, byList: map[string][]porcupine.Operation{}, revs: map[uint64]string{}}
}

// opInput is the input of an operation, for the model.
type opInput struct {
	kind  todo.Kind // 0 for a read
	title string
	id    uint64
}

// opOutput is the output of an operation: the id of an add, or all of the list for a read.
type opOutput struct {
	id    uint64
	state listState
}

// listState is the state of a list: the highest id and a sum over all entries, or the title of the register.
type listState struct {
	last  uint64
	sum   uint64
	title string
}

var listSeed = maphash.MakeSeed()

func entryHash(id uint64, title string) uint64 {
	return maphash.String(listSeed, fmt.Sprint(id, " ", title))
}

// listModel specifies how a list must behave.
var listModel = porcupine.Model{
	Init: func() any { return listState{} },
	Step: func(state, input, output any) (bool, any) {
		s, in, out := state.(listState), input.(opInput), output.(opOutput)
		switch in.kind {
		case todo.Add:
			s.last++
			s.sum += entryHash(s.last, in.title)
			return out.id == s.last, s
		case todo.Delete:
			s.sum -= entryHash(in.id, in.title)
			return true, s
		case todo.Put:
			s.title = in.title
			return true, s
		}
		return s == out.state, s
	},
}

// putOf writes a unique title to the register.
func (h *history) putOf(client int) []todo.Op {
	return []todo.Op{{Kind: todo.Put, List: register, ID: 1, Fields: todo.Fields{Title: h.title(client)}}}
}

// addOf returns an operation with which a client adds a new title to a list.
func (h *history) addOf(client int, list string) todo.Op {
	return todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: h.title(client), Date: "2018-12-19"}}
}

func (h *history) title(client int) string { return fmt.Sprintf("%d.%d", client, h.titles.Add(1)) }

// removal deletes an entry that no other client deletes.
func (h *history) removal() []todo.Op {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.deletable) == 0 {
		return nil
	}
	op := h.deletable[0]
	h.deletable = h.deletable[1:]
	return []todo.Op{op}
}

// createLists creates the lists of a story.
func (w *world) createLists() {
	if err := w.write(storyClient, "n1", noIdempotencyKey, []todo.Op{w.addOf(storyClient, register)}); err != nil {
		w.t.Fatal(err)
	}
	w.byList[register] = nil // the register begins with the first put
	if err := w.write(storyClient, "n1", noIdempotencyKey, w.putOf(storyClient)); err != nil {
		w.t.Fatal(err)
	}
}

// request sends a client's next random operation to a random node: an add, a batch, a delete, a put or a read.
func (w *world) request(client int) {
	ids := w.running()
	if len(ids) == 0 { // all nodes are down
		return
	}
	id := w.pick(ids)

	var ops []todo.Op
	key := noIdempotencyKey
	switch w.intN(20) { // the number of values in a case is its weight
	case 0, 1, 2, 3:
		ops = []todo.Op{w.addOf(client, w.pick(simLists))}
	case 4, 5, 6: // an add with an idempotency key, which allows retries
		ops = []todo.Op{w.addOf(client, w.pick(simLists))}
		key = fmt.Sprintf("a key for %12d", w.logicalClock.Add(1))
	case 7, 8: // a batch: all or nothing
		ops = []todo.Op{w.addOf(client, simLists[0]), w.addOf(client, simLists[1]), w.addOf(client, simLists[1])}
	case 9: // a delete of an acknowledged entry, if there is one
		ops = w.removal()
	case 10, 11, 12, 13: // a put that overwrites the title of one shared entry
		ops = w.putOf(client)
	}

	if len(ops) == 0 { // the other six draws, or there is nothing to delete
		w.read(client, id)
		return
	}
	_ = w.write(client, id, key, ops) // the history records the outcome
}

// write sends a client's command to the node id, and returns the error of the last try. A command with an idempotency
// key is retried at random nodes after an error. The history, which is checked for linearizability, gets the command
// unless it was surely not applied.
func (w *world) write(client int, id, key string, ops []todo.Op) error {
	const maxRetries = 3
	call := w.logicalClock.Add(1)
	seenRev := w.newestSeenRev.Load()
	var res fsm.Result
	var err error
	maybeApplied := false
	for tries := 0; ; tries++ {
		n := w.connect(id)
		if n == nil {
			if tries == 0 { // a retry keeps the error of the try before, which may have arrived
				err = fmt.Errorf("%s is down", id)
			}
			break
		}
		res, err = n.Write(context.Background(), todo.Command{Ops: ops, Batch: len(ops) > 1}, asOwner(key))
		if err == nil {
			break
		}
		maybeApplied = maybeApplied || nodeerr.As(err).Outcome == nodeerr.Unknown
		ids := w.running()
		if key == noIdempotencyKey || tries == maxRetries || len(ids) == 0 {
			break
		}
		id = w.pick(ids)
		time.Sleep(time.Duration(w.intN(50)) * time.Millisecond)
	}

	if err != nil && !maybeApplied { // every try failed without an effect
		return err
	}
	w.recordWrite(client, call, seenRev, id, ops, res, err)
	return err
}

// recordWrite checks the answer to a write at the node id, and adds its operations to the history that porcupine checks
// for linearizability. An error means that the outcome is unknown. call is the logical time of the request, and seenRev
// the newest revision that any client had seen by then.
func (h *history) recordWrite(client int, call int64, seenRev uint64, id string, ops []todo.Op, res fsm.Result, err error) {
	returned := h.logicalClock.Add(1)
	if err == nil {
		h.answered.Add(1)
		if res.Code != todo.OK || len(res.Items) != len(ops) { // the clients send only valid writes
			h.errorf("%s answered %s with %+v", id, ops[0].Fields.Title, res)
			return
		}
		// The revision must belong to this write alone, and exceed seenRev unless the answer is a replay.
		h.recordRev(seenRev, res.Rev, fmt.Sprint(ops[0]), res.Replayed)
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	for i, op := range ops {
		o := porcupine.Operation{
			ClientId: client, Call: call, Return: returned,
			Input: opInput{kind: op.Kind, title: op.Fields.Title, id: op.ID}, Output: opOutput{},
		}
		if err != nil {
			o.Return = noReturn // it may take effect at any later time
		} else if op.Kind == todo.Add {
			e := res.Items[i].Entry
			o.Output = opOutput{id: e.ID}
			if op.List == deleteList { // only this list has deletes, and a client may now delete the entry
				deletion := todo.Op{Kind: todo.Delete, List: deleteList, ID: e.ID, Fields: todo.Fields{Title: e.Title}}
				h.deletable = append(h.deletable, deletion)
			}
		}
		h.byList[op.List] = append(h.byList[op.List], o)
	}
}

// noReturn is the end of an operation whose outcome is not known.
const noReturn = 1 << 60

// recordRev records the newest rev that a client saw, and which write has which rev.
func (h *history) recordRev(seenRev, rev uint64, write string, replayed bool) {
	h.mu.Lock()
	if old, taken := h.revs[rev]; taken && old != write {
		h.errorf("rev %d was taken by %s and by %s", rev, old, write)
	}
	h.revs[rev] = write
	h.mu.Unlock()
	if rev <= seenRev && !replayed {
		h.errorf("%s took rev %d after a client saw rev %d", write, rev, seenRev)
	}
	h.observeRev(rev)
}

// observeRev raises the highest rev that any client has seen.
func (h *history) observeRev(rev uint64) {
	for {
		newest := h.newestSeenRev.Load()
		if rev <= newest || h.newestSeenRev.CompareAndSwap(newest, rev) {
			return
		}
	}
}

// read reads all lists linearizably at the node id, and records their states in the history, for the later check of
// linearizability. The read must not see an older revision than any client saw before it. A failed read is not
// recorded.
func (w *world) read(client int, id string) {
	n := w.connect(id)
	if n == nil {
		return
	}
	call := w.logicalClock.Add(1)
	seenRev := w.newestSeenRev.Load()
	v, err := n.read()
	if err != nil {
		return
	}
	defer v.Close()

	w.answered.Add(1)
	if v.Rev() < seenRev {
		w.errorf("a read at %s saw rev %d after a client saw rev %d", id, v.Rev(), seenRev)
	}
	w.observeRev(v.Rev())

	states := map[string]listState{}
	for _, list := range simLists {
		states[list] = listOf(v.View, list)
	}
	e, _ := v.Entry(register, 1) // this list has one entry, whose title the clients overwrite and read
	states[register] = listState{title: e.Title}

	returned := w.logicalClock.Add(1)
	w.history.mu.Lock()
	defer w.history.mu.Unlock()
	for list, s := range states {
		w.byList[list] = append(w.byList[list], porcupine.Operation{
			ClientId: client, Input: opInput{}, Call: call, Output: opOutput{state: s}, Return: returned,
		})
	}
}

// listOf returns the state of a list for the model.
func listOf(v *fsm.View, list string) listState {
	l, _ := v.List(list)
	s := listState{last: l.LastID}
	page, _ := v.Entries(list, fsm.Query{Limit: allEntriesLimit})
	for _, e := range page {
		s.sum += entryHash(e.ID, e.Title)
	}
	return s
}

// checkLinearizable checks the history of each list against its model.
func (w *world) checkLinearizable(t *testing.T) {
	w.history.mu.Lock()
	defer w.history.mu.Unlock()
	for list, ops := range w.byList {
		switch got := porcupine.CheckOperationsTimeout(listModel, ops, 20*time.Second); got {
		case porcupine.Ok:
		default:
			what := fmt.Sprintf("the %d operations on %s are not linearizable: %s", len(ops), list, got)
			w.findings = append(w.findings, what)
			t.Errorf("the clients' history has a finding: %s", what)
		}
	}
}
