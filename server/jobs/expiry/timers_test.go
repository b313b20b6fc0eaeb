package expiry

import (
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm/todo"
)

// The tests of package server run the timers on nodes. This one checks that memory does not grow with renewals.
func TestRenewalsShareOneTimer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := Timers{origin: time.Now(), byEntry: map[entryKey]*timer{}}
		list := todo.List{Name: "app", Num: 1}
		for rev := uint64(1); rev <= 100; rev++ {
			time.Sleep(time.Second)
			ts.start(nil, &list, &todo.Entry{ID: 1, Rev: rev, More: &todo.More{TTL: 30}})
		}

		if len(ts.queue) != 1 || ts.UntilNext() != 30*time.Second {
			t.Errorf("got %d timers, of which the first ends in %s, want one that ends in 30s", len(ts.queue), ts.UntilNext())
		}
	})
}
