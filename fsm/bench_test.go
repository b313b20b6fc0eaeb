package fsm

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"todod/fsm/machine"
)

// BenchmarkApply measures the cost of one add, with its share of the flush each second and of the last one.
func BenchmarkApply(b *testing.B) {
	for _, keyed := range []bool{false, true} {
		for _, size := range []int{1, 16, 200} {
			b.Run(fmt.Sprintf("keyed=%t/batch=%d", keyed, size), func(b *testing.B) {
				newLoad(b, 1000, keyed).measure(b, size)
			})
		}
	}
}

// BenchmarkApplyAs is BenchmarkApply in a cluster with accounts. It measures two people, because only the lists of the
// first have no owner in their stored names.
func BenchmarkApplyAs(b *testing.B) {
	for _, who := range []string{"first", "second"} {
		b.Run(who, func(b *testing.B) {
			l := newLoad(b, 1000, noIdempotencyKeys)
			for _, name := range []string{"first", "second"} {
				add := addPerson(name, defaultRole).Command(Root)
				session := Credential{Hash: hashOf(name), Idle: 30 * dayMS, Name: "Firefox"}
				signIn := SignIn{Credential: session, Link: hashOf("link of " + name)}.Command("")
				l.apply(&add, &signIn)
			}
			l.by = hashOf(who)
			l.measure(b, 200)
		})
	}
}

// measure applies b.N adds in log entries of size commands.
func (l *load) measure(b *testing.B, size int) {
	l.run(b, l.entries(1000, 200)) // the lists exist
	logs := l.entries(b.N, size)
	b.ReportAllocs()
	b.ResetTimer()
	cpu := cpuTime(b)
	l.run(b, logs)
	if err := l.r.Flush(); err != nil {
		b.Fatal(err)
	}
	b.ReportMetric(float64(cpuTime(b)-cpu)/float64(b.N), "cpu-ns/op")
}

// BenchmarkApplyFullWindow measures an add that also deletes an old change.
func BenchmarkApplyFullWindow(b *testing.B) {
	l := newLoad(b, 1000, noIdempotencyKeys)
	l.run(b, l.entries(100_000, 200))
	if err := l.r.Flush(); err != nil {
		b.Fatal(err)
	}
	l.r.limits.changeBytes = l.r.meta.ChangeBytes // the stored changes are now at their limit
	logs := l.entries(b.N, 200)
	b.ReportAllocs()
	b.ResetTimer()
	cpu := cpuTime(b)
	l.run(b, logs)
	if err := l.r.Flush(); err != nil {
		b.Fatal(err)
	}
	b.ReportMetric(float64(cpuTime(b)-cpu)/float64(b.N), "cpu-ns/op")
}

// BenchmarkApplyToList compares an add to an empty list with one to a list of a million. They must cost the same.
func BenchmarkApplyToList(b *testing.B) {
	for _, size := range []int{0, 900_000} {
		b.Run(fmt.Sprintf("entries=%d", size), func(b *testing.B) {
			l := newLoad(b, 1, noIdempotencyKeys)
			for left := size; left > 0; left -= 10_000 {
				l.run(b, l.entries(10_000, 200))
			}
			if err := l.r.Flush(); err != nil {
				b.Fatal(err)
			}
			logs := l.entries(b.N, 16)
			b.ResetTimer()
			l.run(b, logs)
		})
	}
}

// BenchmarkView reads pages of five entries by date.
func BenchmarkView(b *testing.B) {
	l := newLoad(b, 1000, noIdempotencyKeys)
	l.run(b, l.entries(100_000, 200))
	if err := l.r.Flush(); err != nil {
		b.Fatal(err)
	}
	page := func(b *testing.B, i int) {
		v, err := l.r.View()
		if err != nil {
			b.Fatal(err)
		}
		defer v.Close()
		if page, _ := v.Entries(fmt.Sprintf("list-%d", i%1000), Query{Date: "2018-12-19", Limit: 5}); len(page) > 5 {
			b.Fatalf("the page has %d entries, want at most 5", len(page))
		}
	}
	b.Run("one", func(b *testing.B) {
		b.ReportAllocs()
		for i := range b.N {
			page(b, i)
		}
	})
	b.Run("parallel", func(b *testing.B) {
		b.RunParallel(func(pb *testing.PB) {
			for i := 0; pb.Next(); i++ {
				page(b, i)
			}
		})
	})
	b.Run("writing", func(b *testing.B) { // while applying about 10,000 adds a second
		stop, done := make(chan struct{}), make(chan struct{})
		go func() {
			defer close(done)
			for {
				select {
				case <-stop:
					return
				case <-time.After(time.Millisecond):
					l.r.ApplyBatch(l.entries(16, 16))
				}
			}
		}()
		b.RunParallel(func(pb *testing.PB) {
			for i := 0; pb.Next(); i++ {
				page(b, i)
			}
		})
		b.StopTimer()
		close(stop)
		<-done
	})
}

// BenchmarkOpen measures the start of a node with 200,000 entries in 1,000 lists: the check of the whole file, and
// bolt's own work when it opens one.
func BenchmarkOpen(b *testing.B) {
	l := newLoad(b, 1000, noIdempotencyKeys)
	l.run(b, l.entries(200_000, 200))
	if err := l.r.Flush(); err != nil {
		b.Fatal(err)
	}
	dir := b.TempDir()
	file, err := os.ReadFile(l.r.Path())
	if err != nil {
		b.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, machine.FileName), file, 0o600); err != nil {
		b.Fatal(err)
	}
	b.Run("check", func(b *testing.B) {
		for b.Loop() {
			if err := Check(dir); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("open", func(b *testing.B) {
		for b.Loop() {
			r, err := Open(Config{Dir: dir})
			if err != nil {
				b.Fatal(err)
			}
			if err := r.Abandon(); err != nil {
				b.Fatal(err)
			}
		}
	})
}
