package fsm

import (
	"crypto/rand"
	"fmt"
	"testing"
	"uuid"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// valuePuts encodes n puts of 100-byte values, at 10,000 a second. newKey makes their idempotency keys.
func (l *load) valuePuts(n, keys int, version uint8, newKey func() string) (logs []*raft.Log) {
	for ; n > 0; n -= 50 {
		cmds := make([]*machine.Command, min(n, 50))
		for i := range cmds {
			c := l.add()
			key := fmt.Sprint("k/", l.rng.IntN(keys))
			more := todo.More{Notes: fmt.Sprintf("%.90s%10d", benchTitle, l.number)}
			op := todo.Op{Kind: todo.Patch, List: "bench", Key: key, Create: true,
				Fields: todo.Fields{Set: todo.FieldTitle | todo.FieldNotes, Title: key, More: &more}}
			c.Payload = EncodeTodo(&todo.Command{Ops: []todo.Op{op}, Unplanned: true})
			c.Key = newKey()
			c.Version = version
			cmds[i] = c
		}
		l.index++
		data := machine.EncodeLogEntry(machine.EntryHeader{Time: testTime + 5*int64(l.index)}, cmds)
		logs = append(logs, &raft.Log{Index: l.index, Term: 1, Type: raft.LogCommand, Data: data})
	}
	return logs
}

// BenchmarkValuePuts measures puts of values with each kind of idempotency key, after some earlier puts.
func BenchmarkValuePuts(b *testing.B) {
	kinds := []struct {
		name    string
		version uint8
		newKey  func() string
	}{
		{"none", MaxVersion, func() string { return "" }},
		{"random", 9, rand.Text},
		{"ordered", MaxVersion, func() string { return uuid.NewV7().String() }},
	}
	for _, earlier := range []int{20_000, 300_000} {
		for _, kind := range kinds {
			var l *load
			b.Run(fmt.Sprintf("after=%d/%s", earlier, kind.name), func(run *testing.B) {
				const keys = 10_000
				if l == nil {
					l = newLoad(b, 1, noIdempotencyKeys)
					for range earlier / 10_000 {
						l.run(run, l.valuePuts(10_000, keys, kind.version, kind.newKey))
					}
					l.flush(run)
				}
				logs := l.valuePuts(run.N, keys, kind.version, kind.newKey)
				run.ReportAllocs()
				run.ResetTimer()
				cpu := cpuTime(run)
				for len(logs) > 0 {
					n := min(len(logs), 80)
					l.run(run, logs[:n])
					l.flush(run)
					logs = logs[n:]
				}
				run.ReportMetric(float64(cpuTime(run)-cpu)/float64(run.N), "cpu-ns/op")
			})
		}
	}
}
