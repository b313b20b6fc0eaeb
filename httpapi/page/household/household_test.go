// Package household_test runs the page's own queue and merge code against a real node. Three people share chores and a shopping list.
// They go offline, travel and close the app, while the test clock passes midnights and a clock change.
// A second kind of story compares a device that is offline with one that is online. `make household` runs both.
//
// A seed decides the story. TESTSEED=n repeats one, and HOUSEHOLD_STORIES=n sets how many seeds follow it.
package household_test

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/testseed"
)

const (
	steps    = 100
	stepUnit = 5 * time.Minute // the clock advances by a multiple of it in each step
)

var (
	names = []string{"ann", "eve", "tom"} // Ann owns the list
	// zones begins with the homes of the three. The first is also the zone of the list.
	zones = []string{"America/New_York", "Europe/Berlin", "Asia/Tokyo", "America/Los_Angeles", "Asia/Kathmandu", "Pacific/Auckland"}
	// firstDays lie two days before the clocks change in New York or in Berlin.
	firstDays = []string{"2031-03-07", "2031-03-28", "2031-10-24", "2031-10-31"}
)

type story struct {
	model
	t             *testing.T
	programs, dir string
	rand          *rand.Rand
	node          *localnode.Node
	now           time.Time
	people        []*person
	filter        string // open on each device, if there is one
	serial        int
	log           []string
}

// After every step, all who are online see the list as the model has it. Each change has taken effect, or its author was asked.
// Each time on a screen is the instant at which its reminder is planned.
func TestHousehold(t *testing.T) {
	programs := build(t)
	first := testseed.Get(t)
	for i := range number("HOUSEHOLD_STORIES", 4) {
		t.Run(fmt.Sprint("seed ", first+i), func(t *testing.T) {
			t.Parallel()
			s := &story{t: t, programs: programs, dir: t.TempDir(), rand: rand.New(rand.NewPCG(first+i, 0))}
			s.filter = "today"
			s.moveIn()
			s.firstTrip()
			for step := range steps {
				if step == steps/5 { // the owner's journey matters most, so every story has one
					s.people[0].zone = s.zone(zones[1])
					s.note("ann: travels to %s", zones[1])
				}
				s.step()
			}
			for _, p := range s.people {
				s.note("%s is online in the end", p.name)
				p.online, p.hangs = true, false
				s.reopenApp(p)
				s.wake()
				s.settle(p)
			}
			s.checkDone()
			s.lastJourney()
		})
	}
}

// number returns a positive number from the environment.
func number(name string, otherwise uint64) uint64 {
	if n, err := strconv.ParseUint(os.Getenv(name), 10, 64); err == nil && n > 0 {
		return n
	}
	return otherwise
}

func (s *story) note(format string, args ...any) {
	s.log = append(s.log, s.now.UTC().Format("Jan 2 15:04 UTC  ")+fmt.Sprintf(format, args...))
}

func (s *story) fail(format string, args ...any) {
	s.t.Helper()
	s.t.Fatalf("%s\nthe story so far:\n%s", fmt.Sprintf(format, args...), strings.Join(s.log, "\n"))
}

func (s *story) must(err error) {
	s.t.Helper()
	if err != nil {
		s.fail("%v", err)
	}
}

func (s *story) zone(name string) *time.Location {
	zone, err := time.LoadLocation(name)
	s.must(err)
	return zone
}

// wakeUp starts the node at six in the morning of the first day, and returns that day.
func (s *story) wakeUp() (today string) {
	today = pick(s, firstDays)
	var err error
	s.now, err = time.ParseInLocation(minute, today+" 06:00", s.zone(zones[0]))
	s.must(err)
	s.startNode()
	return today
}

// welcome makes the account of a person who lives in a zone.
func (s *story) welcome(name, zone string) *person {
	p := &person{name: name, list: "ann/home", zone: s.zone(zone), online: true}
	p.basket.added = map[int64]*item{}
	s.people = append(s.people, p)
	var invited struct{ Link string }
	s.call(s.people[0], "POST", "/v1/people", object{"name": name}, &invited)
	_, code, _ := strings.Cut(invited.Link, "#")
	s.call(p, "POST", "/v1/welcome", object{"code": code, "password": "correct horse battery staple"}, nil)
	s.call(p, "PATCH", "/v1/preferences", object{"tz": zone, "default_remind": "PT0S"}, nil)
	return p
}

