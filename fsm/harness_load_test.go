package fsm

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// load makes log entries as a leader does: numbered commands of one session, with a few numbers still open.
type load struct {
	r       *Replica
	rng     *rand.Rand
	lists   int
	keyed   bool
	session uint64
	number  uint64
	index   uint64
	by      string // the principal
}

// inFlight is how many commands of a load's session are unanswered at a time.
const inFlight = 256

// Whether the commands of a load have idempotency keys.
const (
	withIdempotencyKeys = true
	noIdempotencyKeys   = false
)

// newLoad opens a replica that syncs and flushes as in production, and returns a generator of adds for it. The adds are
// spread over the given number of lists, and have idempotency keys if keyed is set.
func newLoad(tb testing.TB, lists int, keyed bool) *load {
	tb.Helper()
	r, err := Open(Config{Dir: tb.TempDir(), Fatal: func(err error) { tb.Error(err) }})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := r.Close(); err != nil {
			tb.Error(err)
		}
	})

	// Raise the cluster version, and open the client session in which the commands are numbered.
	l := &load{r: r, rng: rand.New(rand.NewPCG(1, 2)), lists: lists, keyed: keyed}
	l.apply(versionCommand(MaxVersion))
	l.session = l.apply(sessionCommand("n1", "boot"))[0].Value
	return l
}

// apply applies commands in one log entry, and returns their results.
func (l *load) apply(cmds ...*machine.Command) []Result {
	l.index++
	data := machine.EncodeLogEntry(machine.EntryHeader{Time: testTime + int64(l.index)}, cmds)
	return l.r.Apply(&raft.Log{Index: l.index, Term: 1, Type: raft.LogCommand, Data: data}).([]Result)
}

// benchTitle is a title of 100 bytes.
var benchTitle = strings.Repeat("Dentist at ten. ", 7)[:100]

// add returns a numbered command that adds a 100-byte title to a random list.
func (l *load) add() *machine.Command {
	l.number++
	list := fmt.Sprintf("list-%d", l.rng.IntN(l.lists))
	date := fmt.Sprintf("2018-12-%02d", 1+l.rng.IntN(28))
	op := todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: benchTitle, Date: date}}
	c := &machine.Command{Type: TypeTodo, Version: MaxVersion, Principal: l.by, Session: l.session, Number: l.number,
		Low: uint64(max(1, int64(l.number)-inFlight)), Payload: EncodeTodo(&todo.Command{Ops: []todo.Op{op}})}
	if l.keyed {
		c.Key = fmt.Sprintf("key-%020d", l.number)
	}
	return c
}

// entries encodes n adds as log entries of size commands each.
func (l *load) entries(n, size int) (logs []*raft.Log) {
	for n > 0 {
		cmds := make([]*machine.Command, 0, size)
		for range min(n, size) {
			cmds = append(cmds, l.add())
		}
		n -= len(cmds)
		l.index++
		data := machine.EncodeLogEntry(machine.EntryHeader{Time: testTime + int64(l.index)}, cmds)
		logs = append(logs, &raft.Log{Index: l.index, Term: 1, Type: raft.LogCommand, Data: data})
	}
	return logs
}

// run applies log entries. All their commands must succeed.
func (l *load) run(b *testing.B, logs []*raft.Log) {
	for _, log := range logs {
		for _, res := range l.r.ApplyBatch([]*raft.Log{log})[0].([]Result) {
			if res.Code != todo.OK {
				b.Fatalf("a command gave %+v, want OK", res)
			}
		}
	}
}

// cpuTime returns the CPU time of the process so far in nanoseconds, including flushes and garbage collection.
func cpuTime(tb testing.TB) int64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		tb.Fatal(err)
	}
	return u.Utime.Nano() + u.Stime.Nano()
}
