package fsm

import (
	"fmt"
	"testing"
)

// The first person of a cluster owns what is stored without an owner. If a restore makes someone else the first person,
// everybody still keeps their own preferences and targets (destinations for messages).
func TestTargetsKeepTheirOwnersIfABackupHasAnotherFirstPerson(t *testing.T) {
	t.Parallel()
	other := newCurrentNode(t)
	other.addPeople("ann")

	// Here zoe is first. She inherits two preferences from before the accounts, and replaces one.
	n := newCurrentNode(t)
	n.account("", Preference{"lists", "early"}, Preference{"filters", "replaced"})
	n.addPeople("zoe", "ann", "bob")
	n.addToken("token", "zoe")
	for _, name := range []string{"zoe", "ann", "bob"} {
		n.account(hashOf(name), Target{ID: "of " + name, Kind: "webhook"})
	}
	n.account(hashOf("token"), Target{ID: "of token", Kind: "webhook"})
	n.account(hashOf("zoe"), Preference{"filters", "late"})
	own := n.backup()

	// check compares the IDs of a person's targets, and their preferences "lists" and "filters".
	check := func(name, want string) {
		t.Helper()
		v := n.view()
		defer v.Close()
		v.As(hashOf(name), testTime)
		var ids []string
		for _, target := range v.Targets() {
			ids = append(ids, target.ID)
			if target.Owner != v.viewer.settingsOwner() {
				t.Errorf("the target %q has the owner %q", target.ID, target.Owner)
			}
		}
		if got := fmt.Sprintf("%v %q %q", ids, v.Preference("lists"), v.Preference("filters")); got != want {
			t.Errorf("%s has %s, want %s", name, got, want)
		}
	}

	// The other backup makes ann the first person.
	n.restoreFrom(other.backup())
	check("zoe", `[of token of zoe] "early" "late"`)
	check("ann", `[of ann] "" ""`)
	check("bob", `[of bob] "" ""`)

	// The token's target still ends with the token.
	n.account(hashOf("token"), SignOut{Hash: hashOf("token")})
	check("zoe", `[of zoe] "early" "late"`)

	// The cluster's own backup makes zoe the first person again.
	n.restoreFrom(own)
	check("zoe", `[of zoe] "early" "late"`)
	check("ann", `[of ann] "" ""`)
	n.flushAndCheck()
}
