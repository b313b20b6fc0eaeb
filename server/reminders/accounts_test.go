package reminders

import (
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

// addPeople creates accounts. The session of a person has their name as its secret.
func (c *cluster) addPeople(names ...string) {
	c.t.Helper()
	for _, name := range names {
		p := fsm.Person{ID: fsm.NewID(), Name: name, Password: "hash"}
		c.apply(fsm.SetPerson{Person: p}.Command(fsm.Root))
		in := fsm.SignIn{Credential: fsm.Credential{Hash: fsm.HashSecret(name), Person: p.ID}, Password: p.Password}
		if res := c.apply(in.Command("")); res.Code != todo.OK {
			c.t.Fatalf("sign in %s: code %d", name, res.Code)
		}
	}
}

// doAs applies an operation of a person.
func (c *cluster) doAs(name string, op todo.Op) {
	c.t.Helper()
	cmd := fsm.TodoCommand(&todo.Command{Ops: []todo.Op{op}})
	cmd.Principal = fsm.HashSecret(name)
	if res := c.apply(cmd); res.Code != todo.OK {
		c.t.Fatalf("the command of %s gave %+v, want OK", name, res)
	}
}

// A new leader reads the lists of all accounts. So does a leader after somebody has set RemindAt.
func TestEverybodysRemindersRing(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.addPeople("admin", "ann", "bob")
		for _, name := range []string{"admin", "ann", "bob"} {
			c.doAs(name, add("l", name, "2000-01-01", "08:00"))
		}
		c.doAs("ann", add("later", "later", "2000-01-01", "10:00"))
		c.doAs("ann", add("deleted", "deleted", "2000-01-01", "08:00"))
		c.doAs("ann", todo.Op{Kind: todo.DeleteList, List: "deleted"})
		c.lead()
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
			c.apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: version + 1}.Encode()})
			c.do(add("bob", "a", "2000-01-01", "08:00"))
			c.lead()
			time.Sleep(time.Hour)
			c.do(todo.Op{Kind: todo.PatchList, List: "bob", To: "rob"})
			time.Sleep(8 * time.Hour)
			expect(t, "after a rename", c.rang(), "01T08:00 a")
		})
	}
}
