package fsm

import (
	"fmt"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// agedPuts is enough puts to fill the history, and to replace a part of it.
const agedPuts = 600_000

// puts encodes n puts of new 100-byte titles as log entries, for a benchmark to apply. Each put draws one of the given
// number of keys, and each key belongs to one list.
func (l *load) puts(n, keys int) (logs []*raft.Log) {
	const commandsPerEntry = 200
	for ; n > 0; n -= commandsPerEntry {
		cmds := make([]*machine.Command, min(n, commandsPerEntry))
		for i := range cmds {
			key := l.rng.IntN(keys)
			c := l.add() // for its number in the session; the payload is replaced
			title := fmt.Sprintf("%.90s%10d", benchTitle, l.number)
			c.Payload = todoCommand(putKeyOp(fmt.Sprint("list-", key%l.lists), fmt.Sprint("key-", key), title)).Payload
			cmds[i] = c
		}
		l.index++
		data := machine.EncodeLogEntry(machine.EntryHeader{Time: testTime + int64(l.index)}, cmds)
		logs = append(logs, &raft.Log{Index: l.index, Term: 1, Type: raft.LogCommand, Data: data})
	}
	return logs
}

func (l *load) flush(b *testing.B) {
	if err := l.r.Flush(); err != nil {
		b.Fatal(err)
	}
}

// age applies n puts in steps, to save memory.
func (l *load) age(b *testing.B, n, keys int) {
	for ; n > 0; n -= 10_000 {
		l.run(b, l.puts(min(n, 10_000), keys))
	}
	l.flush(b)
}

// measurePuts applies and flushes b.N puts. It flushes as often as a node that gets 5,000 puts a second, whatever the
// machine's speed.
func (l *load) measurePuts(b *testing.B, keys int) {
	logs := l.puts(b.N, keys)
	b.ReportAllocs()
	b.ResetTimer()
	cpu := cpuTime(b)
	for len(logs) > 0 {
		n := min(len(logs), 25) // log entries of 200 puts
		l.run(b, logs[:n])
		l.flush(b)
		logs = logs[n:]
	}
	b.ReportMetric(float64(cpuTime(b)-cpu)/float64(b.N), "cpu-ns/op")
}

// measurePages reads b.N pages, and reports the CPU time for each. read returns the number of changes on page i.
func (l *load) measurePages(b *testing.B, minChanges int, read func(v *View, i int) int) {
	b.ReportAllocs()
	cpu := cpuTime(b)
	for i := range b.N {
		v, err := l.r.View()
		if err != nil {
			b.Fatal(err)
		}
		if got := read(v, i); got < minChanges {
			b.Fatalf("page %d has %d changes, want at least %d", i, got, minChanges)
		}
		v.Close()
	}
	b.ReportMetric(float64(cpuTime(b)-cpu)/float64(b.N), "cpu-ns/op")
}

func historyPage(list string, id uint64, v *View, below uint64) int {
	page, _, _ := v.History(list, id, below, 100)
	return len(page)
}

func activityPage(list string) func(v *View, _ int) int {
	return func(v *View, _ int) int { return len(first(v.Activity(list, "", ActivityPlace{}, 100))) }
}

// BenchmarkFullHistory measures puts and pages of up to 100 changes, after the history of 10,000 keys has reached its
// total limit.
func BenchmarkFullHistory(b *testing.B) {
	const keys = 10_000
	l := newLoad(b, 1, noIdempotencyKeys)
	l.age(b, agedPuts, keys)
	if l.r.meta.HistoryBytes < l.r.limits.historyBytes-1000 { // full to within a few changes
		b.Fatalf("the history has only %d bytes", l.r.meta.HistoryBytes)
	}
	b.Run("put", func(b *testing.B) { l.measurePuts(b, keys) })

	// A quiet list has two edits, with many changes of the busy list between them.
	l.apply(addCommand("quiet", "a"), todoCommand(titleOp("quiet", 1, "b")))
	l.age(b, maxActivityScan/2, keys)
	l.apply(todoCommand(titleOp("quiet", 1, "c")))
	l.flush(b)

	// The number that measurePages gets is the minimum of changes on a page.
	b.Run("history", func(b *testing.B) {
		const stride = 7919 // a prime, which scatters the reads over all entries
		l.measurePages(b, 10, func(v *View, i int) int { return historyPage("list-0", uint64(1+i*stride%keys), v, 0) })
	})
	b.Run("activity", func(b *testing.B) { l.measurePages(b, 100, activityPage("list-0")) })
	b.Run("activity of a quiet list", func(b *testing.B) { l.measurePages(b, 2, activityPage("quiet")) })
}

// BenchmarkBusyKeys measures puts and pages of 100 changes after each of 50 keys has reached its limit of changes.
func BenchmarkBusyKeys(b *testing.B) {
	const keys = 50
	l := newLoad(b, 1, noIdempotencyKeys)
	l.age(b, keys*todo.MaxTraces*5/4, keys)
	b.Run("history", func(b *testing.B) {
		l.measurePages(b, 100, func(v *View, i int) int {
			return historyPage("list-0", uint64(1+i%keys), v, uint64(600+i%400))
		})
	})
	b.Run("put", func(b *testing.B) { l.measurePuts(b, keys) })
}
