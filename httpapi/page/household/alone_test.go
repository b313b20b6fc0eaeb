package household_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/deploy/testseed"
)

const stepsAlone = 60

// twins are two people who do the same with lists of their own. One is always online, and the other mostly offline.
type twins struct {
	*story
	online, offline *person
	hasTrip         bool
	unread          map[string]bool // the names of the repeats that the offline twin has typed, and no node has read
}

// twinActions are what both twins do. Each gets the to-dos that the offline twin sees as open.
var twinActions = []func(w *twins, open []place){
	(*twins).typeLine, (*twins).typeLine, (*twins).correct, (*twins).tag, (*twins).redate, (*twins).redate,
	(*twins).tick, (*twins).tick, (*twins).tickChore, (*twins).untick, (*twins).addSubtask, (*twins).move, (*twins).remakeTrip,
	(*twins).skip, (*twins).undoStored,
}

// lineEnds are typed after a title.
var lineEnds = []string{"", " friday", " tomorrow 9am", " #shop", " monday 5pm #garden p1", " every day", " every tuesday 8am"}

var chores = []string{"Pills", "Plants", "Dog"}

// With one device, offline ends as online does, without a question. Meanwhile both screens show the same to-dos and the same chores' dates,
// unless a toast says that the change waits.
func TestOfflineEndsAsOnline(t *testing.T) {
	programs := build(t)
	first := testseed.Get(t)
	for i := range number("HOUSEHOLD_STORIES", 4) {
		t.Run(fmt.Sprint("seed ", first+i), func(t *testing.T) {
			t.Parallel()
			w := newTwins(&story{t: t, programs: programs, dir: t.TempDir(), rand: rand.New(rand.NewPCG(first+i, 1))})
			for step := range stepsAlone {
				w.step()
				if step%20 == 19 {
					w.reconnect()
				}
			}
		})
	}
}

// newTwins gives each twin a list with three chores, and a list for a trip.
func newTwins(s *story) *twins {
	today := s.wakeUp()
	for _, name := range names[:2] {
		p := s.welcome(name, zones[0])
		p.list = "home"
		s.call(p, "POST", "/v1/lists", object{"name": "trip"}, nil)
		for _, chore := range []object{
			{"title": "Pills", "repeat": "FREQ=DAILY"},
			{"title": "Plants", "repeat": "FREQ=DAILY;INTERVAL=3", "repeat_from": "done"},
			{"title": "Dog", "repeat": "FREQ=WEEKLY;BYDAY=MO,TH,FR", "time": "07:00"},
		} {
			chore["date"] = today
			s.call(p, "POST", "/v1/lists/home/entries", chore, nil)
		}
		s.openPage(p)
	}
	s.call(s.people[0], "POST", "/v1/lists/clock/entries", object{"title": "Clock"}, nil)
	w := &twins{story: s, online: s.people[0], offline: s.people[1], hasTrip: true}
	w.reconnect()
	return w
}

// step lets time pass, and both twins do one thing.
func (w *twins) step() {
	w.now = w.now.Add(time.Duration(1+w.rand.IntN(80)) * stepUnit)
	w.setClock()
	if w.rand.IntN(10) == 0 {
		w.note("the offline twin reloads")
		w.closePage(w.offline)
		w.openPage(w.offline)
	}
	w.wake()
	pick(w.story, twinActions)(w, w.openOn(w.offline))
	saysItWaits := false
	w.waitFor(func() string {
		saysItWaits = strings.Contains(w.do(w.offline, "look", nil).Toast, " waits")
		got, want := fmt.Sprint(w.openOn(w.offline)), fmt.Sprint(w.openOn(w.online))
		if got != want && !saysItWaits {
			return fmt.Sprintf("offline shows\n%s\nand online\n%s", got, want)
		}
		return ""
	})
	if saysItWaits {
		w.reconnect()
	}
}

