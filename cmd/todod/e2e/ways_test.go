package e2e_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/httpapi/api"
)

// facts has the JSON fields of a to-do, and what follows from them.
type facts = map[string]any

// fieldChange is a new value of a field, with the facts that may follow from it.
type fieldChange struct {
	value   any
	follows string
}

// fieldChanges has a row for each field that the API can change. A uid stays.
var fieldChanges = map[string]fieldChange{
	"title":       {"Pay the rent", ""},
	"date":        {"2031-01-27", "due rings"},
	"time":        {"02:30", "due rings"},
	"tz":          {"Europe/Lisbon", "due rings"},
	"priority":    {1, ""},
	"tags":        {[]string{"bank"}, ""},
	"notes":       {"Ask; then pay, \"soon\"", ""},
	"parent":      {1, ""},
	"repeat":      {"FREQ=WEEKLY", "next"},
	"repeat_from": {"done", "next"},
	"remind":      {[]string{"-PT2H"}, "rings"},
	"x":           {facts{"other": 2}, ""},
	"start":       {"2031-01-18", ""},
	"section":     {"Later", ""},
	"assignee":    {"bob", ""},
	"rotation":    {[]string{"bob", "ann"}, ""},
}

// releasedDifferences says what a new date does to a postponed series. The manual has the same table.
var releasedDifferences = []struct{ ways, newDate string }{
	{"PUT, PATCH, batch, bulk", "postpones the occurrence again"},
	{"MCP", "postpones the occurrence again"},
	{"todo edit", "moves the series"},
}

// A change by any way in changes only what was meant.
func TestE2EWays(t *testing.T) {
	t.Parallel()
	ann, bob := newWayUsers(t)
	for i, w := range allWays {
		for _, u := range []*wayUser{ann, bob} {
			for k, zone := range []string{"", "Asia/Tokyo"} {
				s := ann.richToDo(fmt.Sprint(u.name, i, "-", k), zone, u)
				s.judgeEcho(w)
				s.judgeChanges(w)
			}
		}
	}
	for _, format := range []string{"zip", "json", "csv"} {
		ann.richToDo("from-"+format, "", bob).judgeCopy(format)
	}
	for i, order := range [][]int{{0, 1, 0}, {1, 0, 1}} {
		for _, format := range []string{"zip", "csv"} {
			ann.richToDo(fmt.Sprint("old-", format, i), "", bob).judgeOlderExports(format, order)
		}
	}
	ann.richToDo("cleared", "", ann).judgeClearedX()
}

func TestWaysAreInTheManual(t *testing.T) {
	manual, err := os.ReadFile("../../../deploy/docs/ways-in.md")
	must(t, err)
	for _, d := range releasedDifferences {
		if row := "| " + d.ways + " | " + d.newDate + " |"; !strings.Contains(strings.ReplaceAll(string(manual), "`", ""), row) {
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
}

func (s *subject) listPath() string { return strings.TrimSuffix(entriesPath(s.list), "/entries") }
func (s *subject) path() string     { return fmt.Sprint(entriesPath(s.list), "/", s.id) }

// richToDo makes a list in Berlin with a postponed series that has every field. The list is shared if user is not the owner.
// The time is on another day in New York.
func (owner *wayUser) richToDo(list, zone string, user *wayUser) *subject {
	s := &subject{wayUser: owner, list: list, id: 2, shared: user != owner}
	s.send("POST", entriesPath(list), facts{"title": "Flat"})
	s.send("PATCH", s.listPath(), facts{"tz": owner.zone})
	rent := facts{"title": "Rent", "date": "2031-01-20", "time": "01:00", "tz": zone, "priority": 2, "tags": []string{"home", "money"},
		"notes": "first", "repeat": "FREQ=MONTHLY", "remind": []string{"-PT15M"}, "uid": "rent", "x": facts{"mine": 1},
		"section": "Bills", "assignee": "ann"}
	if s.shared {
		s.send("PUT", s.listPath()+"/shares/"+user.name, facts{"may": "write"})
		rent["rotation"] = []string{"ann", "bob"}
	}
	s.send("POST", entriesPath(list), rent)
	s.send("POST", entriesPath(list), facts{"title": "Find the account", "parent": s.id})
	s.send("POST", s.path()+"/comments", facts{"text": "It went up."})
	s.send("PATCH", s.path()+"?scope=occurrence", facts{"date": "2031-01-25"})
	if s.shared {
		s.wayUser, s.list = user, owner.name+"/"+list
	}
	if next := fmt.Sprint(s.facts()["next"]); !strings.Contains(next, "2031-02-20") {
		s.t.Fatalf("the next dates after a postponement are %s", next)
	}
	return s
}

func (s *subject) stored() (e facts) {
	must(s.t, json.Unmarshal([]byte(s.send("GET", s.path(), nil)), &e))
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
	f["next"] = next.Occurrences[:min(3, len(next.Occurrences))]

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
			s.t.Errorf("%s in %s: %s was %v and is %v", what, s.list, name, before[name], after[name])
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
			s.t.Fatalf("add the field %s to fieldChanges and to richToDo", name)
		}
		needsPeople := name == "assignee" || name == "rotation"
		if !w.sets(name) || (needsPeople && !s.shared) {
			continue
		}
		w.send(s, facts{name: change.value})
		after, what := s.facts(), w.name+" changed "+name
		s.wantSame(what, before, after, name+" "+change.follows+" "+w.alsoChanges(name))

		want := change.value
		if name == "date" && w.isLocal && s.shared {
			want = "2031-01-28" // 01:00 in Berlin or Tokyo is on the day before in New York
		}
		if name == "date" && w.isLocal && !s.shared && before["tz"] != nil {
			want = "2031-01-28" // 01:00 in Tokyo is on the day before in Berlin
		}
		if got := jsonOf(after[name]); got != jsonOf(want) {
			s.t.Errorf("%s in %s: it is %s, want %s", what, s.list, got, jsonOf(want))
		}
		if name == "date" && w.movesSeries() && reflect.DeepEqual(before["next"], after["next"]) {
			s.t.Errorf("%s in %s: the series has not moved", what, s.list)
		}
		before = after
	}
}

func (w way) movesSeries() bool {
	for _, d := range releasedDifferences {
		if slices.Contains(strings.Split(d.ways, ", "), w.name) {
			return d.newDate == "moves the series"
		}
	}
	return false
}

// alsoChanges returns the facts that follow from a field in this way, but not in all.
func (w way) alsoChanges(field string) string {
	if field == "date" && w.movesSeries() {
		return "next"
	}
	return ""
}

// judgeCopy imports an export into a new list of the second person, who is in another zone.
func (s *subject) judgeCopy(format string) {
	file := s.request("GET", s.listPath()+"/export?format="+format, "")
	copied := &subject{wayUser: s.wayUser, list: "copy-" + format, id: s.id}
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
	for _, edit := range []facts{{"notes": "second", "start": "2031-01-02"}, {"notes": "third", "start": nil, "tags": nil, "section": nil}} {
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
func (s *subject) judgeClearedX() {
	before, e := s.facts(), settable(s.stored())
	delete(e, "x")
	s.send("PUT", s.path(), e)
	after := s.facts()
	s.wantSame("PUT without x", before, after, "x")
	if own := jsonOf(after["x"]); own != "{}" {
		s.t.Errorf("a PUT without x has left %s", own)
	}
	s.send("PATCH", s.path(), facts{"x": nil})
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
}
