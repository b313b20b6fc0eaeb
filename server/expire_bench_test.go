package server

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

func mustWrite(b *testing.B, n *Node, cmd todo.Command) {
	if res, err := n.Write(b.Context(), cmd, WriteOptions{}); err != nil || res.Code != todo.OK {
		b.Fatalf("a write gave code %d and %v, want OK", res.Code, err)
	}
}

// BenchmarkPlainPut measures permanent puts of 10,000 keys. While another key has a lifetime, the leader reads each change.
func BenchmarkPlainPut(b *testing.B) {
	for _, otherTTL := range []time.Duration{0, time.Hour} {
		b.Run(fmt.Sprint("other=", otherTTL), func(b *testing.B) {
			nodes := benchCluster(b, 3)
			mustWrite(b, nodes[0], putCommand("app", "other", otherTTL))
			runCallers(b, 64, func(n int, r *rand.Rand) error {
				put := putCommand("app", fmt.Sprint(r.IntN(10_000)), 0)
				put.Ops[0].Fields.More.Notes = fmt.Sprintf("%0100d", n)
				_, err := nodes[n%3].Write(b.Context(), put, WriteOptions{})
				return err
			})
		})
	}
}

// BenchmarkRenewal renews one key. The live heap afterwards must not depend on b.N.
func BenchmarkRenewal(b *testing.B) {
	n := benchCluster(b, 1)[0]
	runCallers(b, 64, func(int, *rand.Rand) error {
		_, err := n.Write(b.Context(), putCommand("app", "k", time.Hour), WriteOptions{})
		return err
	})
	b.ReportMetric(benchHeapMB(), "heap-MB")
}

// benchHeapMB returns the live heap after the replica has written its rows.
func benchHeapMB() float64 {
	time.Sleep(3 * time.Second)
	liveHeapBytes() // a pool keeps its buffers for one more collection
	return float64(liveHeapBytes()) / 1e6
}

// BenchmarkExpiry gives 100,000 keys a lifetime, and reports how much the live heap grows. It then writes while they expire.
// Use -benchtime 1x.
func BenchmarkExpiry(b *testing.B) {
	const keys = 100_000
	n := benchCluster(b, 1)[0]
	putAll := func(ttl time.Duration) {
		for from := 0; from < keys; from += todo.MaxBatch {
			batch := todo.Command{Batch: true}
			for i := range todo.MaxBatch {
				batch.Ops = append(batch.Ops, putCommand("app", fmt.Sprint(from+i), ttl).Ops...)
			}
			mustWrite(b, n, batch)
		}
	}
	keysLeft := func() (count uint64) {
		if err := n.group().replica.Read(func(v *fsm.View) { count = first(v.List("app")).Entries }); err != nil {
			b.Fatal(err)
		}
		return count
	}

	putAll(0) // no lifetime
	permanent := benchHeapMB()
	putAll(20 * time.Second)
	b.ReportMetric(benchHeapMB()-permanent, "more-MB")
	for keysLeft() == keys { // until the first key expires
		time.Sleep(time.Millisecond)
	}

	began := time.Now()
	var writes, slowestMS float64
	for ; keysLeft() > 0; writes++ {
		sent := time.Now()
		mustWrite(b, n, addCommand("bob", "Dentist"))
		slowestMS = max(slowestMS, time.Since(sent).Seconds()*1000)
	}
	b.ReportMetric(time.Since(began).Seconds(), "expiry-s")
	b.ReportMetric(writes, "writes")
	b.ReportMetric(slowestMS, "slowest-write-ms")
}
