package reminders

import (
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

// The tests begin at 00:00 UTC, which is 05:45 in Kathmandu, 08:00 in Singapore and 09:00 in Tokyo.
const kathmandu, singapore, tokyo = "Asia/Kathmandu", "Asia/Singapore", "Asia/Tokyo"

func reminding(reminders ...string) func(*todo.More) {
	return func(m *todo.More) { m.Remind = reminders }
}

// inEachKindOfMove runs f twice. Its move sets the zone of the list bob once through its owner, and once on the list.
func inEachKindOfMove(t *testing.T, f func(t *testing.T, c *cluster, move func(zone string))) {
	moves := map[string]func(c *cluster, zone string){
		"owner": func(c *cluster, zone string) { c.asPerson("", fsm.Preference{Name: fsm.TimeZone, Value: zone}) },
		"list": func(c *cluster, zone string) {
			c.do(todo.Op{Kind: todo.PatchList, List: "bob", ListFields: &todo.ListFields{Set: todo.ListTZ, TZ: zone}})
		},
	}
	for name, move := range moves {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.apply(fsm.NewCommand(fsm.TypeVersion, fsm.Version{ClusterVersion: fsm.MaxVersion}.Encode()))
				c.do(todo.Op{Kind: todo.Add, List: "bob", Fields: todo.Fields{Title: "first"}})
				c.startLeader()
				f(c.t, c, func(zone string) { move(c, zone) })
			})
		})
	}
}

func TestReminderThatAMoveSkipsRingsOnce(t *testing.T) {
	inEachKindOfMove(t, func(t *testing.T, c *cluster, move func(string)) {
		move(kathmandu)
		c.do(addWithAlarm("bob", "taxi", "2000-01-01", "07:15", reminding("-PT15M")))
		c.do(addWithAlarm("bob", "past", "2000-01-01", "05:00"))
		c.do(addWithAlarm("bob", "later", "2000-01-01", "10:00"))
		time.Sleep(10 * time.Minute)

		move(singapore)
		time.Sleep(10 * time.Minute)
		move(kathmandu)
		time.Sleep(10 * time.Minute)
		move(singapore)
		time.Sleep(12 * time.Hour)
		expect(t, "after three moves", c.rang(), "01T00:10 taxi of 31T23:00, 01T02:00 later")
	})
}

// In Tokyo, the second reminder falls on the instant at which the first rang in Singapore.
func TestSecondReminderSurvivesAMove(t *testing.T) {
	inEachKindOfMove(t, func(t *testing.T, c *cluster, move func(string)) {
		move(singapore)
		c.do(addWithAlarm("bob", "call", "2000-01-01", "10:00", reminding("-PT1H", "PT0S")))
		time.Sleep(70 * time.Minute)

		move(tokyo)
		time.Sleep(12 * time.Hour)
		expect(t, "after the move", c.rang(), "01T01:00 call, 01T01:10 call of 01T01:00")
	})
}

func TestEditedReminderDoesNotRingAgainInTheWest(t *testing.T) {
	inEachKindOfMove(t, func(t *testing.T, c *cluster, move func(string)) {
		move(tokyo)
		c.do(addWithAlarm("bob", "pills", "2000-01-01", "09:30"))
		time.Sleep(40 * time.Minute)
		c.do(patch(2, todo.Fields{Set: todo.FieldRemind, More: &todo.More{Remind: []string{"PT0S", "PT1H"}}}))

		move(singapore)
		time.Sleep(12 * time.Hour)
		expect(t, "after the move", c.rang(), "01T00:30 pills, 01T02:30 pills")
	})
}

// What has never rung does ring in the west: a time that was past, and a time or a reminder that is set after the move.
func TestUnrungReminderRingsInTheWest(t *testing.T) {
	inEachKindOfMove(t, func(t *testing.T, c *cluster, move func(string)) {
		move(tokyo)
		c.do(addWithAlarm("bob", "was past", "2000-01-01", "08:50"))
		c.do(addWithAlarm("bob", "new time", "2000-01-01", "09:30"))
		c.do(addWithAlarm("bob", "new reminder", "2000-01-01", "09:35"))
		time.Sleep(40 * time.Minute)

		move(singapore)
		c.do(patch(3, todo.Fields{Set: todo.FieldTime, More: &todo.More{Time: "09:00"}}))
		c.do(patch(4, todo.Fields{Set: todo.FieldRemind, More: &todo.More{Remind: []string{"-PT15M"}}}))
		time.Sleep(12 * time.Hour)
		expect(t, "after the move", c.rang(),
			"01T00:30 new time, 01T00:35 new reminder, 01T00:50 was past, 01T01:00 new time, 01T01:20 new reminder")
	})
}

func TestUpgradeMovesNoReminder(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.apply(fsm.NewCommand(fsm.TypeVersion, fsm.Version{ClusterVersion: 9}.Encode()))
		c.asPerson("", fsm.Preference{Name: fsm.TimeZone, Value: kathmandu})
		c.do(addWithAlarm("bob", "skipped", "2000-01-01", "07:15"))
		c.do(addWithAlarm("bob", "noon", "2000-01-01", "12:00"))
		c.do(addWithAlarm("bob", "evening", "2000-01-01", "18:00"))
		c.asPerson("", fsm.Preference{Name: fsm.TimeZone, Value: singapore})
		c.startLeader()
		time.Sleep(5 * time.Hour)

		c.apply(fsm.NewCommand(fsm.TypeVersion, fsm.Version{ClusterVersion: fsm.MaxVersion}.Encode()))
		time.Sleep(12 * time.Hour)
		expect(t, "across the upgrade", c.rang(), "01T04:00 noon, 01T10:00 evening")
	})
}
