package reminders

import (
	"testing"
	"time"

	"todod/deploy/need"
	"todod/fsm"
	"todod/fsm/todo"
)

// Bob gets one summary a day of his due and overdue to-dos, at his chosen time in Tokyo (UTC+9). The test begins at
// 09:00 on 1 January there. A delivery reads "DAY and TIME in UTC, TARGET, ITEM+ITEM...".
func TestDailySummary(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.upgradeToVersion2()
		c.addPeople("ann", "bob")
		c.doAs("ann", todo.Op{Kind: todo.Share, List: "l", To: "bob", May: todo.Write})

		// Only Bob's target "new" gets summaries: "old" takes no notices, and Ann has chosen no time.
		c.asPerson("bob", fsm.Target{ID: "new", Kind: "ntfy", Notices: true}, fsm.Target{ID: "old", Kind: "ntfy"},
			fsm.Preference{Name: fsm.TimeZone, Value: "Asia/Tokyo"}, fsm.Preference{Name: fsm.SummaryAt, Value: "07:00"})
		c.asPerson("ann", fsm.Target{ID: "ann", Kind: "ntfy", Notices: true},
			fsm.Preference{Name: fsm.TimeZone, Value: "Asia/Tokyo"})

		// The summary leaves out to-dos that are later, undated, muted, done, or Ann's.
		for _, op := range []todo.Op{
			dueOn("own", "missed", "1999-06-01", todo.More{}),
			dueOn("own", "all day", "2000-01-02", todo.More{}),
			dueOn("own", "later", "2000-01-09", todo.More{}),
			dueOn("own", "call", "2000-01-01", todo.More{Time: "18:30", TZ: "America/New_York"}),
			dueOn("own", "undated", "", todo.More{}),
			dueOn("muted", "silent", "2000-01-02", todo.More{}),
			dueOn("ann/l", "mine", "2000-01-02", todo.More{Assignee: "bob", Time: "08:00"}),
			{Kind: todo.Add, List: "own", Fields: todo.Fields{Title: "done", Date: "2000-01-02", Done: true}},
		} {
			c.doAs("bob", op)
		}
		c.doAs("ann", dueOn("l", "hers", "2000-01-02", todo.More{Assignee: "ann"}))
		c.doAs("ann", dueOn("private", "secret", "2000-01-02", todo.More{}))
		c.asPerson("bob", fsm.Mute{List: "muted", On: true})
		c.startLeader()
		time.Sleep(23 * time.Hour)
		const first = "01T22:00:00 new due ann/l:mine 08:00+due own:call 08:30+due own:all day+overdue own:missed"
		expect(t, "on 2 January in Tokyo", c.delivered(), first)

		// Neither a new leader nor a later time repeats that day's summary.
		c.stopLeader()
		c.startLeader()
		c.asPerson("bob", fsm.Preference{Name: fsm.SummaryAt, Value: "12:00"})
		time.Sleep(12 * time.Hour)
		expect(t, "with another leader and a later time", c.delivered(), first)

		// Nothing is due at noon on 3 January, so nothing is sent, even when a to-do is added afterwards.
		c.doAs("bob", todo.Op{Kind: todo.DeleteList, List: "own"})
		c.doAs("bob", todo.Op{Kind: todo.Delete, List: "ann/l", ID: 1})
		time.Sleep(17 * time.Hour) // 13:00 on 3 January
		c.doAs("bob", dueOn("own", "new", "2000-01-03", todo.More{}))
		c.stopLeader()
		c.startLeader()
		time.Sleep(time.Hour)
		expect(t, "on an empty day", c.delivered(), first)

		// Of the summaries that were missed without a leader, only today's is sent.
		c.stopLeader()
		time.Sleep(48 * time.Hour)
		c.startLeader()
		time.Sleep(time.Hour)
		expect(t, "after two days without a leader", c.delivered(), first+"\n05T05:00:00 new overdue own:new")
	})
}

// In 2000, the clocks of Berlin went from 2:00 to 3:00 on 26 March.
func TestSummaryWithoutAccountsWhenClocksChange_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	inCluster(t, func(c *cluster) {
		c.skew.Store(int64(time.Until(time.Date(2000, 3, 24, 0, 0, 0, 0, time.UTC)))) // so day 03 of the attempts is 26 March
		time.Sleep(12 * time.Hour)
		c.upgradeToVersion2()
		c.do(dueOn("l", "a", "2000-03-01", todo.More{}))
		c.startLeader()
		c.asPerson("", fsm.Target{ID: "t", Kind: "ntfy", Notices: true},
			fsm.Preference{Name: fsm.TimeZone, Value: "Europe/Berlin"}, fsm.Preference{Name: fsm.SummaryAt, Value: "02:30"})
		time.Sleep(72 * time.Hour)
		c.asPerson("", fsm.Preference{Name: fsm.SummaryAt})
		time.Sleep(24 * time.Hour)
		expect(t, "summaries", c.delivered(), "02T01:30:00 t overdue l:a\n03T01:30:00 t overdue l:a\n04T00:30:00 t overdue l:a")
	})
}

// The to-dos a, b and c are snoozed until 01:00, 02:00 and 03:00. Each is sent once, as soon as a leader can record it.
func TestSnoozeRingsThroughChangesOfLeader(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.upgradeToVersion2()
		c.addWebhook("t", "https://example.org")
		c.do(dueOn("l", "a", "", todo.More{}), dueOn("l", "b", "", todo.More{}), dueOn("l", "c", "", todo.More{}))
		c.startLeader()
		for id := range uint64(3) {
			c.asPerson("", fsm.Snooze{List: "l", ID: id + 1, Until: time.Now().Add(time.Duration(id+1) * time.Hour).UnixMilli()})
		}

		// No node leads from 01:30 to 02:30, so b is late.
		time.Sleep(90 * time.Minute)
		c.stopLeader()
		time.Sleep(time.Hour)
		c.startLeader()
		time.Sleep(time.Minute)

		// The cluster refuses commands until just before 03:01, so c is late.
		c.refuse.Store(true)
		time.Sleep(30*time.Minute - time.Millisecond)
		c.refuse.Store(false)
		time.Sleep(time.Hour)
		expect(t, "reminders", c.delivered(), "01T01:00:00 t a\n01T02:30:00 t b\n01T03:01:00 t c")
	})
}
