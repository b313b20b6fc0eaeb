package main

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/cmd/chart"
	"todod/cmd/localnode"
	"todod/deploy/chaos/history"
	"todod/fsm"
	"todod/fsm/machine"
	"todod/httpapi/api"
)

// newTestRun returns a run without processes, to test the checks.
func newTestRun(t *testing.T) *run {
	t.Helper()
	t.Setenv("TMPDIR", t.TempDir())
	r, err := newRun(options{seed: 1, bin: "todod"}, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	r.load = &load{r: r, ctx: r.ctx, revs: map[uint64]string{}, refused: map[string]bool{"no": true}}
	t.Cleanup(r.stop)
	return r
}

func TestSchedule(t *testing.T) {
	one, err := schedule(7, nil, 300)
	if err != nil {
		t.Fatal(err)
	}
	again, err := schedule(7, nil, 300)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(one, again) {
		t.Error("the same seed gives other faults")
	}
	if other, _ := schedule(8, nil, 300); reflect.DeepEqual(one, other) {
		t.Error("another seed gives the same faults")
	}
	seen, with := map[string]bool{}, 0
	for _, f := range one[:100] {
		seen[f.Kind] = true
		if f.With != "" {
			with++
		}
	}
	if len(seen) < 20 || len(seen) != len(kinds()) {
		t.Errorf("100 faults are of %d kinds, there are %d", len(seen), len(kinds()))
	}
	if with == 0 {
		t.Error("no faults overlap")
	}
	if _, err := schedule(1, []string{"kill-leader", "flood"}, 1); err == nil || !strings.Contains(err.Error(), "flood") {
		t.Errorf("unknown kind: got %v, want an error that names it", err)
	}
}

// feedFollower feeds changes to a follower.
func feedFollower(r *run, ids ...string) {
	f := &follower{l: r.load, person: owner, stop: func() {}, first: 1, last: 1, id: "1", told: map[uint64]api.Change{}}
	for _, id := range ids {
		rev, _ := strconv.ParseUint(id[2:], 10, 64)
		f.receive("n1", api.Change{ID: id, Rev: rev, Items: []api.BatchChange{{Op: "add", List: "bob", ID: 1, Entry: &api.Entry{Title: "x"}}}})
	}
	r.load.followers = []*follower{f}
	if err := r.load.missingChange(); err != nil {
		r.violation("%v", err)
	} else if r.numFindings() == 0 {
		r.load.checkFollowers()
	}
}

// The checks must detect invalid responses.
func TestFindings(t *testing.T) {
	cluster := func(id string, term uint64) api.Cluster { return api.Cluster{ID: id, Leader: id, Term: term} }
	answered := func(status int, rev, body string) response {
		a := response{status: status, header: map[string][]string{}, body: []byte(body)}
		if rev != "" {
			a.header.Set("Todod-Index", rev)
		}
		return a
	}
	judge := func(a response, floor uint64) func(*run) {
		return func(r *run) { (&client{l: r.load, random: r.random}).classify(a, floor, "GET /x at n1") }
	}
	for name, c := range map[string]struct {
		do   func(*run)
		want string // part of the finding, "" for none
	}{
		"a leader in each of two terms": {func(r *run) {
			for _, c := range []api.Cluster{cluster("n1", 1), cluster("n1", 1), cluster("n2", 2), cluster("n2", 2)} {
				r.watch.checkOneLeader(c)
			}
		}, ""},
		"two leaders in a term": {func(r *run) {
			for _, c := range []api.Cluster{cluster("n1", 1), cluster("n1", 1), cluster("n2", 1), cluster("n2", 1)} {
				r.watch.checkOneLeader(c)
			}
		}, "two nodes lead in term 1"},
		"an event is missing": {func(r *run) {
			r.watch.checkEvent(&node{Node: &localnode.Node{ID: "n1"}}, "boot.1", `{"type":"node_up"}`)
			r.watch.checkEvent(&node{Node: &localnode.Node{ID: "n1"}}, "boot.3", `{"type":"node_up"}`)
		}, "event 3 after event 1"},
		"events of two boots": {func(r *run) {
			r.watch.checkEvent(&node{Node: &localnode.Node{ID: "n1"}}, "boot.1", `{"type":"node_up"}`)
			r.watch.checkEvent(&node{Node: &localnode.Node{ID: "n1"}}, "other.1", `{"type":"node_up"}`)
		}, ""},
		"a read at a higher rev":     {judge(answered(200, "7", ""), 6), ""},
		"a read that goes back":      {judge(answered(200, "5", ""), 6), "shows rev 5"},
		"an answer without a rev":    {judge(answered(200, "", ""), 0), "without Todod-Index"},
		"a refusal with its outcome": {judge(answered(503, "", `{"outcome":"not_applied"}`), 0), ""},
		"an internal error":          {judge(answered(500, "", `{"outcome":"unknown"}`), 0), "500"},
		"an invalid outcome":         {judge(answered(503, "", `{"outcome":"perhaps"}`), 0), "perhaps"},
		"changes in order":           {func(r *run) { feedFollower(r, "7.2", "7.3") }, ""},
		"a change is missing":        {func(r *run) { r.load.revs[4] = "x"; feedFollower(r, "7.2", "7.4") }, "nobody got rev 3"},
		"revs are skipped":           {func(r *run) { r.load.revs[90000001] = `POST /x {"title":"x"}`; feedFollower(r, "7.2", "7.90000001") }, ""},
		"a change is missing after skipped revs": {func(r *run) {
			r.load.revs[90000001], r.load.revs[90000002] = "x", "x"
			feedFollower(r, "7.2", "7.90000002")
		}, "nobody got rev 90000001"},
		"a change of another account": {func(r *run) {
			f := &follower{l: r.load, person: "kim", told: map[uint64]api.Change{}}
			f.receive("n1", api.Change{ID: "7.2", Rev: 2, Items: []api.BatchChange{{List: listOf("lee", "a")}}})
		}, "showed kim a change of of-lee-a"},
		"a change is sent twice":          {func(r *run) { feedFollower(r, "7.2", "7.2") }, "the change 7.2 after 7.2"},
		"a change of another epoch":       {func(r *run) { feedFollower(r, "7.2", "8.3") }, "the change 8.3 after 7.2"},
		"a change that was acknowledged":  {func(r *run) { r.load.revs[2] = `POST /x {"title":"x"}`; feedFollower(r, "7.2") }, ""},
		"a change differs from its write": {func(r *run) { r.load.revs[2] = `PUT /x {"title":"y"}`; feedFollower(r, "7.2") }, `rev 2 is PUT /x {"title":"y"}`},
		"a rev given twice": {func(r *run) {
			c := &client{l: r.load}
			c.checkNewRev(answered(201, "3", ""), 1, "one")
			c.checkNewRev(answered(201, "3", ""), 1, "two")
		}, "two writes got rev 3"},
		"a write at an old rev": {func(r *run) {
			(&client{l: r.load}).checkNewRev(answered(201, "3", ""), 3, "one")
		}, "got rev 3"},
	} {
		r := newTestRun(t)
		c.do(r)
		got := strings.Join(r.findings, "; ")
		if c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: found %q, want %q", name, got, c.want)
		}
	}
}

