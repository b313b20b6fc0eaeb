package main

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The events have the form that "go doc test2json" describes.
func TestReport(t *testing.T) {
	const events = `{"Time":"2031-01-01T00:00:00Z","Action":"run","Package":"p","Test":"TestA"}
{"Time":"2031-01-01T00:00:01Z","Action":"pass","Package":"p","Test":"TestA/serial","Elapsed":1}
{"Time":"2031-01-01T00:00:01Z","Action":"pause","Package":"p","Test":"TestA/x"}
{"Time":"2031-01-01T00:00:05Z","Action":"cont","Package":"p","Test":"TestA/x"}
{"Time":"2031-01-01T00:00:06Z","Action":"output","Package":"p","Test":"TestA/x","Output":"a log line\n"}
{"Time":"2031-01-01T00:00:07Z","Action":"pass","Package":"p","Test":"TestA/x","Elapsed":2}
{"Time":"2031-01-01T00:00:08Z","Action":"pass","Package":"p","Test":"TestA","Elapsed":1}
{"Time":"2031-01-01T00:00:08Z","Action":"output","Package":"p","Test":"TestB/y","Output":"got 1, want 2\n"}
{"Time":"2031-01-01T00:00:09Z","Action":"fail","Package":"p","Test":"TestB","Elapsed":1}
{"Time":"2031-01-01T00:00:09Z","Action":"output","Package":"p","Test":"TestC","Output":"panic: test timed out\n"}
{"Time":"2031-01-01T00:00:09Z","Action":"output","Package":"p","Output":"FAIL\tp\t9s\n"}
{"Time":"2031-01-01T00:00:09Z","Action":"fail","Package":"p"}
{"ImportPath":"q","Action":"build-output","Output":"q.go:1: undefined: x\n"}
`
	var out, times strings.Builder
	var tests progress
	report(strings.NewReader(events), &out, &times, "race", &tests)
	if tests.started.Load() != 3 || tests.finished.Load() != 2 {
		t.Errorf("%d of %d tests finished, want TestA and TestB of three", tests.finished.Load(), tests.started.Load())
	}
	if want := "got 1, want 2\nFAIL\tp\t9s\npanic: test timed out\nq.go:1: undefined: x\n"; out.String() != want {
		t.Errorf("got the output %q, want %q", out.String(), want)
	}
	if want := "   3.0 s  race       p  TestA\n   1.0 s  race       p  TestB\n"; times.String() != want {
		t.Errorf("got the times %q, want %q", times.String(), want)
	}
}

func TestProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		var tests progress
		done := make(chan struct{})
		time.AfterFunc(45*time.Second, func() {
			tests.started.Add(8)
			tests.finished.Add(7)
		})
		time.AfterFunc(75*time.Second, func() { close(done) })

		tests.print(&out, done)
		want := "...\ttests finished after 30s: 0 (Go is compiling)\n...\ttests finished after 1m0s: 7\n"
		if out.String() != want {
			t.Errorf("got %q, want %q", out.String(), want)
		}
	})
}

func TestTally(t *testing.T) {
	const events = `{"Action":"output","Package":"empty","Output":"?   \tempty\t[no test files]\n"}
{"Action":"skip","Package":"empty"}
{"Action":"pass","Package":"good","Test":"TestA/x"}
{"Action":"pass","Package":"good","Test":"TestA"}
{"Action":"pass","Package":"good","Test":"TestB"}
{"Action":"skip","Package":"good","Test":"TestC"}
{"Action":"pass","Package":"good"}
{"Action":"fail","Package":"bad","Test":"TestA/x"}
{"Action":"fail","Package":"bad","Test":"TestA"}
{"Action":"fail","Package":"bad","Test":"TestB"}
{"Action":"fail","Package":"bad"}
{"Action":"fail","Package":"unbuilt","FailedBuild":"unbuilt"}
   1 without root
`
	var out, times strings.Builder
	got := report(strings.NewReader(events), &out, &times, "test", new(progress))
	failures := []string{"bad TestA", "bad TestB", "unbuilt"}
	if got.passed != 2 || !slices.Equal(got.failures, failures) || got.skipped != 1 {
		t.Errorf("got %+v, want 2 passed, the failures %q and 1 skipped", got, failures)
	}
	if want := "   1 without root\n"; out.String() != want {
		t.Errorf("got the output %q, want %q", out.String(), want)
	}
}
