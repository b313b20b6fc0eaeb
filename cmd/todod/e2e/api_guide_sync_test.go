package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"syscall"
	"testing"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
)

const ticketCount = 200

// ticketSync runs the sync of the API guide, and knows what its list must hold.
type ticketSync struct {
	t      *testing.T
	script string
	dir    string
	run    int
	want   map[string]api.Entry // by key; a ticket that is missing must be created
}

func newTicketSync(t *testing.T) *ticketSync {
	guide, err := os.ReadFile("../../../httpapi/README.md")
	must(t, err)
	block := regexp.MustCompile("(?s)```sh\n(jq '{commands.*?)```").FindSubmatch(guide)
	if block == nil {
		t.Fatal("the API guide has no sync with jq")
	}
	return &ticketSync{t: t, script: string(block[1]), dir: t.TempDir(), want: map[string]api.Entry{}}
}

// title returns the title of a ticket in this run. A third of the titles change from run to run.
func (s *ticketSync) title(number int) string {
	if number%3 == 0 {
		return fmt.Sprintf(`Ticket "%d" & co, as of run %d`, number, s.run)
	}
	return fmt.Sprint("Ticket ", number)
}

// sync sends the tickets to a node. meanwhile is called once the batch is made, while curl sends it.
func (s *ticketSync) sync(to *node, meanwhile func()) {
	s.run++
	var tickets []map[string]any
	for number := range ticketCount {
		tickets = append(tickets, map[string]any{"number": number, "title": s.title(number), "body": nil})
	}
	file, err := json.Marshal(tickets)
	must(s.t, err)
	must(s.t, os.WriteFile(filepath.Join(s.dir, "tickets.json"), file, 0o600))
	batch := filepath.Join(s.dir, "batch.json")
	must(s.t, os.RemoveAll(batch))

	cmd := exec.Command("bash", "-e", "-c", s.script)
	cmd.Env = append(os.Environ(), "d="+s.dir, "v1=http://"+to.HTTP+"/v1")
	cmd.Stderr = s.t.Output()
	process, err := localnode.StartProcess(cmd, nil)
	must(s.t, err)
	defer process.Kill()
	waitFor(s.t, "the batch", func() error {
		made, _ := os.ReadFile(batch) // it may be missing or incomplete
		return json.Unmarshal(made, new(any))
	})
	meanwhile()
	if code, err := process.Wait(s.t.Context()); code != 0 || err != nil {
		s.t.Fatalf("run %d at %s ended with %d, %v", s.run, to.ID, code, err)
	}
}

// read returns the to-dos of the list by their keys.
func (s *ticketSync) read(n *node) map[string]api.Entry {
	all, err := n.entries("tickets", "linearizable")
	must(s.t, err)
	byKey := map[string]api.Entry{}
	for _, e := range all {
		byKey[e.UID] = e
	}
	if len(byKey) != len(all) {
		s.t.Fatalf("%d to-dos have %d keys", len(all), len(byKey))
	}
	return byKey
}

// check expects that the run has changed only titles, and has added only the tickets that the list lacked.
func (s *ticketSync) check(n *node, added int) {
	got := s.read(n)
	for number := range ticketCount {
		key, title := fmt.Sprint("gh-", number), s.title(number)
		is := got[key]
		want, existed := s.want[key]
		if !existed {
			want = api.Entry{List: "tickets", ID: is.ID, Created: is.Created, More: api.More{UID: key}}
			added--
		}
		if want.Title != title {
			want.Title, want.Rev, want.ETag, want.Updated = title, is.Rev, is.ETag, is.Updated
		}
		s.want[key] = want
	}
	if added != 0 || len(got) != len(s.want) {
		s.t.Errorf("run %d: the list has %d to-dos, want %d; the count of new ones is off by %d", s.run, len(got), len(s.want), added)
	}
	for key, want := range s.want {
		if !reflect.DeepEqual(got[key], want) {
			s.t.Errorf("run %d: %s is\n%+v, want\n%+v", s.run, key, got[key], want)
		}
	}
}

// work ticks, dates and deletes some of the 20 tickets from first on, as a person does. It returns how many it deleted.
func (s *ticketSync) work(n *node, first int) (deleted int) {
	edits := []string{
		`{"done":true}`,
		`{"date":"2431-03-01","time":"09:00","remind":["-PT15M"],"priority":1}`,
		`{"date":"2431-01-15","repeat":"FREQ=MONTHLY","done":true}`,
		`{"notes":"Ask Bob","tags":["mine"],"section":"Now"}`,
	}
	for number := first; number < first+20; number++ {
		key := fmt.Sprint("gh-", number)
		path := fmt.Sprint(entriesPath("tickets"), "/", s.want[key].ID)
		if kind := number % 5; kind < len(edits) {
			s.remember(n.must(http.StatusOK, "PATCH", path, edits[kind]))
			continue
		}
		n.must(http.StatusNoContent, "DELETE", path, "")
		delete(s.want, key)
		deleted++
	}
	subtask := fmt.Sprintf(`{"title":"My own step","uid":"own-%d","parent":%d}`, first, s.want[fmt.Sprint("gh-", first+1)].ID)
	s.remember(n.must(http.StatusCreated, "POST", entriesPath("tickets"), subtask))
	return deleted
}

// remember notes the to-do that a person saw after a change.
func (s *ticketSync) remember(a response) {
	var e api.Entry
	must(s.t, json.Unmarshal([]byte(a.body), &e))
	s.want[e.UID] = e
}

// The guide's sync runs at three nodes, and once while the leader dies. It brings back deleted tickets, and keeps all other work.
func TestE2EGuideSyncKeepsPeoplesWork_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "bash", "curl", "jq")
	t.Parallel()
	g, s := newGroup(t, 3), newTicketSync(t)
	leader := g.leader()
	followers := g.others(leader)

	s.sync(followers[0], func() {})
	s.check(leader, ticketCount)
	deleted := s.work(leader, 0)

	leader.Signal(syscall.SIGSTOP) // so that the sync cannot finish before the kill
	s.sync(followers[1], leader.Kill)
	s.check(followers[0], deleted)
	deleted = s.work(followers[0], 100)

	leader.start()
	g.waitReady(leader)
	s.sync(leader, func() {})
	s.check(followers[1], deleted)
	g.wantSameHashes(g.nodes...)
}
