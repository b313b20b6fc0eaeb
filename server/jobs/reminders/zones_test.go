package reminders

import (
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

// Ann in Berlin shares a list with Bob in Los Angeles, nine hours behind. His summary has the to-dos that fall on his
// day, with his times. The test begins at 16:00 on 31 December in Los Angeles.
func TestSummaryConvertsFromTheZoneOfTheList(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.upgradeToVersion2()
		c.addPeople("ann", "bob")
		c.asPerson("ann", fsm.Preference{Name: fsm.TimeZone, Value: "Europe/Berlin"})
		c.doAs("ann", todo.Op{Kind: todo.Share, List: "l", To: "bob", May: todo.Read})
		c.asPerson("bob", fsm.Target{ID: "t", Kind: "ntfy", Notices: true},
			fsm.Preference{Name: fsm.TimeZone, Value: "America/Los_Angeles"}, fsm.Preference{Name: fsm.SummaryAt, Value: "07:00"})
		c.doAs("ann", dueOn("l", "call", "2000-01-02", todo.More{Time: "08:00"}))
		c.doAs("ann", dueOn("l", "night", "2000-01-01", todo.More{Time: "23:00"}))
		c.doAs("ann", dueOn("l", "tomorrow", "2000-01-02", todo.More{}))

		c.startLeader()
		time.Sleep(16 * time.Hour)
		expect(t, "on 1 January", c.delivered(), "01T15:00:00 t due ann/l:night 14:00+due ann/l:call 23:00") // sent at 15:00 UTC
	})
}

func TestNewZoneMovesOnlyTheAlarmsOfItsOwner(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.upgradeToVersion2()
		c.addPeople("admin", "ann", "bob")
		for _, name := range []string{"admin", "ann", "bob"} {
			c.doAs(name, addWithAlarm("l", name, "2000-01-01", "12:00"))
		}
		c.startLeader()
		time.Sleep(time.Minute)
		c.asPerson("bob", fsm.Preference{Name: fsm.TimeZone, Value: "Asia/Tokyo"})
		c.asPerson("admin", fsm.Preference{Name: fsm.TimeZone, Value: "Europe/Berlin"})
		time.Sleep(13 * time.Hour)
		expect(t, "at noon in each zone", c.rang(), "01T03:00 bob, 01T11:00 admin, 01T12:00 ann")
	})
}

// Bob lives in Berlin. His reminder from Ann's list carries her zone as that of the list, and Berlin as the reader's.
func TestReminderKnowsTheZonesOfListAndReader(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.upgradeToVersion2()
		c.addPeople("ann", "bob")
		c.asPerson("ann", fsm.Preference{Name: fsm.TimeZone, Value: "America/New_York"})
		c.asPerson("bob", fsm.Target{ID: "t", Kind: "ntfy"}, fsm.Preference{Name: fsm.TimeZone, Value: "Europe/Berlin"})
		c.doAs("ann", todo.Op{Kind: todo.Share, List: "l", To: "bob", May: todo.Read})
		c.doAs("ann", addWithAlarm("l", "shared", "1999-12-31", "23:45"))

		// On a journey he writes to his own list from Tokyo. That reminder has Tokyo as both zones.
		journey := fsm.TodoCommand(&todo.Command{Ops: []todo.Op{addWithAlarm("own", "private", "2000-01-01", "18:00")},
			Zone: "Asia/Tokyo"})
		journey.Principal = fsm.HashSecret("bob")
		c.apply(journey)

		got := ""
		c.answerWith(func(m *fsm.Message) error {
			for _, r := range m.Reminders {
				got += r.Title + " " + r.ListTZ + " " + r.ReaderTZ + "; "
			}
			return nil
		})
		c.startLeader()
		time.Sleep(10 * time.Hour)
		c.delivered() // waits until the leader is idle
		expect(t, "for Bob", got, "shared America/New_York Europe/Berlin; private Asia/Tokyo Asia/Tokyo; ")
	})
}

// The test begins at 19:00 in New York, which is 20:00 in Halifax. Bob chooses a time for his summary, and then moves.
func TestSummaryAfterAMove(t *testing.T) {
	const newYork, halifax = "America/New_York", "America/Halifax"
	for _, move := range []struct{ name, from, at, to, want string }{
		{"the move skips the time", newYork, "19:45", halifax, "01T00:19:00 t due l:call"},
		{"the time had passed in both zones", newYork, "18:30", halifax, ""},
		{"the move brings the time back", halifax, "19:45", newYork, "01T00:45:00 t due l:call"},
	} {
		inCluster(t, func(c *cluster) {
			c.apply(fsm.NewCommand(fsm.TypeVersion, fsm.Version{ClusterVersion: fsm.MaxVersion}.Encode()))
			c.addPeople("ann", "bob")
			c.asPerson("bob", fsm.Target{ID: "t", Kind: "ntfy", Notices: true},
				fsm.Preference{Name: fsm.TimeZone, Value: move.from}, fsm.Preference{Name: fsm.SummaryAt, Value: move.at})
			c.doAs("bob", dueOn("l", "call", "1999-12-31", todo.More{}))
			c.startLeader()
			time.Sleep(19 * time.Minute)
			c.asPerson("bob", fsm.Preference{Name: fsm.TimeZone, Value: move.to})
			time.Sleep(time.Hour)
			expect(t, move.name, c.delivered(), move.want)
		})
	}
}
