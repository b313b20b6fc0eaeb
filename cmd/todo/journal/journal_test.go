package journal

import (
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

func newJournal(t *testing.T) Journal {
	return Journal{File: filepath.Join(t.TempDir(), "todo", "changes.json"), Cluster: "127.0.0.1:5454", Now: time.Now}
}

// Changes made at the same time, in several terminals, are all recorded.
func TestConcurrentAdds(t *testing.T) {
	j := newJournal(t)
	var all sync.WaitGroup
	for i := range 50 {
		all.Go(func() {
			if err := j.Add(Step{List: fmt.Sprint("list", i), What: "add", Revs: []uint64{1}}); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if n := len(j.Steps()); n != 50 {
		t.Errorf("%d of 50 steps were recorded", n)
	}
}

func TestStepsExpire(t *testing.T) {
	j := newJournal(t)
	if err := j.Add(Step{What: "add", Revs: []uint64{1}}); err != nil {
		t.Fatal(err)
	}
	j.Now = func() time.Time { return time.Now().Add(25 * time.Hour) }
	if steps := j.Steps(); len(steps) != 0 {
		t.Errorf("after a day: got %v, want no steps", steps)
	}
}
