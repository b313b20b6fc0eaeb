package server

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

// BenchmarkWrite measures durable adds of 100-byte titles through all three nodes, over 1,000 lists.
func BenchmarkWrite(b *testing.B) {
	for _, callers := range []int{1, 64, 256} {
		b.Run(fmt.Sprintf("callers=%d", callers), func(b *testing.B) {
			nodes := benchCluster(b, 3)
			title := fmt.Sprintf("%0100d", 1)
			runCallers(b, callers, func(n int, r *rand.Rand) error {
				add := addCommand(fmt.Sprintf("l%d", r.IntN(1000)), title)
				_, err := nodes[n%3].Write(context.Background(), add, WriteOptions{})
				return err
			})
		})
	}
}

// BenchmarkWriteAs is BenchmarkWrite with accounts. The writer owns the lists and is not the first person.
func BenchmarkWriteAs(b *testing.B) {
	nodes := benchCluster(b, 3)
	if _, err := signIn(nodes[0], "ann"); err != nil {
		b.Fatal(err)
	}
	if _, err := signIn(nodes[0], "eve"); err != nil {
		b.Fatal(err)
	}
	title := fmt.Sprintf("%0100d", 1)
	runCallers(b, 64, func(n int, r *rand.Rand) error {
		add := addCommand(fmt.Sprintf("l%d", r.IntN(1000)), title)
		res, err := nodes[n%3].Write(context.Background(), add, WriteOptions{Principal: fsm.HashSecret("eve")})
		if err == nil && res.Code != todo.OK {
			err = fmt.Errorf("refused with %d", res.Code)
		}
		return err
	})
}

// BenchmarkRead measures linearizable and stale reads of five entries through all three nodes.
func BenchmarkRead(b *testing.B) {
	for _, level := range []Level{Linearizable, Stale} {
		for _, callers := range []int{1, 64, 256} {
			b.Run(fmt.Sprintf("%s/callers=%d", level, callers), func(b *testing.B) {
				nodes := benchCluster(b, 3)
				for range 5 {
					if _, err := nodes[0].Write(context.Background(), addCommand("bob", "Dentist"), WriteOptions{}); err != nil {
						b.Fatal(err)
					}
				}
				runCallers(b, callers, func(n int, _ *rand.Rand) error {
					v, err := nodes[n%3].Read(context.Background(), ReadOptions{Level: level})
					if err != nil {
						return err
					}
					defer v.Close()
					got, _ := v.Entries("bob", fsm.Query{Date: "2018-12-19", Limit: 100})
					if level == Linearizable && len(got) != 5 { // a stale read may lack some
						return fmt.Errorf("got %d entries, want 5", len(got))
					}
					return nil
				})
			})
		}
	}
}

// BenchmarkIdle measures idle clusters of three, all in one process. Use -benchtime 1x: b.N does not matter.
func BenchmarkIdle(b *testing.B) {
	for _, groups := range []int{1, 8} {
		b.Run(fmt.Sprintf("groups=%d", groups), func(b *testing.B) {
			heapBefore := liveHeapBytes()
			for range groups {
				nodes := benchCluster(b, 3)
				if _, err := nodes[0].Write(context.Background(), addCommand("bob", "Dentist"), WriteOptions{}); err != nil {
					b.Fatal(err)
				}
			}
			time.Sleep(3 * time.Second) // let the work from the first writes finish

			cpuBefore, began := cpuTime(), time.Now()
			for b.Loop() {
				time.Sleep(10 * time.Second)
			}
			b.ReportMetric((cpuTime()-cpuBefore).Seconds()/time.Since(began).Seconds(), "cores")
			b.ReportMetric(float64(liveHeapBytes()-heapBefore)/1e6/float64(3*groups), "MB/node")
			b.ReportMetric(float64(runtime.NumGoroutine())/float64(3*groups), "goroutines/node")
		})
	}
}