func TestCheckTitles(t *testing.T) {
	entries := func(titles ...string) (all []api.Entry) {
		for i, title := range titles {
			all = append(all, api.Entry{ID: uint64(i + 1), Title: title})
		}
		return all
	}
	for name, c := range map[string]struct {
		all  []api.Entry
		want string
	}{
		"all there":               {entries("a", "b", "c"), ""},
		"one is lost":             {entries("a"), "acknowledged, nobody deleted it"},
		"one is doubled":          {entries("a", "b", "a"), "twice"},
		"refused write is stored": {entries("a", "b", "no"), "answered as not applied"},
		"one was deleted":         {entries("a", "b"), ""},
	} {
		r := newTestRun(t)
		b := &book{name: "book", ids: [2][]uint64{{1, 2, 3}}, deleted: [2]map[uint64]bool{{3: true}, {}}}
		r.checkTitles(b, 0, c.all)
		got := strings.Join(r.findings, "; ")
		if c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: found %q, want %q", name, got, c.want)
		}
	}
}

// The mover tracks an entry through several changes and rejects impossible places.
func TestTrackedEntry(t *testing.T) {
	nowhere, begun := place{}, place{"a", 1, false, firstDate}
	done, moved, gone := begun, place{List: "b", Date: firstDate}, begun
	done.Date, gone.Trash = nextDay(firstDate), true
	at := func(id uint64, p place) place { p.ID = id; return p }
	added := func(e *trackedEntry) { e.settle(history.Done, begun, 7) }
	for name, c := range map[string]struct {
		do    func(*trackedEntry)
		right [][]place
		wrong [][]place
	}{
		"added":             {added, [][]place{{begun}}, [][]place{{}, {gone}, {at(2, begun)}, {begun, begun}, {begun, at(1, moved)}}},
		"added, not known":  {func(e *trackedEntry) { e.settle(history.Unknown, at(0, begun), 0) }, [][]place{{}, {begun}}, [][]place{{moved}, {begun, at(2, begun)}}},
		"refused":           {func(e *trackedEntry) { e.settle(history.NotApplied, begun, 0) }, [][]place{{}}, [][]place{{begun}}},
		"moved":             {func(e *trackedEntry) { added(e); e.settle(history.Done, at(4, moved), 8) }, [][]place{{at(4, moved)}}, [][]place{{begun}, {begun, at(4, moved)}, {at(5, moved)}}},
		"moved, not known":  {func(e *trackedEntry) { added(e); e.settle(history.Unknown, moved, 0) }, [][]place{{begun}, {at(4, moved)}}, [][]place{{}, {gone}, {begun, at(4, moved)}}},
		"done":              {func(e *trackedEntry) { added(e); e.settle(history.Done, done, 8) }, [][]place{{done}}, [][]place{{begun}, {{"a", 1, false, nextDay(done.Date)}}}},
		"deleted, refused":  {func(e *trackedEntry) { added(e); e.settle(history.NotApplied, gone, 0) }, [][]place{{begun}}, [][]place{{gone}}},
		"deleted, restored": {func(e *trackedEntry) { added(e); e.settle(history.Done, gone, 8); e.settle(history.Done, begun, 9) }, [][]place{{begun}}, [][]place{{gone}, {begun, gone}}},
	} {
		e := &trackedEntry{title: "x", may: []place{nowhere}}
		c.do(e)
		for _, found := range c.right {
			if text := e.mismatch(found); text != "" {
				t.Errorf("%s: a place that is allowed was reported as wrong: %s", name, text)
			}
		}
		for _, found := range c.wrong {
			if e.mismatch(found) == "" {
				t.Errorf("%s: got no finding for %+v, want one", name, found)
			}
		}
	}
}

