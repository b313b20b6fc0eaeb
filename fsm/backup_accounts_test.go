package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// nodeWithAccounts is a node with the lists of three people.
func nodeWithAccounts(t *testing.T) *node {
	n := newNode(t)
	n.addPeople("ann", "bob", "eve")
	n.do(as("ann", addOp("shopping", "milk")), as("bob", addOp("shopping", "beer")),
		as("eve", addOp("diary", "secret")), as("eve", addOp("gone", "x")))
	n.do(as("ann", shareOp("shopping", "bob", todo.Write)), as("eve", shareOp("gone", "ann", todo.Read)))
	n.do(as("eve", deleteListOp("gone")))
	n.account(hashOf("ann"), Mute{"shopping", true})
	n.account(hashOf("bob"), Mute{"ann/shopping", true}, Preference{"lists", "of bob"})
	return n
}

// settings returns what a person has set: a preference, and whether a list is muted.
func (n *node) settings(name, list string) string {
	v := n.view()
	defer v.Close()
	v.As(hashOf(name), 0)
	return fmt.Sprint(v.Preference("lists"), " ", v.Muted(list))
}

// describePeople returns the names, roles and passwords of all people.
func (n *node) describePeople() (all string) {
	v := n.view()
	defer v.Close()
	for _, p := range v.People() {
		all += fmt.Sprintf("%s:%s:%s ", p.Name, p.Role, p.Password)
	}
	return all
}

// A backup alone is enough to build a cluster with the same people on new machines.
func TestRestoreAccountsInNewCluster(t *testing.T) {
	file := nodeWithAccounts(t).backup()
	for _, secret := range []string{hashOf("ann"), hashOf("link of ann")} {
		if bytes.Contains(file, []byte(secret)) {
			t.Error("the backup holds a session or a link")
		}
	}

	// Accounts and passwords come back, but sessions do not.
	n := newNode(t)
	if code := n.restoreAs("", file); code != todo.OK {
		t.Fatalf("the restore in a new cluster gave code %d, want OK", code)
	}
	want := "ann:admin:password of ann bob:member:password of bob eve:member:password of eve "
	if got := n.describePeople(); got != want {
		t.Errorf("people are %q, want %q", got, want)
	}
	if n.titlesFor("ann", "shopping") != "signed out" {
		t.Error("the old session is valid")
	}
	for _, name := range []string{"ann", "bob", "eve"} {
		if code := n.signInAgain(name); code != todo.OK {
			t.Errorf("%s signs in with code %d, want OK", name, code)
		}
	}

	// Each person has their preference and their muted lists. Both had muted ann's list, and only bob has a preference.
	got := n.settings("ann", "shopping") + ", " + n.settings("bob", "ann/shopping") + ", " +
		n.settings("bob", "shopping")
	if want := " true, of bob true, of bob false"; got != want {
		t.Errorf("their settings are %q, want %q", got, want)
	}

	// Lists keep their owners and shares, even in the trash. "-" means that the person does not see the list.
	n.do(as("eve", todo.Op{Kind: todo.UntrashList, List: "gone"}))
	for _, c := range []struct{ who, list, want string }{
		{"ann", "shopping", "milk"}, {"bob", "shopping", "beer"}, {"bob", "ann/shopping", "milk"},
		{"eve", "diary", "secret"}, {"ann", "eve/gone", "x"}, {"ann", "eve/diary", "-"},
	} {
		if got := n.titlesFor(c.who, c.list); got != c.want {
			t.Errorf("%s sees %q in %s, want %q", c.who, got, c.list, c.want)
		}
	}
	n.flushAndCheck()
}

