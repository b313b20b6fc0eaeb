package reminders

import (
	"fmt"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

func expect(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s: %q, want %q", what, got, want)
	}
}

func TestRingsInTime(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.lead()
		c.do(add("bob", "a", "2000-01-01", "08:00"), add("eve", "b", "2000-01-01", "08:00"), add("bob", "c", "2000-01-01", "00:01"))
		time.Sleep(8*time.Hour - time.Second)
		expect(t, "a second before", c.rang(), "01T00:01 c")
		time.Sleep(time.Second + 200*time.Millisecond)
		expect(t, "right after", c.rang(), "01T00:01 c, 01T08:00 a, 01T08:00 b")
		time.Sleep(48 * time.Hour)
		expect(t, "two days later", c.rang(), "01T00:01 c, 01T08:00 a, 01T08:00 b")
	})
}

// A to-do that is completed, moved or deleted before its alarm does not ring. If it is moved afterwards, it rings once more.
func TestAlarmsFollowEdits(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.lead()
		c.do(add("bob", "done", "2000-01-01", "08:00"), add("bob", "moves", "2000-01-01", "08:00"), add("bob", "deleted", "2000-01-01", "08:00"),
			add("bob", "place", "", "", func(m *todo.More) { m.Remind = []string{"1976-04-01T00:55:45Z"} }), add("bob", "title", "2000-01-01", "08:00"))
		time.Sleep(8*time.Hour - time.Second)
		c.do(patch(1, todo.Fields{Set: todo.FieldDone, Done: true}), todo.Op{Kind: todo.Delete, List: "bob", ID: 3})
		time.Sleep(time.Second)
		c.do(patch(5, todo.Fields{Set: todo.FieldTitle, Title: "renamed"}))
		time.Sleep(time.Hour)
		c.do(patch(2, todo.Fields{Set: todo.FieldDate, Date: "2000-01-02"}))
		time.Sleep(72 * time.Hour)
		if got := c.rang(); got != "01T08:00 moves, 01T08:00 renamed, 02T08:00 moves" && got != "01T08:00 moves, 01T08:00 title, 02T08:00 moves" {
			t.Errorf("the alarms %q rang, want the moved to-do on both days and the renamed one on the first", got)
		}
	})
}

// A daily to-do that nobody completes rings each day. After the list moved to Tokyo, where it is past eight already, it rings for
// that day at once, and then at eight there.
func TestRepeatsRingEachDay(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.lead()
		c.do(add("bob", "pill", "2000-01-01", "08:00", func(m *todo.More) { m.Repeat = "FREQ=DAILY" }))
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
		c.lead()
		c.do(add("bob", "a", "2000-01-01", ""), add("bob", "b", "2000-01-02", ""))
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
		c.do(add("bob", "a", "2000-01-01", "08:00"), add("bob", "old", "2000-01-01", "01:00"))
		time.Sleep(8*time.Hour + 20*time.Minute)
		for range 3 {
			c.lead()
			time.Sleep(time.Second)
			expect(t, "at 8:20", c.rang(), "01T08:20 a of 01T08:00, 01T08:20 old of 01T01:00")
			c.end()
		}
	})
}

// A large forward clock jump is not trusted at once. A backward jump repeats no alarm.
func TestClockJumps(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.do(add("bob", "a", "2000-01-01", "02:00"), add("bob", "b", "2000-01-01", "05:00"))
		c.lead()
		time.Sleep(time.Hour)
		c.skew.Store(int64(2 * time.Hour))
		time.Sleep(55 * time.Second)
		c.skew.Store(int64(0))
		time.Sleep(time.Minute)
		expect(t, "after a short jump", c.rang(), "")
		c.skew.Store(int64(2 * time.Hour))
		time.Sleep(2 * time.Minute)
		expect(t, "after a jump that stays", c.rang(), "01T03:03 a of 01T02:00")
		c.skew.Store(int64(0))
		time.Sleep(24 * time.Hour)
		expect(t, "after it is set back", c.rang(), "01T03:03 a of 01T02:00, 01T05:00 b")
	})
}

// While the cluster refuses commands, alarms wait.
func TestRefusedAlarmsRingLater(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.do(add("bob", "a", "2000-01-01", "02:00"))
		c.refuse.Store(true)
		c.lead()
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
				ops[j] = add("one", "x", "2000-01-01", "08:00")
				if i%3 == 0 {
					ops[j] = add(fmt.Sprint("list", i, "-", j), "x", "2000-01-01", "08:00")
				}
			}
			c.do(ops...)
		}
		c.lead()
		time.Sleep(8*time.Hour + 2*time.Second)
		c.rang()
		rang := 0
		if err := c.replica.Read(func(v *fsm.View) {
			changes, _, _ := v.Changes("", 0, 1_000_000, 1<<30)
			for _, change := range changes {
				for _, it := range change.Items {
					if it.Kind == todo.Ring {
						rang++
					}
				}
			}
		}); err != nil || rang != 3000 {
			t.Errorf("%d rang, %v", rang, err)
		}
	})
}
