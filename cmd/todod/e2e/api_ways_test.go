package e2e_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server/calendar/due"
)

// facts has the JSON fields of a to-do, and what follows from them.
type facts = map[string]any

// fieldChange is a new value of a field, with the facts that may follow from it.
type fieldChange struct {
	value   any
	follows string
}

// daysLater stands for a day that is counted from the date of the to-do.
type daysLater int

// fieldChanges has a row for each field that the API can change. A uid stays.
var fieldChanges = map[string]fieldChange{
	"title":       {"Pay the rent", ""},
	"date":        {daysLater(1), "due rings"},
	"time":        {"02:30", "due rings"},
	"tz":          {"Europe/Lisbon", "due rings"},
	"priority":    {1, ""},
	"tags":        {[]string{"bank"}, ""},
	"notes":       {"Ask; then pay, \"soon\"", ""},
	"parent":      {1, ""},
	"repeat":      {"FREQ=WEEKLY", "next next_times"},
	"repeat_from": {"done", "next next_times"},
	"remind":      {[]string{"-PT2H"}, "rings"},
	"x":           {facts{"other": 2}, ""},
	"start":       {daysLater(-9), ""},
	"section":     {"Later", ""},
	"assignee":    {"bob", ""},
	"rotation":    {[]string{"bob", "ann"}, ""},
}

// The effects of a new date on a series.
const (
	postponesAgain = "postpones the occurrence again"
	postpones      = "postpones the occurrence"
	movesSeries    = "moves the series"
)

// releasedDifferences says what a new date does to a series that was postponed, and to one that was not. The manual has the same table.
var releasedDifferences = []struct{ ways, postponed, regular string }{
	{"PUT", postponesAgain, movesSeries},
	{"PATCH, batch, bulk", postponesAgain, movesSeries},
	{"MCP", postponesAgain, postpones},
	{"todo edit", movesSeries, movesSeries},
}

// A change by any way in changes only what was meant. Each way is tried on generated to-dos, in a private list and in one
// that is shared with a person in another time zone.
// TESTSEED chooses other to-dos, and WAYS_ROUNDS more of them.
func TestE2EWays_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	ann, bob := newWayUsers(t)
	first := testseed.Get(t)
	for round := range numberFrom(t, "WAYS_ROUNDS", 1) {
		seed := first + uint64(round)
		create := func(name string, kind toDoKind, user *wayUser) *subject {
			list := fmt.Sprint("seed", seed, "-", strings.ReplaceAll(name, " ", "-"), "-", user.name)
			return ann.create(list, drawToDo(list, kind), user)
		}

		for _, w := range allWays {
			for _, s := range []*subject{create(w.name+" any", anyToDo, ann), create(w.name+" any", anyToDo, bob), create(w.name+" full", fullToDo, bob)} {
				s.judgeEcho(w)
				s.judgeChanges(w)
			}
		}
		for _, format := range []string{"zip", "json", "csv"} {
			for _, kind := range []toDoKind{anyToDo, inListZone, onADay} {
				create(fmt.Sprint(format, kind), kind, bob).judgeCopy(format)
			}
		}
		for i, order := range [][]int{{0, 1, 0}, {1, 0, 1}} {
			for _, format := range []string{"zip", "csv"} {
				create(fmt.Sprint("old ", format, i), fullToDo, bob).judgeOlderExports(format, order)
			}
		}
		byID := create("cleared", fullToDo, ann)
		byID.judgeClearedX(byID.path())
		byKey := create("cleared by key", fullToDo, ann)
		byKey.judgeClearedX(byKey.keyPath())
	}
}

func TestWaysAreInTheManual(t *testing.T) {
	manual, err := os.ReadFile("../../../httpapi/README.md")
	must(t, err)
	for _, d := range releasedDifferences {
		if row := "| " + d.ways + " | " + d.postponed + " | " + d.regular; !strings.Contains(strings.ReplaceAll(string(manual), "`", ""), row) {
			t.Errorf("the manual lacks the row %s", row)
		}
	}
}

