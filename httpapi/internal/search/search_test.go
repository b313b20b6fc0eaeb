package search

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
	"todod/httpapi/text/fold"
)

// store is a replica to which tests apply commands directly.
type store struct {
	t     testing.TB
	r     *fsm.Replica
	index uint64
}

func newStore(t testing.TB) *store {
	t.Helper()
	r, err := fsm.Open(fsm.Config{Dir: t.TempDir(), NoSync: true, Fatal: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Abandon() })
	s := &store{t: t, r: r}
	s.apply(&machine.Command{Type: fsm.TypeTerm, Version: 1, Payload: fsm.Term{Node: "n1", Epoch: 7}.Encode()},
		&machine.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{ClusterVersion: fsm.MaxVersion}.Encode()})
	return s
}

func (s *store) apply(cmds ...*machine.Command) {
	s.t.Helper()
	s.index++
	out := s.r.Apply(&raft.Log{Index: s.index, Term: 1, Data: machine.EncodeLogEntry(machine.EntryHeader{Time: int64(s.index)}, cmds)})
	for _, res := range out.([]fsm.Result) {
		if res.Code != todo.OK {
			s.t.Fatalf("code %d", res.Code)
		}
	}
}

func (s *store) do(ops ...todo.Op) {
	s.t.Helper()
	c := fsm.TodoCommand(&todo.Command{Ops: ops, Batch: len(ops) > 1})
	s.apply(&c)
}

func (s *store) view() *fsm.View {
	s.t.Helper()
	v, err := s.r.View()
	if err != nil {
		s.t.Fatal(err)
	}
	return v
}

// find returns the matches as list/id.
func (s *store) find(q Query) (found []string) {
	s.t.Helper()
	v := s.view()
	defer v.Close()
	page, _, err := Search(v, q)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, f := range page {
		found = append(found, fmt.Sprint(f.List, "/", f.Entry.ID))
	}
	return found
}

func noPause() error { return nil }

func words(text string) Query { return Query{Words: fold.Words(text), Limit: 100, Pause: noPause} }

func add(list, title string, more *todo.More) todo.Op {
	return todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: title, More: more}}
}

func TestMatchingAndRanking(t *testing.T) {
	s := newStore(t)
	s.do(add("bob", "Buy oat milk", nil), add("bob", "Zahnarzt anrufen", &todo.More{Notes: "wegen der Müllers", Tags: []string{"health"}}),
		add("eve", "Milky way, a film", nil), add("eve", "CRÈME brûlée", &todo.More{Tags: []string{"milk"}}), add("eve", "牛奶 milk", nil))
	for _, c := range []struct {
		query string
		want  []string
	}{
		{"milk", []string{"bob/1", "eve/5", "eve/4", "eve/3"}}, // the word in the title; as a tag; as a beginning
		{"MILK oat", []string{"bob/1"}},
		{"mil o", []string{"bob/1"}},
		{"muller", []string{"bob/2"}},
		{"Mu\u0308llers", []string{"bob/2"}},
		{"health zahn", []string{"bob/2"}},
		{"creme brulee", []string{"eve/4"}},
		{"牛", []string{"eve/5"}},
		{"lk", nil},
		{"mlik", []string{"bob/1", "eve/5", "eve/4", "eve/3"}}, // a near miss
		{"dentost", nil},
		{"milk dentist", nil},
	} {
		got := s.find(words(c.query))
		if !slices.Equal(renumber(got), c.want) {
			t.Errorf("%q finds %v, want %v", c.query, got, c.want)
		}
	}
}

// Words are found within text that is written without spaces, and phone numbers however they are spaced.
func TestUnspacedTextAndPhoneNumbers(t *testing.T) {
	s := newStore(t)
	for _, title := range []string{"牛乳を買う", "明天去上海出差", "iPhone修理", "ซื้อนมพรุ่งนี้", "Call 0171 / 123 45-67", "Ring +49 (30) 901820", "Don’t forget 2 eggs"} {
		s.do(add("bob", title, nil))
	}
	for query, want := range map[string][]string{
		"牛乳": {"bob/1"}, "買う": {"bob/1"}, "う": {"bob/1"}, "乳買": nil, "上海": {"bob/2"}, "上海出差": {"bob/2"}, "修理": {"bob/3"}, "iphone修理": {"bob/3"}, "นม": {"bob/4"},
		"01711234567": {"bob/5"}, "0171 1234567": {"bob/5"}, "123 4567": {"bob/5"}, "1234567": {"bob/5"}, "030 901820": {"bob/6"}, "4930901820": {"bob/6"}, "don't 2": {"bob/7"},
	} {
		if got := s.find(words(query)); !slices.Equal(got, want) {
			t.Errorf("%q finds %v, want %v", query, got, want)
		}
	}
}

