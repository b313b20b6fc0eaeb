package fsm

import (
	"fmt"
	"testing"
)

func TestTargetsKeepTheirOwnersIfABackupHasAnotherFirstPerson(t *testing.T) {
	t.Parallel()
	other := newCurrentNode(t)
	other.addPeople("ann")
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
	n.restoreFrom(other.backup())
	check("zoe", `[of token of zoe] "early" "late"`)
	check("ann", `[of ann] "" ""`)
	check("bob", `[of bob] "" ""`)

	n.account(hashOf("token"), SignOut{Hash: hashOf("token")})
	check("zoe", `[of zoe] "early" "late"`)
	n.restoreFrom(own)
	check("zoe", `[of zoe] "early" "late"`)
	check("ann", `[of ann] "" ""`)
	n.flushAndCheck()
}