// subject is a to-do under test, as one person reaches it.
type subject struct {
	*wayUser
	list   string // as that person names it
	id     uint64
	shared bool
	drawn  drawnToDo
}

// subjectKey is the uid of every subject.
const subjectKey = "rent"

func (s *subject) keyPath() string  { return s.listPath() + "/keys/" + subjectKey }
func (s *subject) listPath() string { return strings.TrimSuffix(entriesPath(s.list), "/entries") }
func (s *subject) path() string     { return fmt.Sprint(entriesPath(s.list), "/", s.id) }

// create makes a list in the owner's zone with the to-do, a subtask and a comment. The list is shared if user is not the owner.
func (owner *wayUser) create(list string, d drawnToDo, user *wayUser) *subject {
	s := &subject{wayUser: owner, list: list, id: 2, shared: user != owner, drawn: d}
	s.send("POST", entriesPath(list), facts{"title": "Flat"})
	s.send("PATCH", s.listPath(), facts{"tz": owner.zone})
	fields := with(d.Fields, facts{"uid": subjectKey, "assignee": "ann"})
	if s.shared {
		s.send("PUT", s.listPath()+"/shares/"+user.name, facts{"may": "write"})
		fields["rotation"] = []string{"ann", "bob"}
	}
	s.send("POST", entriesPath(list), fields)
	s.send("POST", entriesPath(list), facts{"title": "Find the account", "parent": s.id})
	s.send("POST", s.path()+"/comments", facts{"text": "It went up."})

	if d.PostponedTo != "" {
		before := s.facts()
		s.send("PATCH", s.path()+"?scope=occurrence", facts{"date": d.PostponedTo})
		s.wantSame("a postponement", before, s.facts(), "date due rings start instead_of")
	}
	if s.shared {
		s.wayUser, s.list = user, owner.name+"/"+list
	}
	return s
}

func (s *subject) stored() facts { return s.read(s.path()) }

func (s *subject) read(path string) (e facts) {
	must(s.t, json.Unmarshal([]byte(s.send("GET", path, nil)), &e))
	return e
}

// facts reads the to-do, its next three dates, the moments of its reminders and its subtasks. Of x it has the client's own keys.
func (s *subject) facts() facts {
	body := []byte(s.send("GET", s.path(), nil))
	var f facts
	var e api.Entry
	var list api.List
	var next api.Occurrences
	var below api.Entries
	must(s.t, json.Unmarshal(body, &f))
	must(s.t, json.Unmarshal(body, &e))
	must(s.t, json.Unmarshal([]byte(s.send("GET", s.listPath(), nil)), &list))
	must(s.t, json.Unmarshal([]byte(s.send("GET", s.path()+"/occurrences", nil)), &next))
	must(s.t, json.Unmarshal([]byte(s.send("GET", fmt.Sprint(entriesPath(s.list), "?filter=parent:", s.id), nil)), &below))

	for _, name := range []string{"rev", "etag", "updated"} {
		delete(f, name)
	}
	x, _ := f["x"].(facts)
	maps.DeleteFunc(x, func(key string, _ any) bool { return strings.HasPrefix(key, "ical") || key == "dtstart" })
	if len(x) == 0 {
		delete(f, "x")
	}

	var days, times []string
	for _, o := range next.Occurrences[:min(3, len(next.Occurrences))] {
		days = append(days, o.Date)
		times = append(times, o.Time+o.TZ)
	}
	f["next"], f["next_times"] = days, times

	var rings, subtasks []string
	clock := due.ClockOf(&todo.List{More: &todo.ListMore{TZ: list.TZ}}, "")
	for _, remind := range e.Remind {
		ring, _ := due.Reminder(&todo.Entry{Date: e.Date, More: &todo.More{Time: e.Time, TZ: e.TZ}}, remind, clock)
		rings = append(rings, fmt.Sprint(ring.At))
	}
	for _, subtask := range below.Entries {
		subtasks = append(subtasks, fmt.Sprint(subtask.Title, subtask.Date, subtask.Done))
	}
	f["rings"], f["subtasks"] = rings, subtasks
	return f
}