// moveIn makes the accounts, and the shared list with three sections and three chores.
func (s *story) moveIn() {
	today := s.wakeUp()
	morning := s.now.Add(time.Hour)
	for i, name := range names {
		s.welcome(name, zones[i])
	}
	ann := s.people[0]
	ann.list = "home"
	s.model = model{todos: map[string]*todo{}, called: map[string]*section{}}
	s.call(ann, "POST", "/v1/lists/clock/entries", object{"title": "Clock"}, nil)
	sections := []string{"Produce", "Dairy", "Bakery"}
	s.call(ann, "POST", "/v1/lists", object{"name": "home", "sections": sections}, nil)
	for _, name := range sections {
		s.called[name] = &section{name: name}
		s.sections = append(s.sections, s.called[name])
	}
	s.call(ann, "POST", "/v1/lists", object{"name": "shop"}, nil)
	for _, guest := range names[1:] {
		s.call(ann, "PUT", "/v1/lists/shop/shares/"+guest, object{"may": "write"}, nil)
		s.call(ann, "PUT", "/v1/lists/home/shares/"+guest, object{"may": "write"}, nil)
	}
	chore := func(t todo, fields object) {
		fields["title"], fields["date"], t.changedBy = t.name, today, map[string]string{}
		s.call(ann, "POST", "/v1/lists/home/entries", fields, nil)
		s.todos[t.name] = &t
	}
	chore(todo{name: "Cat", date: today, assignee: "ann", next: dailyInTurns}, object{"repeat": "FREQ=DAILY", "assignee": "ann", "rotation": names})
	chore(todo{name: "Plants", date: today, next: threeDaysLater}, object{"repeat": "FREQ=DAILY;INTERVAL=3", "repeat_from": "done"})
	chore(todo{name: "Dog", instant: morning, next: dailyAtHome}, object{"repeat": "FREQ=DAILY", "time": "07:00", "remind": []string{"PT0S"}})
	for _, p := range s.people {
		s.openPage(p)
	}
	s.settle(ann)
}

// step lets time pass, and one person do one thing and some shopping.
func (s *story) step() {
	s.now = s.now.Add(time.Duration(1+s.rand.IntN(30)) * stepUnit)
	s.setClock()
	p, dice := pick(s, s.people), s.rand.IntN(100)
	switch {
	case p.closed:
		p.online = s.rand.IntN(3) > 0
		p.hangs, dice = p.hangs && !p.online, 0
		s.reopenApp(p)
	case dice < 14:
		p.online = !p.online
		p.hangs = !p.online && s.rand.IntN(4) == 0
		s.note("%s: online %v, the link hangs %v", p.name, p.online, p.hangs)
	case dice < 18:
		s.note("%s: closes the app", p.name)
		s.closePage(p)
		p.closed, p.online = true, false
	case dice < 24:
		p.zone = s.zone(pick(s, zones))
		s.note("%s: travels to %s", p.name, p.zone)
	case dice < 28:
		s.note("%s: reloads", p.name)
		s.closePage(p)
		s.openPage(p)
	case dice < 33:
		s.note("%s: the browser closes the database", p.name)
		s.do(p, "closeDatabase", nil)
	}
	s.wake()
	s.checkFresh()
	if dice >= 28 {
		pick(s, actions)(s, p, s.do(p, "look", nil))
	}
	s.settle(p)
	for i := 0; i < 2 && !p.closed; i++ {
		pick(s, shoppingActions)(s, p, s.do(p, "look", nil))
		s.settle(p)
	}
}

// reopenApp opens a person's page if it is closed. With a connection, it sends its changes before it knows those of the others.
func (s *story) reopenApp(p *person) {
	if p.closed {
		s.note("%s: opens the app, online %v", p.name, p.online)
		p.closed = false
		s.openPage(p)
	}
}

// wake gives all devices their time, zone and connection. Sometimes the reply to a device's next write is lost.
func (s *story) wake() {
	for _, p := range s.people {
		if p.closed {
			continue
		}
		s.do(p, "wake", object{"now": s.now.UnixMilli(), "zone": p.zone.String(), "online": p.online, "hangs": p.hangs, "losesReply": s.rand.IntN(5) == 0})
		s.waitFor(func() string { // a step is minutes long, so the page has time to notice
			if s.do(p, "look", nil).Connected != p.online {
				return fmt.Sprintf("the page of %s has not noticed that online is %v", p.name, p.online)
			}
			return ""
		})
	}
}

// checkFresh checks that the filter screen has the rows of a fresh load after a reconnection, and after a midnight.
func (s *story) checkFresh() {
	for _, p := range s.people {
		today := s.now.In(p.zone).Format(time.DateOnly + " MST")
		if !p.online {
			p.freshOn = ""
		}
		if !p.online || p.freshOn == today {
			continue
		}
		p.freshOn = today
		query := url.Values{"filter": {s.filter}, "tz": {p.zone.String()}, "sort": {"due,order"}}
		s.waitFor(func() string {
			var fresh struct{ Entries []struct{ Title string } }
			s.call(p, "GET", "/v1/entries?"+query.Encode(), nil, &fresh)
			var want []string
			for _, e := range fresh.Entries {
				want = append(want, e.Title)
			}
			if got := s.do(p, "look", nil).Filtered; !slices.Equal(got, want) {
				return fmt.Sprintf("the filter of %s shows %v, and a fresh load %v", p.name, got, want)
			}
			return ""
		})
	}
}

// settle lets a person's changes reach the node, if the person is online. Then it compares the screens with the model.
func (s *story) settle(author *person) {
	if author.online {
		s.deliver(author)
	}
	toBuy := openItems(s.checkShopping())
	for _, p := range s.people {
		if !p.online {
			continue
		}
		s.waitFor(func() string {
			sees := s.do(p, "look", nil)
			if problem := s.differs(sees, p.zone); problem != "" || !sees.Loaded {
				return fmt.Sprintf("%s sees %s (in %s, loaded %v)", p.name, problem, p.zone, sees.Loaded)
			}
			if got := openItems(sees.Items); !slices.Equal(got, toBuy) {
				return fmt.Sprintf("%s sees the shopping list %+v, want %+v", p.name, got, toBuy)
			}
			return ""
		})
	}
	s.checkReminders()
}

