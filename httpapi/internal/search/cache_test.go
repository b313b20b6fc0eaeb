package search

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
	"todod/httpapi/internal/listindex"
)

var cacheQueries = []string{"milk", "m", "oat milk", "mlik", "tist", "cafe", "0171 2345678", "牛奶", "nothing"}

// try applies an operation that may be refused, and reports whether it was applied.
func (s *store) try(op todo.Op) bool {
	s.index++
	cmd := fsm.TodoCommand(&todo.Command{Ops: []todo.Op{op}})
	data := machine.EncodeLogEntry(machine.EntryHeader{Time: int64(s.index)}, []*machine.Command{&cmd})
	return s.r.Apply(&raft.Log{Index: s.index, Term: 1, Data: data}).([]fsm.Result)[0].Code == todo.OK
}

// openView returns a view that is closed at the latest when the test ends, because the replica's cleanup waits for it.
func (s *store) openView() *fsm.View {
	v := s.view()
	s.t.Cleanup(v.Close)
	return v
}

func (s *store) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func randomText(r *rand.Rand) string {
	all := []string{"Milk", "oat", "Dentist", "Café", "milky", "+49 171 234 5678", "牛奶", "bread", "rent", "bins", "x"}
	return all[r.IntN(len(all))] + " " + all[r.IntN(len(all))]
}

func randomAdd(r *rand.Rand, list string) todo.Op {
	more := &todo.More{}
	switch r.IntN(20) {
	case 0:
		more.Notes = strings.Repeat("long ", 2000) + randomText(r)
	case 1, 2:
		more.Notes = randomText(r)
	case 3, 4:
		more.Tags = []string{"milk"}
	}
	return add(list, randomText(r), more.Normalized())
}

func (s *store) addRandom(r *rand.Rand, list string, n int) {
	var ops []todo.Op
	for range n {
		ops = append(ops, randomAdd(r, list))
	}
	s.do(ops...)
}

// randomChange returns a change of an entry in one of the lists a and b, or of the list.
func (s *store) randomChange(r *rand.Rand) todo.Op {
	v := s.view()
	defer v.Close()
	which := r.IntN(2)
	op := todo.Op{List: "ab"[which : which+1], ID: 1 + r.Uint64N(4) + 128*r.Uint64N(3)} // few IDs, some at the edges of blocks
	op.ID += 126 * r.Uint64N(2)

	switch r.IntN(12) {
	case 0:
		return randomAdd(r, op.List)
	case 1:
		op.Kind, op.Fields = todo.Patch, todo.Fields{Set: todo.FieldTitle, Title: randomText(r)}
	case 2:
		op.Kind, op.Fields = todo.Patch, todo.Fields{Set: todo.FieldDone, Done: r.IntN(2) == 0}
	case 3:
		op.Kind, op.Fields = todo.Patch, todo.Fields{Set: todo.FieldParent, More: &todo.More{Parent: 1 + r.Uint64N(4)}}
	case 4:
		op.Kind = todo.Delete
	case 5:
		op.Kind = todo.Untrash
	case 6:
		op.Kind = todo.Purge
	case 7:
		op.Kind, op.To = todo.Move, "ba"[which:which+1]
	case 8, 9:
		op.Kind, op.Comments = todo.AddComment, []todo.Comment{{Text: randomText(r)}}
	case 10:
		op.Kind, op.Fields = todo.Put, todo.Fields{Title: randomText(r)}
	case 11:
		return todo.Op{Kind: todo.Undo, Rev: v.Rev()}
	}
	return op
}

// install replaces the state of s with a snapshot of another store.
func (s *store) install(from *store) {
	all, err := from.r.Snapshots().List()
	s.check(err)
	meta, sent, err := from.r.Snapshots().Open(all[0].ID)
	s.check(err)
	defer sent.Close()
	sink, err := s.r.Snapshots().Create(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, nil)
	s.check(err)
	_, err = io.Copy(sink, sent)
	s.check(err)
	s.check(sink.Close())
	_, received, err := s.r.Snapshots().Open(sink.ID())
	s.check(err)
	s.check(s.r.Restore(received))
}

func (s *store) backup() []byte {
	var b bytes.Buffer
	_, err := s.r.Backup(&b, fsm.BackupInfo{ClusterID: "g1", Node: "n1"})
	s.check(err)
	return b.Bytes()
}

func (s *store) restore(backup []byte) {
	about, err := s.r.StageBackup(bytes.NewReader(backup), true)
	s.check(err)
	w, _ := s.r.Window()
	restore := fsm.RestoreBackup{Hash: about.Hash, Size: about.Size, Epoch: w.Epoch + 1}
	s.apply(&machine.Command{Type: fsm.TypeRestore, Version: 1, Payload: restore.Encode()})
}

// wantAsScan compares two pages of a search with a cache with those of a scan. It returns the number of hits.
func wantAsScan(t *testing.T, v *fsm.View, cache *Cache, q Query) (found int) {
	t.Helper()
	for range 2 {
		want, wantNear, err := Hits(v, q)
		cached := q
		cached.Cache = cache
		got, near, cachedErr := Hits(v, cached)
		if err != nil || cachedErr != nil || near != wantNear || !reflect.DeepEqual(got, want) {
			t.Fatalf("%+v:\n got %v, %t, %v\nwant %v, %t, %v", q, got, near, cachedErr, want, wantNear, err)
		}
		if len(want) == 0 {
			break
		}
		found += len(want)
		q.After = &want[len(want)/2]
	}
	return found
}

