package journal

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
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

// In a full journal, a heartbeat replaces only the oldest heartbeat.
func TestHeartbeatsDisplaceNoOtherStep(t *testing.T) {
	j := newJournal(t)
	heartbeats := slices.Repeat([]Step{{What: "put", Heartbeat: true, At: j.Now()}}, maxSteps)
	others := slices.Repeat([]Step{{What: "rm", At: j.Now()}}, maxSteps)
	if err := j.update(func([]Step) []Step { return slices.Concat(heartbeats, others) }); err != nil {
		t.Fatal(err)
	}
	if err := j.Add(Step{What: "new put", Heartbeat: true}); err != nil {
		t.Fatal(err)
	}

	got := map[string]int{}
	for _, s := range j.Steps() {
		got[s.What]++
	}
	if want := map[string]int{"new put": 1, "put": maxSteps - 1, "rm": maxSteps}; !maps.Equal(got, want) {
		t.Errorf("the journal has the steps %v, want %v", got, want)
	}
}
