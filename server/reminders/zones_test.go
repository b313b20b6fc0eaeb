package reminders

import (
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

// Berlin is nine hours ahead of Los Angeles. The test begins at 16:00 on 31 December in Los Angeles.
func TestSummaryConvertsFromTheZoneOfTheList(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.upgrade()
		c.addPeople("ann", "bob")
		c.asPerson("ann", fsm.Preference{Name: fsm.TimeZone, Value: "Europe/Berlin"})
		c.doAs("ann", todo.Op{Kind: todo.Share, List: "l", To: "bob", May: todo.Read})
		c.asPerson("bob", fsm.Target{ID: "t", Kind: "ntfy", Notices: true},
			fsm.Preference{Name: fsm.TimeZone, Value: "America/Los_Angeles"}, fsm.Preference{Name: fsm.SummaryAt, Value: "07:00"})
		c.doAs("ann", dueOn("l", "call", "2000-01-02", todo.More{Time: "08:00"}))
		c.doAs("ann", dueOn("l", "night", "2000-01-01", todo.More{Time: "23:00"}))
		c.doAs("ann", dueOn("l", "tomorrow", "2000-01-02", todo.More{}))
		c.lead()
		time.Sleep(16 * time.Hour)
		expect(t, "on 1 January", c.delivered(), "01T15:00:00 t due ann/l:night 14:00+due ann/l:call 23:00")
	})
}

func TestNewZoneMovesOnlyTheAlarmsOfItsOwner(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.upgrade()
		c.addPeople("admin", "ann", "bob")
		for _, name := range []string{"admin", "ann", "bob"} {
			c.doAs(name, add("l", name, "2000-01-01", "12:00"))
		}
		c.lead()
		time.Sleep(time.Minute)
		c.asPerson("bob", fsm.Preference{Name: fsm.TimeZone, Value: "Asia/Tokyo"})
		c.asPerson("admin", fsm.Preference{Name: fsm.TimeZone, Value: "Europe/Berlin"})
		time.Sleep(13 * time.Hour)
		expect(t, "at noon in each zone", c.rang(), "01T03:00 bob, 01T11:00 admin, 01T12:00 ann")
	})
}

func TestReminderKnowsTheZonesOfListAndReader(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.upgrade()
		c.addPeople("ann", "bob")
		c.asPerson("ann", fsm.Preference{Name: fsm.TimeZone, Value: "America/New_York"})
		c.asPerson("bob", fsm.Target{ID: "t", Kind: "ntfy"}, fsm.Preference{Name: fsm.TimeZone, Value: "Europe/Berlin"})
		c.doAs("ann", todo.Op{Kind: todo.Share, List: "l", To: "bob", May: todo.Read})
		c.doAs("ann", add("l", "shared", "1999-12-31", "23:45"))
		journey := fsm.TodoCommand(&todo.Command{Ops: []todo.Op{add("own", "private", "2000-01-01", "18:00")}, Zone: "Asia/Tokyo"})
		journey.Principal = fsm.HashSecret("bob")
		c.apply(journey)
		got := ""
		c.answers(func(m *fsm.Message) error {
			for _, r := range m.Reminders {
				got += r.Title + " " + r.ListTZ + " " + r.ReaderTZ + "; "
			}
			return nil
		})
		c.lead()
		time.Sleep(10 * time.Hour)
		c.delivered()
		expect(t, "for Bob", got, "shared America/New_York Europe/Berlin; private Asia/Tokyo Asia/Tokyo; ")
	})
}