// openOn returns the open to-dos on a screen, with the dates of the chores. It leaves out what only a node can know.
func (w *twins) openOn(p *person) []place {
	all := slices.DeleteFunc(w.do(p, "look", nil).Open, func(at place) bool { return at.List == "clock" || w.unread[at.Name] })
	for i := range all {
		if !slices.Contains(chores, all[i].Name) {
			all[i].When = ""
		}
	}
	slices.SortFunc(all, func(a, b place) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// both lets both twins give a command.
func (w *twins) both(command string, args object) {
	w.note("%s %v", command, args)
	w.do(w.offline, command, args)
	w.do(w.online, command, args)
	w.sentWithoutQuestion(w.online)
}

func (w *twins) sentWithoutQuestion(p *person) {
	if sees := w.sent(p); len(sees.Questions)+len(sees.Told) > 0 {
		w.fail("%s was asked %+v, and told %v", p.name, sees.Questions, sees.Told)
	}
}

// reconnect lets the offline twin send all changes, compares what the node has of both, and takes that twin offline again.
func (w *twins) reconnect() {
	w.note("the offline twin reconnects")
	w.offline.online = true
	w.wake()
	w.sentWithoutQuestion(w.offline)
	if got, want := w.storedOf(w.offline), w.storedOf(w.online); got != want {
		w.fail("offline has ended with\n%s\nand online with\n%s", got, want)
	}

	w.unread = map[string]bool{}
	w.waitFor(func() string {
		sees := w.do(w.offline, "look", nil)
		if !sees.Loaded || !sees.KnowsDates || !slices.Equal(w.openOn(w.offline), w.openOn(w.online)) {
			return "the offline twin does not catch up"
		}
		return ""
	})
	w.offline.online = false
	w.wake()
}

// storedOf returns the to-dos that the node has of a twin, one a line.
func (w *twins) storedOf(p *person) string {
	var page struct {
		Entries []struct {
			List, Title, Date, Time, TZ, Repeat string
			Tags, Remind                        []string
			Priority                            int
			Parent                              int64
			Done                                bool
		}
	}
	w.call(p, "GET", "/v1/entries?limit=1000", nil, &page)
	var lines []string
	for _, e := range page.Entries {
		e.Parent = min(e.Parent, 1) // the ids may differ
		if e.List != "clock" {
			lines = append(lines, fmt.Sprintf("%+v", e))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// typeLine adds a line with a typing error. Sometimes the twins change it at once, because later steps leave out an unread repeat.
func (w *twins) typeLine([]place) {
	name, end, list := w.unique("Task"), pick(w.story, lineEnds), "home"
	if w.hasTrip && w.rand.IntN(2) == 0 {
		list = "trip"
	}
	w.both("addTo", object{"list": list, "value": name + " Dentsit" + end})
	w.unread[name] = strings.Contains(end, "every")
	for range w.rand.IntN(3) {
		pick(w.story, []func(*twins, []place){(*twins).correct, (*twins).tag, (*twins).redate})(w, []place{{List: list, Name: name}})
	}
	if w.rand.IntN(4) == 0 {
		w.both("tick", object{"name": name})
	}
}

// correct changes the second word of a title, or adds one.
func (w *twins) correct(open []place) {
	w.both("correct", object{"name": pick(w.story, open).Name, "value": w.unique("Dentist")})
}

func (w *twins) tag(open []place) {
	w.both("addTag", object{"name": pick(w.story, open).Name, "value": pick(w.story, tags)})
}

func (w *twins) redate(open []place) {
	day := w.now.In(w.online.zone).AddDate(0, 0, 1+w.rand.IntN(3)).Format(time.DateOnly)
	w.both("edit", object{"name": pick(w.story, open).Name, "field": "date", "value": day})
}

func (w *twins) tick(open []place) { w.both("tick", object{"name": pick(w.story, open).Name}) }

// tickChore ticks a chore, and sometimes gives its next occurrence another day.
func (w *twins) tickChore([]place) {
	chore := []place{{Name: pick(w.story, chores)}}
	w.tick(chore)
	if w.rand.IntN(2) == 0 {
		w.redate(chore)
	}
}

// untick ticks a chore by mistake, and takes that back.
func (w *twins) untick([]place) {
	chore := object{"name": pick(w.story, chores)}
	w.both("tick", chore)
	w.both("takeBack", chore)
}

func (w *twins) skip([]place) { w.both("skip", object{"name": pick(w.story, chores)}) }

// undoStored makes a change, lets the node store it, and undoes it without a connection.
func (w *twins) undoStored(open []place) {
	at := pick(w.story, open)
	commands := []string{"tick", "correct", "delete"}
	if slices.Contains(chores, at.Name) {
		commands = append(commands, "skip")
	}
	if w.hasTrip && strings.HasPrefix(at.Name, "Task") {
		commands = append(commands, "move")
	}
	w.both(pick(w.story, commands), object{"name": at.Name, "value": w.unique("Dentist"), "list": otherList(at)})
	w.reconnect()
	w.both("undo", nil)
}

func otherList(at place) string { return strings.Replace("hometrip", at.List, "", 1) }

func (w *twins) addSubtask(open []place) {
	parent := pick(w.story, open)
	if !strings.HasPrefix(parent.Name, "Step") {
		w.both("addSubtask", object{"name": parent.Name, "value": w.unique("Step") + " Dentsit"})
	}
}

// move takes a to-do to the other list, with its subtasks.
func (w *twins) move(open []place) {
	at := pick(w.story, open)
	if w.hasTrip && strings.HasPrefix(at.Name, "Task") {
		w.both("move", object{"name": at.Name, "list": otherList(at)})
	}
}

// remakeTrip deletes the list for the trip, or makes it again. Mostly it does both.
func (w *twins) remakeTrip([]place) {
	if w.hasTrip {
		w.both("deleteList", object{"list": "trip"})
	}
	w.hasTrip = w.rand.IntN(4) > 0
	if w.hasTrip {
		w.both("addList", object{"list": "trip"})
	}
}
