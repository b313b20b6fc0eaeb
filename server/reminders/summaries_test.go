package reminders

import (
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

// asPerson applies commands on the settings of a person, or with "" those of a cluster without accounts.
func (c *cluster) asPerson(name string, cmds ...fsm.AccountCommand) {
	c.t.Helper()
	for _, cmd := range cmds {
		if res := c.apply(cmd.Command(fsm.HashSecret(name))); res.Code != todo.OK {
			c.t.Fatalf("%+v: code %d", cmd, res.Code)
		}
	}
}

func (c *cluster) upgrade() { c.apply(fsm.TypeVersion.Command(fsm.Version{Group: 2}.Encode())) }

// delivered returns the attempts without their message IDs, one a line.
func (c *cluster) delivered() string {
	var all []string
	for _, line := range c.attempts() {
		f := strings.SplitN(line, " ", 4)
		all = append(all, f[0]+" "+f[1]+" "+f[3])
	}
	return strings.Join(all, "\n")
}

func dueOn(list, title, date string, more todo.More) todo.Op {
	return todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: title, Date: date, More: more.Normalized()}}
}

func TestDailySummary(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.upgrade()
		c.addPeople("ann", "bob")
		c.doAs("ann", todo.Op{Kind: todo.Share, List: "l", To: "bob", May: todo.Write})
		c.asPerson("bob", fsm.Target{ID: "new", Kind: "ntfy", Notices: true}, fsm.Target{ID: "old", Kind: "ntfy"},
			fsm.Preference{Name: fsm.TimeZone, Value: "Asia/Tokyo"}, fsm.Preference{Name: fsm.SummaryAt, Value: "07:00"}) // it is 9:00 there
		c.asPerson("ann", fsm.Target{ID: "ann", Kind: "ntfy", Notices: true}, fsm.Preference{Name: fsm.TimeZone, Value: "Asia/Tokyo"})
		for _, op := range []todo.Op{
			dueOn("own", "missed", "1999-06-01", todo.More{}), dueOn("own", "all day", "2000-01-02", todo.More{}), dueOn("own", "later", "2000-01-09", todo.More{}),
			dueOn("own", "call", "2000-01-01", todo.More{Time: "18:30", TZ: "America/New_York"}), dueOn("own", "undated", "", todo.More{}),
			dueOn("muted", "silent", "2000-01-02", todo.More{}), dueOn("ann/l", "mine", "2000-01-02", todo.More{Assignee: "bob", Time: "08:00"}),
			{Kind: todo.Add, List: "own", Fields: todo.Fields{Title: "done", Date: "2000-01-02", Done: true}},
		} {
			c.doAs("bob", op)
		}
		c.doAs("ann", dueOn("l", "hers", "2000-01-02", todo.More{Assignee: "ann"}))
		c.doAs("ann", dueOn("private", "secret", "2000-01-02", todo.More{}))
		c.asPerson("bob", fsm.Mute{List: "muted", On: true})
		c.lead()
		time.Sleep(23 * time.Hour)
		const first = "01T22:00:00 new due ann/l:mine 08:00+due own:call 08:30+due own:all day+overdue own:missed"
		expect(t, "on 2 January in Tokyo", c.delivered(), first)

		c.end()
		c.lead()
		c.asPerson("bob", fsm.Preference{Name: fsm.SummaryAt, Value: "12:00"})
		time.Sleep(12 * time.Hour)
		expect(t, "with another leader and a later time", c.delivered(), first)

		c.doAs("bob", todo.Op{Kind: todo.DeleteList, List: "own"})
		c.doAs("bob", todo.Op{Kind: todo.Delete, List: "ann/l", ID: 1})
		time.Sleep(17 * time.Hour) // 13:00 on 3 January
		c.doAs("bob", dueOn("own", "new", "2000-01-03", todo.More{}))
		c.end()
		c.lead()
		time.Sleep(time.Hour)
		expect(t, "on an empty day", c.delivered(), first)

		c.end()
		time.Sleep(48 * time.Hour)
		c.lead()
		time.Sleep(time.Hour)
		expect(t, "after two days without a leader", c.delivered(), first+"\n05T05:00:00 new overdue own:new")
	})
}

// In 2000, the clocks of Berlin went from 2:00 to 3:00 on 26 March.
func TestSummaryWithoutAccountsWhenClocksChange(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.skew.Store(int64(time.Until(time.Date(2000, 3, 24, 0, 0, 0, 0, time.UTC)))) // so day 03 of the attempts is 26 March
		time.Sleep(12 * time.Hour)
		c.upgrade()
		c.do(dueOn("l", "a", "2000-03-01", todo.More{}))
		c.lead()
		c.asPerson("", fsm.Target{ID: "t", Kind: "ntfy", Notices: true},
			fsm.Preference{Name: fsm.TimeZone, Value: "Europe/Berlin"}, fsm.Preference{Name: fsm.SummaryAt, Value: "02:30"})
		time.Sleep(72 * time.Hour)
		c.asPerson("", fsm.Preference{Name: fsm.SummaryAt})
		time.Sleep(24 * time.Hour)
		expect(t, "summaries", c.delivered(), "02T01:30:00 t overdue l:a\n03T01:30:00 t overdue l:a\n04T00:30:00 t overdue l:a")
	})
}

func TestSnoozeRingsThroughChangesOfLeader(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.upgrade()
		c.target("t", "https://example.org")
		c.do(dueOn("l", "a", "", todo.More{}), dueOn("l", "b", "", todo.More{}), dueOn("l", "c", "", todo.More{}))
		c.lead()
		for id := range uint64(3) {
			c.asPerson("", fsm.Snooze{List: "l", ID: id + 1, Until: time.Now().Add(time.Duration(id+1) * time.Hour).UnixMilli()})
		}
		time.Sleep(90 * time.Minute)
		c.end()
		time.Sleep(time.Hour)
		c.lead()
		time.Sleep(time.Minute)
		c.refuse.Store(true)
		time.Sleep(30*time.Minute - time.Millisecond)
		c.refuse.Store(false)
		time.Sleep(time.Hour)
		expect(t, "reminders", c.delivered(), "01T01:00:00 t a\n01T02:30:00 t b\n01T03:01:00 t c")
	})
}
