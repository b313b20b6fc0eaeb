package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// A list gets its first write at version 8, and its second at version 9. The rise itself moves nothing.
func TestWriteGivesAZoneOnlyToAListWithoutOne(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name                 string
		first, owner, second string // the zones of the two writes, and of the owner
		chosen               bool
		want, wantOfTime     string
	}{
		{"a script in UTC", berlin, "", "UTC", zoneNotChosen, berlin, "UTC"},
		{"a journey", berlin, berlin, tokyo, zoneNotChosen, berlin, tokyo},
		{"the owner is elsewhere", tokyo, berlin, berlin, zoneNotChosen, tokyo, berlin},
		{"at home", berlin, berlin, berlin, zoneNotChosen, berlin, ""},
		{"no zone takes the owner's", "", berlin, tokyo, zoneNotChosen, berlin, tokyo},
		{"no zone takes the first", "", "", tokyo, zoneNotChosen, tokyo, ""},
		{"UTC is no first zone", "", "", "Etc/UTC", zoneNotChosen, "", ""},
		{"UTC takes the first", "Etc/UTC", "", tokyo, zoneNotChosen, tokyo, ""},
		{"UTC takes the owner's", "UTC", berlin, "UTC", zoneNotChosen, berlin, "UTC"},
		{"the owner has chosen UTC", "UTC", "UTC", tokyo, zoneNotChosen, "UTC", tokyo},
		{"UTC was chosen for the list", "UTC", berlin, tokyo, zoneChosen, "UTC", ""},
	} {
		for _, person := range []string{"ann", ""} {
			n := newNode(t)
			n.do(versionCommand(8))
			principal := ""
			if person != "" {
				n.addPeople(person)
				principal = hashOf(person)
			}
			write := func(zone string, op todo.Op) Result {
				command := TodoCommand(&todo.Command{Ops: []todo.Op{op}, Zone: zone})
				command.Principal = principal
				return n.do(&command)[0]
			}
			n.account(principal, Preference{TimeZone, c.owner})
			write(c.first, addOp("l", "a"))
			write("", chosenOp("l", c.chosen))

			n.do(versionCommand(9))
			n.wantZone(c.name+", after the rise", "l", c.first, c.chosen)
			added := write(c.second, timedOp("l", "")).Items[0].Entry
			n.wantZone(c.name, "l", c.want, c.chosen)
			if got := added.More.Get().TZ; got != c.wantOfTime {
				t.Errorf("%s: the new time has the zone %q, want %q", c.name, got, c.wantOfTime)
			}
		}
	}
}

func TestSharedListStaysWhenItsOwnerLeavesUTC(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	n.account(hashOf("ann"), Preference{TimeZone, "UTC"})
	n.do(as("ann", shareOp("l", "eve", todo.Write)))
	n.account(hashOf("ann"), Preference{TimeZone, berlin})
	n.do(fromZone(berlin, "ann", addOp("l", "a")))
	n.wantZone("after her write", "l", "UTC", zoneChosen)
	n.flushAndCheck()
}