// A restore does not bring back old passwords, nor anybody who was dismissed. It brings back preferences, and deletes none.
func TestRestoreKeepsAccounts(t *testing.T) {
	n := nodeWithAccounts(t)
	file := n.backup()

	// After the backup the accounts change. Ann takes the name bob, so her list becomes bob/shopping. The test still
	// calls each session by the person's original name.
	n.account(hashOf("bob"), SetPerson{Person{ID: idOf("bob"), Password: "new"}})
	n.account(hashOf("ann"), SetPerson{Person{ID: idOf("eve"), Role: Dismissed}})
	n.account(hashOf("ann"), SetPerson{Person{ID: idOf("bob"), Name: "rob"}}, SetPerson{Person{ID: idOf("ann"), Name: "bob"}})
	n.addPeople("dan")
	n.do(as("dan", addOp("new", "x")))
	n.account(hashOf("dan"), Preference{"lists", "of dan"})
	n.account(hashOf("bob"), Preference{"lists", "changed"})
	before := n.describePeople()

	// Only the admin may restore.
	for who, want := range map[string]todo.Code{"nobody": SignedOut, "bob": Forbidden, "ann": todo.OK} {
		if code := n.restoreAs(hashOf(who), file); code != want {
			t.Errorf("a restore by %s: got %d, want %d", who, code, want)
		}
	}
	if got := n.describePeople(); got != before {
		t.Errorf("people were %q and are %q", before, got)
	}

	// Dan keeps his preference. Bob gets back the preference from the backup, and the list is still muted.
	got := n.settings("dan", "new") + ", " + n.settings("bob", "bob/shopping")
	if want := "of dan false, of bob true"; got != want {
		t.Errorf("their settings are %q, want %q", got, want)
	}

	// The lists are those of the backup, so dan's is gone. The admin sees the list of the dismissed eve.
	for _, c := range []struct{ who, list, want string }{
		{"ann", "shopping", "milk"}, {"bob", "bob/shopping", "milk"}, {"ann", "eve/diary", "secret"},
		{"eve", "diary", "signed out"}, {"dan", "new", "-"},
	} {
		if got := n.titlesFor(c.who, c.list); got != c.want {
			t.Errorf("%s sees %q in %s, want %q", c.who, got, c.list, c.want)
		}
	}
	n.flushAndCheck()
}

// The cluster and the backup each have an ann, with different IDs. They stay two people: the backup's becomes ann-2.
func TestRestoreRenamesPeople(t *testing.T) {
	file := nodeWithAccounts(t).backup()
	n := newNode(t)
	add := addPerson("ann", Admin)
	add.ID = idOf("zoe")
	n.account("", add,
		SignIn{Credential: Credential{Hash: hashOf("other ann")}, Link: add.Link, Password: "of the other ann"})
	n.do(as("other ann", addOp("mine", "x")))
	if code := n.restoreAs(hashOf("other ann"), file); code != todo.OK {
		t.Fatalf("the restore by the other ann gave code %d, want OK", code)
	}
	want := "ann:admin:of the other ann ann-2:admin:password of ann " +
		"bob:member:password of bob eve:member:password of eve "
	if got := n.describePeople(); got != want {
		t.Errorf("people are %q, want %q", got, want)
	}

	// Only the backup's ann sees the restored list ("-" stands for no list). The other can make her own.
	n.signInAgain("ann")
	got := n.titlesFor("ann", "shopping") + n.titlesFor("other ann", "shopping") +
		n.titlesFor("other ann", "ann-2/shopping")
	if got != "milk--" {
		t.Errorf("they see %q, want milk--", got)
	}
	n.do(as("other ann", addOp("shopping", "her own")))
	if got := n.titlesFor("ann", "shopping") + ", " + n.titlesFor("other ann", "shopping"); got != "milk, her own" {
		t.Errorf("they see %q, want milk and her own", got)
	}

	// The new name is reported, and recorded in the audit log.
	v := n.view()
	defer v.Close()
	v.As(Root, 0)
	if names := v.NewNames(); len(names) != 1 || names["ann"] != "ann-2" {
		t.Errorf("the new names are %v, want ann-2 for ann", names)
	}
	log, _ := v.Audit(0, 2) // newest first
	hasRename := log[0].Action == AuditRename && log[0].Person == "ann-2" && log[0].Of == "ann"
	hasRestore := log[1].Action == AuditRestore && log[1].Who == "ann"
	if !hasRename || !hasRestore {
		t.Errorf("the audit ends with %+v, want the rename after ann's restore", log)
	}
	n.flushAndCheck()
}

// The records that a restore adds to a full audit log replace the oldest ones.
func TestRestoreKeepsAuditLogBounded(t *testing.T) {
	n := newNode(t)
	namesake := addPerson("ann", Admin) // makes the restore add a second record, for the rename
	namesake.ID = idOf("zoe")
	n.account("", namesake)
	note := Note{AuditBackup, ""}.Command(Root)
	n.do(slices.Repeat([]*machine.Command{&note}, maxAudit)...)
	if code := n.restoreAs(Root, nodeWithAccounts(t).backup()); code != todo.OK {
		t.Fatalf("restore: got code %d, want OK", code)
	}
	n.do(&note)
	n.flushAndCheck()
	v := n.view()
	defer v.Close()
	log, _ := v.Audit(0, 2*maxAudit)
	if newest, oldest := log[0].Seq, log[len(log)-1].Seq; len(log) != maxAudit || newest-oldest != maxAudit-1 {
		t.Errorf("got %d audit records from %d to %d, want the newest %d", len(log), oldest, newest, maxAudit)
	}
}