// sent waits until a page has sent all its changes.
func (s *story) sent(p *person) (sees screen) {
	s.waitFor(func() string {
		if sees = s.do(p, "look", nil); len(sees.Waiting)+sees.Comments > 0 {
			return fmt.Sprintf("%d changes and %d comments of %s still wait", len(sees.Waiting), sees.Comments, p.name)
		}
		return ""
	})
	return sees
}

// deliver applies a person's changes to the model, and answers the page's questions.
func (s *story) deliver(p *person) {
	sees := s.sent(p)
	a := &answer{questions: sees.Questions}
	for _, c := range p.queue {
		a.told, a.confirmed = sees.Told[c.n], sees.Confirmed[c.n]
		c.arrive(a)
		if a.told != "" {
			s.fail("a change of %s was refused without need: %s", p.name, a.told)
		}
	}
	p.queue, p.ticked = nil, nil
	if len(a.questions) > 0 {
		s.fail("%s was asked without need: %+v", p.name, a.questions)
	}
	s.deliverComments(p, sees)
	for i, c := range a.asked {
		if want := s.todos[c.Todo].changedBy[c.Field]; c.Field != "section" { // renaming a section changes that field too
			s.waitFor(func() string {
				if q := s.do(p, "look", nil).Questions[i]; q.By != want {
					return fmt.Sprintf("the question %+v does not name %s", q, want)
				}
				return ""
			})
		}
	}
	for _, c := range a.asked {
		decision := pick(s, []string{"keepTheirs", "useMine"})
		s.note("%s: %s for the %s of %s", p.name, decision, c.Field, c.Todo)
		s.do(p, decision, object{"n": c.N})
		if decision == "useMine" {
			c.useMine()
		}
		s.sent(p)
	}
}

// checkReminders checks that the node plans each reminder for the instant that the screens show.
func (s *story) checkReminders() {
	planned, horizon := map[string]time.Time{}, s.now.AddDate(1, 0, 0)
	for _, p := range s.people {
		var mine struct {
			Next []struct {
				Title string
				At    time.Time
			}
		}
		s.call(p, "GET", "/v1/reminders", nil, &mine)
		for i, r := range mine.Next {
			planned[r.Title] = r.At
			if i == 19 && r.At.Before(horizon) { // the answer has at most 20
				horizon = r.At
			}
		}
	}
	for name, t := range s.todos {
		if !t.done && t.instant.After(s.now.Add(stepUnit)) && t.instant.Before(horizon) && !planned[name].Equal(t.instant) {
			s.fail("%s is shown for %s, and rings at %s", name, t.instant.UTC(), planned[name])
		}
	}
}

// lastJourney lets Ann change a private list offline, and send each change from another zone. The list must stay in her own zone,
// while "tomorrow 8am" keeps the meaning that it had when she typed it.
func (s *story) lastJourney() {
	ann := s.people[0]
	tomorrow := s.now.In(s.zone("Pacific/Auckland")).AddDate(0, 0, 1).Format(time.DateOnly)
	for _, leg := range []struct{ command, from, to string }{
		{"addPrivate", "Pacific/Auckland", "America/Los_Angeles"},
		{"editPrivate", "America/Los_Angeles", "Europe/Berlin"},
	} {
		ann.online, ann.zone = false, s.zone(leg.from)
		s.wake()
		s.make(ann, leg.command, object{"value": "Pill tomorrow 8am"}, func(*answer) {})
		ann.online, ann.zone = true, s.zone(leg.to)
		s.wake()
		s.settle(ann)
		var own struct {
			Entries []struct{ Date, Time, TZ string }
		}
		s.call(ann, "GET", "/v1/lists/own/entries", nil, &own)
		var list struct{ TZ string }
		s.call(ann, "GET", "/v1/lists/own", nil, &list)
		want := tomorrow + " 08:00 Pacific/Auckland"
		if got := fmt.Sprint(own.Entries); got != "[{"+want+"}]" || list.TZ != zones[0] {
			s.fail("the private list has %s in %s, want %s in %s", got, list.TZ, want, zones[0])
		}
	}
}

// checkDone checks the completed to-dos, which no screen of the story shows.
func (s *story) checkDone() {
	var page struct {
		Entries []struct {
			row
			Title string
		}
	}
	s.call(s.people[0], "GET", "/v1/lists/home/entries?done=true&limit=1000", nil, &page)
	stored := map[string]row{}
	for _, e := range page.Entries {
		e.Name = e.Title
		stored[e.Name] = e.row
	}
	for name, t := range s.todos {
		want := t.row(time.UTC)
		want.When = ""
		if t.done && stored[name].String() != want.String() {
			s.fail("the node has %s, want %s", stored[name], want)
		}
	}
}