// wantSame fails if facts other than those in except differ.
func (s *subject) wantSame(what string, before, after facts, except string) {
	s.t.Helper()
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !slices.Contains(strings.Fields(except), name) && !reflect.DeepEqual(before[name], after[name]) {
			s.t.Errorf("%s in %s: %s was %v and is %v. The to-do began as %s", what, s.list, name, before[name], after[name], jsonOf(s.drawn))
		}
	}
}

func (s *subject) judgeEcho(w way) {
	before := s.facts()
	w.send(s, facts{})
	s.wantSame(w.name+" sent back what it read", before, s.facts(), "")
}

// judgeChanges changes one field after another. Those that end the postponement come last.
func (s *subject) judgeChanges(w way) {
	last := []string{"date", "time", "tz", "start", "repeat", "repeat_from"}
	names := []string{"title"}
	for _, row := range todo.FieldTable {
		if !row.DAV && row.Set != todo.FieldUID && !slices.Contains(last, row.Name) {
			names = append(names, row.Name)
		}
	}
	before := s.facts()
	for _, name := range append(names, last...) {
		change, known := fieldChanges[name]
		if !known {
			s.t.Fatalf("add the field %s to fieldChanges and to drawToDo", name)
		}
		needsPeople := name == "assignee" || name == "rotation"
		if !w.sets(name) || (needsPeople && !s.shared) {
			continue
		}
		before = s.judgeChange(w, name, change, before)
	}
}

// judgeChange changes one field of a to-do with the facts before, and returns the new facts.
func (s *subject) judgeChange(w way, name string, change fieldChange, before facts) facts {
	sent, want := change.value, change.value
	if days, ok := change.value.(daysLater); ok {
		want = addDays(before["date"].(string), int(days))
		sent = want
		if w.isLocal {
			sent = addDays(s.localDate(before), int(days))
		}
	}
	w.send(s, facts{name: sent})
	after, what := s.facts(), w.name+" changed "+name

	follows := name + " " + change.follows
	moves := w.newDate(s.drawn.PostponedTo != "") == movesSeries
	if moves && (name == "time" || name == "tz") {
		follows += " next_times"
	}
	if moves && name == "date" {
		follows += " next"
		if reflect.DeepEqual(before["next"], after["next"]) {
			s.t.Errorf("%s in %s: the series has not moved. The to-do began as %s", what, s.list, jsonOf(s.drawn))
		}
	}
	if name == "date" && w.name == "todo edit" && want.(string)[8:] > "28" {
		follows += " repeat" // the rule follows the series, and names the end of shorter months
	}
	s.wantSame(what, before, after, follows)
	if got := jsonOf(after[name]); got != jsonOf(want) {
		s.t.Errorf("%s in %s: it is %s, want %s. The to-do began as %s", what, s.list, got, jsonOf(want), jsonOf(s.drawn))
	}
	return after
}

// localDate returns the day on which the user's calendar has the to-do.
func (s *subject) localDate(f facts) string {
	clock, timed := f["time"].(string)
	if !timed {
		return f["date"].(string)
	}
	own, _ := f["tz"].(string)
	from, err := time.LoadLocation(cmp.Or(own, ownerZone))
	must(s.t, err)
	to, err := time.LoadLocation(s.zone)
	must(s.t, err)
	at, err := time.ParseInLocation("2006-01-02 15:04", fmt.Sprint(f["date"], " ", clock), from)
	must(s.t, err)
	return at.In(to).Format(time.DateOnly)
}

