package reminders

import (
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// A new leader reads the lists of all accounts, so everybody's reminders ring, but none of a deleted list. When Bob
// changes his default reminder time, the leader keeps the alarms of the others.
func TestEverybodysRemindersRing(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.addPeople("admin", "ann", "bob")
		for _, name := range []string{"admin", "ann", "bob"} {
			c.doAs(name, addWithAlarm("l", name, "2000-01-01", "08:00"))
		}
		c.doAs("ann", addWithAlarm("later", "later", "2000-01-01", "10:00"))
		c.doAs("ann", addWithAlarm("deleted", "deleted", "2000-01-01", "08:00"))
		c.doAs("ann", todo.Op{Kind: todo.DeleteList, List: "deleted"})

		c.startLeader()
		time.Sleep(9 * time.Hour)
		const first = "01T08:00 admin, 01T08:00 ann, 01T08:00 bob"
		expect(t, "with a new leader", c.rang(), first)

		c.apply(fsm.Preference{Name: fsm.RemindAt, Value: "07:30"}.Command(fsm.HashSecret("bob")))
		time.Sleep(2 * time.Hour)
		expect(t, "after Bob's preference", c.rang(), first+", 01T10:00 later")
	})
}

func TestRenamedListRings(t *testing.T) {
	for version := range uint64(fsm.MaxVersion) {
		inCluster(t, func(c *cluster) {
			c.apply(machine.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{ClusterVersion: version + 1}.Encode()})
			c.do(addWithAlarm("bob", "a", "2000-01-01", "08:00"))
			c.startLeader()
			time.Sleep(time.Hour)
			c.do(todo.Op{Kind: todo.PatchList, List: "bob", To: "rob"})
			time.Sleep(8 * time.Hour)
			expect(t, "after a rename", c.rang(), "01T08:00 a")
		})
	}
}