// wantCurrentBlocks checks that each block of the cache has the stored entries. Otherwise the fallback to a scan could hide a stale one.
func wantCurrentBlocks(t *testing.T, v *fsm.View, cache *Cache, name string) {
	t.Helper()
	l, _ := v.List(name)
	if l.Entries < minCached { // an undo has emptied it, so no search has read its blocks
		return
	}
	s := &scan{view: v}
	for _, b := range cache.get(listindex.Key{Epoch: v.Epoch(), Num: l.Num}).blocks {
		want, _ := s.nextBlock(name, b.afterID, []*block{{afterID: b.lastID}})
		if !bytes.Equal(b.text, want.text) || !slices.Equal(b.docs, want.docs) {
			t.Fatalf("the block of %s after %d is stale:\n got %v\nwant %v", name, b.afterID, b.docs, want.docs)
		}
	}
}

// A search with a cache gives the hits of a scan, in the same order, while the lists change in random ways. One cache holds only a
// part of the lists, one serves a follower that catches up by snapshots, and old views use the same caches.
func TestCacheEqualsScan_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	leader, follower, r := newStore(t), newStore(t), testseed.Rand(t, 2)
	whole, small, behind := &Cache{}, &Cache{limit: 150_000}, &Cache{}
	leader.addRandom(r, "a", 400)
	leader.addRandom(r, "b", 300)
	backup := leader.backup()

	found, applied := 0, map[todo.Kind]bool{}
	for step := range 200 {
		old := leader.openView()
		for range 1 + r.IntN(3) {
			op := leader.randomChange(r)
			applied[op.Kind] = leader.try(op) || applied[op.Kind]
		}
		q := words(cacheQueries[step%len(cacheQueries)])
		q.Limit = []int{3, 1000}[r.IntN(2)]
		if done := r.IntN(2) == 0; r.IntN(3) == 0 {
			q.Done = &done
		}

		v := leader.openView()
		for _, cache := range []*Cache{whole, small} {
			found += wantAsScan(t, v, cache, q)
			wantCurrentBlocks(t, v, cache, "a")
			wantCurrentBlocks(t, v, cache, "b")
		}
		wantAsScan(t, old, whole, q)
		v.Close()
		old.Close()

		switch step % 40 {
		case 10, 20:
			leader.check(leader.r.Flush())
			follower.install(leader)
			v := follower.openView()
			wantAsScan(t, v, behind, q)
			wantCurrentBlocks(t, v, behind, "a")
			v.Close()
		case 25:
			leader.do(todo.Op{Kind: todo.DeleteList, List: "b"})
			leader.addRandom(r, "b", 300)
		case 39:
			leader.restore(backup)
		}
	}

	for kind, ok := range applied {
		if !ok {
			t.Errorf("no change of kind %d was applied", kind)
		}
	}
	if found < 10_000 || whole.size <= small.limit || small.size == 0 || small.size > small.limit {
		t.Errorf("%d hits, and caches of %d and %d bytes", found, whole.size, small.size)
	}
}

func TestStoredEntryDecides(t *testing.T) {
	s, cache := newStore(t), &Cache{}
	s.fill(1000)
	q := words("task")
	q.Cache = cache
	s.find(q)

	b := cache.recent.Front().Value.(*cachedList).blocks[0]
	copy(b.text, "milk")
	q.Words = []string{"milk"}
	if got := s.find(q); len(got) > 0 {
		t.Errorf("a wrong cache finds %v", got)
	}
}

func TestCacheDropsTheListSearchedLongestAgo(t *testing.T) {
	s := newStore(t)
	s.fill(4000) // in list0 to list3
	cache := &Cache{limit: 250_000}
	search := func(list string) (cached []string) {
		q := words("task")
		q.List, q.Cache = list, cache
		s.find(q)

		v := s.view()
		defer v.Close()
		for _, name := range []string{"list0", "list1", "list2", "list3"} {
			l, _ := v.List(name)
			if len(cache.get(listindex.Key{Epoch: v.Epoch(), Num: l.Num}).blocks) == 4 {
				cached = append(cached, name)
			}
		}
		return cached
	}

	// Each list has four blocks, with 1,000 titles of 60 bytes and docs of 32. So two lists fit.
	for i, step := range []struct{ list, want string }{
		{"list1", "list1"},
		{"list2", "list1 list2"},
		{"list1", "list1 list2"},
		{"list3", "list1 list3"},
		{"", "list0 list1"},
		{"", "list0 list1"},
	} {
		if got := strings.Join(search(step.list), " "); got != step.want || cache.size > cache.limit {
			t.Errorf("after step %d the cache has %q in %d bytes, want %q", i, got, cache.size, step.want)
		}
	}
}

// BenchmarkCache searches 30,000 entries without a cache, with one, with one after a change, and with an empty one.
func BenchmarkCache(b *testing.B) {
	s := newStore(b)
	s.fill(30_000)
	for _, text := range []string{"bacodi", "task", "task baco d", "bacodx"} {
		for _, how := range []string{"scan", "cached", "changed", "first"} {
			b.Run(text+"/"+how, func(b *testing.B) {
				q := words(text)
				if how != "scan" {
					q.Cache = &Cache{}
				}
				s.find(q)
				for b.Loop() {
					switch how {
					case "changed":
						s.do(todo.Op{Kind: todo.Put, List: "list3", ID: 7, Fields: todo.Fields{Title: fmt.Sprint("task ", s.index)}})
					case "first":
						q.Cache = &Cache{}
					}
					s.find(q)
				}
			})
		}
	}
}
