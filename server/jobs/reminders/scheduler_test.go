package reminders

import (
	"fmt"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

func TestRingsInTime(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.startLeader()
		c.do(addWithAlarm("bob", "a", "2000-01-01", "08:00"), addWithAlarm("eve", "b", "2000-01-01", "08:00"),
			addWithAlarm("bob", "c", "2000-01-01", "00:01"))
		time.Sleep(8*time.Hour - time.Second)
		expect(t, "a second before", c.rang(), "01T00:01 c")
		time.Sleep(time.Second + 200*time.Millisecond)
		expect(t, "right after", c.rang(), "01T00:01 c, 01T08:00 a, 01T08:00 b")
		time.Sleep(48 * time.Hour)
		expect(t, "two days later", c.rang(), "01T00:01 c, 01T08:00 a, 01T08:00 b")
	})
}

// A to-do that is completed or deleted before its alarm does not ring. A to-do that is moved after its alarm rings once
// more, and a renamed one does not.
func TestAlarmsFollowEdits(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.startLeader()
		const doneID, movedID, deletedID, renamedID = 1, 2, 3, 5
		longAgo := func(m *todo.More) { m.Remind = []string{"1976-04-01T00:55:45Z"} }
		c.do(
			addWithAlarm("bob", "done", "2000-01-01", "08:00"),
			addWithAlarm("bob", "moves", "2000-01-01", "08:00"),
			addWithAlarm("bob", "deleted", "2000-01-01", "08:00"),
			addWithAlarm("bob", "place", "", "", longAgo), // never rings
			addWithAlarm("bob", "title", "2000-01-01", "08:00"),
		)

		time.Sleep(8*time.Hour - time.Second)
		c.do(patch(doneID, todo.Fields{Set: todo.FieldDone, Done: true}), todo.Op{Kind: todo.Delete, List: "bob", ID: deletedID})
		time.Sleep(time.Second)
		c.do(patch(renamedID, todo.Fields{Set: todo.FieldTitle, Title: "renamed"}))
		time.Sleep(time.Hour)
		c.do(patch(movedID, todo.Fields{Set: todo.FieldDate, Date: "2000-01-02"}))
		time.Sleep(72 * time.Hour)

		// The rename came at the very moment of the alarm, so either title may have rung.
		got := c.rang()
		if got != "01T08:00 moves, 01T08:00 renamed, 02T08:00 moves" &&
			got != "01T08:00 moves, 01T08:00 title, 02T08:00 moves" {
			t.Errorf("the alarms %q rang, want the moved to-do on both days and the renamed one on the first", got)
		}
	})
}

// A daily to-do that nobody completes rings each day. After the list moved to Tokyo, where it is past eight already, it
// rings for that day at once, and then at eight there.
func TestRepeatsRingEachDay(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.startLeader()
		c.do(addWithAlarm("bob", "pill", "2000-01-01", "08:00", func(m *todo.More) { m.Repeat = "FREQ=DAILY" }))
		time.Sleep(72 * time.Hour)
		expect(t, "three days", c.rang(), "01T08:00 pill, 02T08:00 pill, 03T08:00 pill")
		zoned := todo.Command{Zone: "Asia/Tokyo", Ops: []todo.Op{{Kind: todo.Add, List: "bob", Fields: todo.Fields{Title: "x"}}}}
		c.apply(fsm.TodoCommand(&zoned))
		time.Sleep(24 * time.Hour)
		expect(t, "in Tokyo", c.rang(), "01T08:00 pill, 02T08:00 pill, 03T08:00 pill, 04T00:00 pill of 03T23:00, 04T23:00 pill")
	})
}

// To-dos without a time ring at nine, or at the time that the list's owner chose. A new time takes effect at once.
func TestRingsInTheMorning(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.startLeader()
		c.do(addWithAlarm("bob", "a", "2000-01-01", ""), addWithAlarm("bob", "b", "2000-01-02", ""))
		time.Sleep(24 * time.Hour)
		expect(t, "by default", c.rang(), "01T09:00 a")
		c.apply(fsm.Preference{Name: fsm.RemindAt, Value: "07:30"}.Command(""))
		time.Sleep(24 * time.Hour)
		expect(t, "as set", c.rang(), "01T09:00 a, 02T07:30 b")
	})
}

// Alarms that passed without a leader ring once, with their own time. A leader that takes over repeats none.
func TestLateAlarms(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.do(addWithAlarm("bob", "a", "2000-01-01", "08:00"), addWithAlarm("bob", "old", "2000-01-01", "01:00"))
		time.Sleep(8*time.Hour + 20*time.Minute)
		for range 3 {
			c.startLeader()
			time.Sleep(time.Second)
			expect(t, "at 8:20", c.rang(), "01T08:20 a of 01T08:00, 01T08:20 old of 01T01:00")
			c.stopLeader()
		}
	})
}

// A large forward clock jump is not trusted at once. A backward jump repeats no alarm.
func TestClockJumps(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.do(addWithAlarm("bob", "a", "2000-01-01", "02:00"), addWithAlarm("bob", "b", "2000-01-01", "05:00"))
		c.startLeader()
		time.Sleep(time.Hour)

		// At 01:00 the clock jumps past the first alarm, but returns within a minute.
		c.skew.Store(int64(2 * time.Hour))
		time.Sleep(55 * time.Second)
		c.skew.Store(int64(0))
		time.Sleep(time.Minute)
		expect(t, "after a short jump", c.rang(), "")

		// The same jump lasts, so the alarm of 02:00 rings late.
		c.skew.Store(int64(2 * time.Hour))
		time.Sleep(2 * time.Minute)
		expect(t, "after a jump that stays", c.rang(), "01T03:03 a of 01T02:00")

		// The clock goes back, and passes 02:00 again.
		c.skew.Store(int64(0))
		time.Sleep(24 * time.Hour)
		expect(t, "after it is set back", c.rang(), "01T03:03 a of 01T02:00, 01T05:00 b")
	})
}

// While the cluster refuses commands, alarms wait.
func TestRefusedAlarmsRingLater(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.do(addWithAlarm("bob", "a", "2000-01-01", "02:00"))
		c.refuse.Store(true)
		c.startLeader()
		time.Sleep(2*time.Hour + 5*time.Minute)
		expect(t, "refused", c.rang(), "")
		c.refuse.Store(false)
		time.Sleep(2 * time.Second)
		expect(t, "accepted", c.rang(), "01T02:05 a of 01T02:00")
	})
}

// Thousands of alarms of one minute, in one list and in many, all ring within seconds.
func TestManyAlarms(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for i := range 30 {
			ops := make([]todo.Op, 100)
			for j := range ops {
				ops[j] = addWithAlarm("one", "x", "2000-01-01", "08:00")
				if i%3 == 0 { // a third of the to-dos get a list each
					ops[j] = addWithAlarm(fmt.Sprint("list", i, "-", j), "x", "2000-01-01", "08:00")
				}
			}
			c.do(ops...)
		}

		c.startLeader()
		time.Sleep(8*time.Hour + 2*time.Second)
		c.rang() // waits until the leader is idle

		rang := 0
		err := c.replica.Read(func(v *fsm.View) {
			changes, _, _ := v.Changes("", 0, 1_000_000, 1<<30) // the whole history of all lists
			for _, change := range changes {
				for _, it := range change.Items {
					if it.Kind == todo.Ring {
						rang++
					}
				}
			}
		})
		if err != nil || rang != 3000 {
			t.Errorf("%d alarms rang, %v, want 3000", rang, err)
		}
	})
}
