package fsm

import (
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// An invited person has the same name as an account in a backup. The restore removes the invitation, unless it was
// used, its person owns a list, or the cluster's version is below 6. In those cases the backup's account becomes
// NAME-2.
func TestInvitationYieldsToTheBackup(t *testing.T) {
	file := nodeWithAccounts(t).backup() // of ann, bob and eve
	invite := func(n *node, name string) {
		n.account(Root, SetPerson{Person{ID: idOf("new" + name), Name: name,
			Link: hashOf("new link of " + name), LinkEnd: 1e9}})
	}
	accept := func(n *node, name string) todo.Code {
		return n.account("", SignIn{Credential: Credential{Hash: hashOf("new " + name)},
			Link: hashOf("new link of " + name), Password: "new"})
	}
	for _, c := range []struct {
		name            string
		version         uint64
		prepare         func(n *node)
		people, removed string // the accounts after the restore, and the invitations that it removed
	}{
		{"the first person", 6, func(n *node) { invite(n, "ann") }, "ann bob eve", "ann"},
		{"with a preference from before", 6, func(n *node) { n.account("", Preference{"lists", "x"}); invite(n, "ann") },
			"ann bob eve", "ann"},
		{"two, and one with a free name", 6, func(n *node) { invite(n, "ann"); invite(n, "bob"); invite(n, "dan") },
			"ann bob dan eve", "ann bob"},
		{"beside an admin", 6, func(n *node) { n.addPeople("dan"); invite(n, "bob") }, "ann bob dan eve", "bob"},
		{"it was used", 6, func(n *node) { invite(n, "ann"); accept(n, "ann") }, "ann ann-2 bob eve", ""},
		{"it was used, and the password reset", 6,
			func(n *node) { n.addPeople("dan"); invite(n, "bob"); accept(n, "bob"); invite(n, "bob") },
			"ann bob bob-2 dan eve", ""},
		{"the first person owns a list", 6, func(n *node) { n.do(addCommand("home", "x")); invite(n, "ann") },
			"ann ann-2 bob eve", ""},
		{"version 5", 5, func(n *node) { invite(n, "ann") }, "ann ann-2 bob eve", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := newNode(t)
			n.do(versionCommand(c.version))
			c.prepare(n)
			if code := n.restoreAs(Root, file); code != todo.OK {
				t.Fatalf("the restore gave code %d, want OK", code)
			}
			v := n.view()
			var people []string
			for _, p := range v.People() {
				people = append(people, strings.Clone(p.Name))
			}
			removed := v.RemovedInvitations()
			v.Close()
			slices.Sort(people)
			if strings.Join(people, " ") != c.people || strings.Join(removed, " ") != c.removed {
				t.Fatalf("got the people %q and removed invitations %q, want %q and %q",
					people, removed, c.people, c.removed)
			}

			// A removed invitation no longer works, and the backup's person signs in with their old password.
			for _, name := range removed {
				if code := accept(n, name); code != LinkInvalid {
					t.Errorf("the link of %s gives code %d, want LinkInvalid", name, code)
				}
				if code := n.signInAgain(name); code != todo.OK || n.titlesFor(name, "ann/shopping") != "milk" {
					t.Errorf("%s signs in with %d, and sees %q", name, code, n.titlesFor(name, "ann/shopping"))
				}
			}
			n.flushAndCheck()
		})
	}
}