// If no word begins with a term, the similar hits include the words that have it inside, from three letters on.
func TestNearInsideWords(t *testing.T) {
	s := newStore(t)
	for _, title := range []string{"Hafermilch", "Bio Buttermilch", "Milcz anrufen", "Kartoffelbrei", "Room A1234", "Брокколи"} {
		s.do(add("bob", title, nil))
	}
	v := s.view()
	defer v.Close()
	for query, want := range map[string]string{
		"milch": "[2 1 3] true", "bio milch": "[2] true", "hafer": "[1] false", "rei": "[4] true", "ei": "[] false",
		"bia": "[] false", "234": "[] false", "кол": "[6] true", "ко": "[] false", "milch brei": "[] false",
	} {
		hits, near, err := Hits(v, words(query))
		ids := []uint64{}
		for _, h := range hits {
			ids = append(ids, h.ID)
		}
		if got := fmt.Sprint(ids, near); got != want || err != nil {
			t.Errorf("%q finds %s (%v), want %s", query, got, err, want)
		}
	}
}

// renumber numbers eve's entries consecutively after bob's.
func renumber(found []string) (out []string) {
	for _, f := range found {
		if id, ok := strings.CutPrefix(f, "eve/"); ok {
			f = fmt.Sprint("eve/", int(id[0]-'0')+2)
		}
		out = append(out, f)
	}
	return out
}

// The page has the best matches, the latest first among equal ones, wherever they are in the scan.
func TestPage(t *testing.T) {
	s := newStore(t)
	for i := range 50 {
		s.do(add("bob", fmt.Sprint("milkshake ", i), nil), add("eve", fmt.Sprint("milk ", i), nil))
	}
	s.do(add("bob", "oat milk", &todo.More{Notes: "milk"}), todo.Op{Kind: todo.Patch, List: "eve", ID: 7, Fields: todo.Fields{Set: todo.FieldDone, Done: true}})
	q := words("milk")
	q.Limit = 3
	v := s.view()
	defer v.Close()
	page, more, err := Search(v, q)
	if err != nil || !more || len(page) != 3 {
		t.Fatalf("the search gave %+v, %v, %v; want 3 matches and more to come", page, more, err)
	}
	if got := s.find(q); !slices.Equal(got, []string{"bob/51", "eve/7", "eve/50"}) {
		t.Errorf("found %v", got)
	}
	done := true
	if got := s.find(Query{Words: q.Words, Done: &done, List: "eve", Limit: 3, Pause: noPause}); !slices.Equal(got, []string{"eve/7"}) {
		t.Errorf("done entries: got %v, want [eve/7]", got)
	}
}

func TestPauseEndsTheSearch(t *testing.T) {
	s := newStore(t)
	s.fill(2 * pauseRows / 1000 * 1000)
	v := s.view()
	defer v.Close()
	q, late := words("nothing"), errors.New("the time is over")
	q.Pause = func() error { return late }
	if _, _, err := Search(v, q); err != late {
		t.Errorf("got %v", err)
	}
}

// BenchmarkSearch searches 100,000 entries and, without -short, 1,000,000.
func BenchmarkSearch(b *testing.B) {
	for _, size := range []int{100_000, 1_000_000} {
		if testing.Short() && size > 100_000 {
			continue
		}
		s := newStore(b)
		s.fill(size)
		v := s.view()
		for _, query := range []string{"task", "bacodi", "b", "task baco d", "bacodx", "dentist"} {
			b.Run(fmt.Sprintf("%d/%s", size, query), func(b *testing.B) {
				q := words(query)
				b.ReportAllocs()
				for b.Loop() {
					if _, _, err := Search(v, q); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
		v.Close()
	}
}

// fill adds entries to ten lists, each with the word task and eight of 4,096 others.
func (s *store) fill(size int) {
	r := rand.New(rand.NewPCG(1, 2))
	syllables := []string{"ba", "co", "di", "fu", "ga", "he", "ki", "lo", "mu", "na", "pe", "ri", "so", "tu", "va", "we"}
	for i := range size / 1000 {
		ops := make([]todo.Op, 1000)
		for j := range ops {
			title := "task"
			for range 8 {
				title += " " + syllables[r.IntN(16)] + syllables[r.IntN(16)] + syllables[r.IntN(16)]
			}
			ops[j] = add(fmt.Sprint("list", i%10), title, nil)
		}
		s.do(ops...)
	}
	if err := s.r.Flush(); err != nil {
		s.t.Fatal(err)
	}
}

// Search returns the entries of the matches that Hits finds, and reports whether there are more.
func Search(v View, q Query) (page []found, more bool, err error) {
	best, near, err := Hits(v, q)
	for _, h := range best[:min(len(best), q.Limit)] {
		if e, ok := v.Entry(h.List, h.ID); ok {
			page = append(page, found{h.List, e, near})
		}
	}
	return page, len(best) > q.Limit, err
}

// found is an entry that matches.
type found struct {
	List  string
	Entry todo.Entry
	Near  bool // it is only a fuzzy match
}