func TestAccessViolation(t *testing.T) {
	for _, c := range []struct {
		before, after stage
		allowed       bool
		want          string
	}{
		{private, private, false, ""},
		{private, private, true, "never given"},
		{private, opening, true, ""},
		{opening, open, false, ""},
		{open, open, true, ""},
		{open, open, false, "was good"},
		{open, closing, false, ""},
		{closing, withdrawn, true, ""},
		{withdrawn, withdrawn, false, ""},
		{withdrawn, withdrawn, true, "withdrawn before"},
	} {
		if got := accessViolation(c.before, c.after, c.allowed); c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("accessViolation of %+v = %q, want it to say %q", c, got, c.want)
		}
	}
}

func TestSharedLists(t *testing.T) {
	first, in, late := api.Entry{Title: history.Start, Rev: 3}, api.Entry{Title: "in", Rev: 5}, api.Entry{Title: "late", Rev: 8}
	for name, c := range map[string]struct {
		ended uint64
		all   []api.Entry
		want  string
	}{
		"all there":                     {7, []api.Entry{first, in}, ""},
		"one is lost":                   {7, []api.Entry{first}, "lost in"},
		"write after the revocation":    {7, []api.Entry{first, in, late}, "late was written to l at rev 8"},
		"rev of the revocation unknown": {0, []api.Entry{first, in, late}, ""},
	} {
		got := strings.Join((&sharedList{name: "l", ended: c.ended, wrote: []string{"in"}}).violations(c.all), "; ")
		if c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestAudit(t *testing.T) {
	entry := func(index, term, stamped uint64, c machine.Command) *raft.Log {
		return &raft.Log{Index: index, Term: term, Type: raft.LogCommand,
			Data: machine.EncodeLogEntry(machine.EntryHeader{Term: stamped}, []*machine.Command{&c})}
	}
	open := func(index, term uint64, leader string) *raft.Log {
		return entry(index, term, term, machine.Command{Type: fsm.TypeTerm, Version: 1, Payload: fsm.Term{Node: leader, Epoch: index}.Encode()})
	}
	sweep := machine.Command{Type: fsm.TypeSweep, Version: 1}
	for name, c := range map[string]struct {
		logs []*raft.Log
		want string
	}{
		"two terms":                     {[]*raft.Log{open(1, 1, "n1"), open(2, 2, "n2")}, ""},
		"a leader opens its term twice": {[]*raft.Log{open(1, 1, "n1"), open(2, 1, "n1")}, ""},
		"two leaders open a term":       {[]*raft.Log{open(1, 1, "n1"), open(2, 1, "n2")}, "two leaders"},
		"two entries at one index":      {[]*raft.Log{open(1, 1, "n1"), open(1, 1, "n2")}, "differs"},
		"two terms at one index":        {[]*raft.Log{entry(1, 1, 1, sweep), entry(1, 2, 1, sweep)}, "differs"},
		"proposed in an earlier term":   {[]*raft.Log{entry(1, 2, 1, sweep)}, ""},
		"proposed in a later term":      {[]*raft.Log{entry(1, 1, 2, sweep)}, "says that it was proposed"},
	} {
		r := newTestRun(t)
		for _, l := range c.logs {
			r.audit.note(&node{Node: &localnode.Node{ID: "n1"}}, l)
		}
		got := strings.Join(r.findings, "; ")
		if c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestResolver(t *testing.T) {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	go (&resolver{conn: conn}).serve()
	dns := net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("udp", conn.LocalAddr().String())
	}}
	if got, err := dns.LookupHost(t.Context(), "n1.chaos.test"); err != nil || len(got) != 1 || got[0] != "127.0.0.1" {
		t.Errorf("looking up n1.chaos.test gave %v, %v, want 127.0.0.1", got, err)
	}
}

// The page shows the faults and the findings.
func TestPage(t *testing.T) {
	r := newTestRun(t)
	r.marks, r.faults = []chart.Mark{{At: 1, For: 2, Text: "kill-leader n<1>"}}, map[string]int{"kill-leader": 1}
	r.tape.Note(time.Second, time.Millisecond, true)
	r.findings = []string{"1 < 2"}
	path := filepath.Join(t.TempDir(), "page.html")
	if err := r.writePage(path); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(path)
	for _, want := range []string{"kill -9 of the leader", "1 &lt; 2", "n&lt;1&gt;", "<polyline"} {
		if err != nil || !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %q (%v)", want, err)
		}
	}
}