// newDate returns what a new date does to a series in this way.
func (w way) newDate(postponed bool) string {
	kind, _, _ := strings.Cut(w.name, " by ")
	for _, d := range releasedDifferences {
		if !slices.Contains(strings.Split(d.ways, ", "), kind) {
			continue
		}
		if postponed {
			return d.postponed
		}
		return d.regular
	}
	return ""
}

// judgeCopy imports an export into a new list of the second person, who is in another zone.
func (s *subject) judgeCopy(format string) {
	file := s.request("GET", s.listPath()+"/export?format="+format, "")
	copied := &subject{wayUser: s.wayUser, list: "copy-" + path.Base(s.list), id: s.id}
	copied.importFile(file.body)

	except := "list created added_by assignee rotation" // the others may not write the new list
	named := file.header.Get("Todod-Left-Out")
	for name, follows := range map[string]string{"comments": "comment_count", "zone": "rings"} {
		if strings.Contains(named, name+"=") {
			except += " " + follows
		}
	}
	s.wantSame("the copy by "+format, s.facts(), copied.facts(), except)
}

// judgeOlderExports imports two exports from before the last edits.
func (s *subject) judgeOlderExports(format string, order []int) {
	var files []string
	for _, edit := range []facts{{"notes": "second", "start": "2030-01-02"}, {"notes": "third", "start": nil, "tags": nil, "section": nil}} {
		for try := 0; !strings.Contains(s.stored()["updated"].(string), "."); try++ { // a full second matches all changes within it
			s.send("PATCH", s.path(), facts{"title": fmt.Sprint("Try ", try)})
		}
		files = append(files, s.request("GET", s.listPath()+"/export?format="+format, "").body)
		s.send("PATCH", s.path(), facts{"done": true})
		s.send("PATCH", s.path(), edit)
	}
	before := s.facts()
	for _, i := range order {
		s.importFile(files[i])
		s.wantSame(fmt.Sprint("the older ", format, " ", i), before, s.facts(), "")
	}
}

// judgeClearedX checks that a PUT without x keeps the postponement, and that a PATCH with null does not.
func (s *subject) judgeClearedX(path string) {
	before, e := s.facts(), settable(s.stored())
	delete(e, "x")
	s.send("PUT", path, e)
	after := s.facts()
	s.wantSame("PUT without x", before, after, "x")
	if own := after["x"]; own != nil {
		s.t.Errorf("a PUT without x has left %v", own)
	}
	s.send("PATCH", path, facts{"x": nil})
	if x := s.stored()["x"]; x != nil {
		s.t.Errorf("a PATCH with null has left %v", x)
	}
}

// An assistant cannot undo a rev from before a restore.
func TestE2EAssistantKnowsEpochs(t *testing.T) {
	t.Parallel()
	ann, _ := newWayUsers(t)
	backup := ann.request("GET", "/v1/backup", "").body
	old, _ := ann.tool("add_entry", facts{"list": "home", "quick": "Milk"})
	ann.request("POST", "/v1/restore", backup, "Content-Type", "application/octet-stream")
	if _, refusal := ann.tool("undo", facts{"rev": old["rev"]}); !strings.Contains(refusal, "before a recovery or a restore") {
		t.Errorf("the undo of an old rev: %s", cmp.Or(refusal, "it worked"))
	}
	added, _ := ann.tool("add_entry", facts{"list": "home", "quick": "Tea"})
	if _, refusal := ann.tool("undo", facts{"rev": added["rev"]}); refusal != "" {
		t.Errorf("the undo of a new rev: %s", refusal)
	}
	other := ann.request("POST", entriesPath("home"), `{"title":"Jam"}`).header.Get("Todod-Rev")
	if _, refusal := ann.tool("undo", facts{"rev": json.Number(other)}); refusal != "" {
		t.Errorf("the undo of a rev that the assistant did not give out: %s", refusal)
	}
}
