package fsm

import (
	"testing"
	"time"

	"todod/fsm/todo"
)

// goldenProfiles sets display names as Root, with an invitation and with a session. One name is already taken.
func goldenProfiles(n *node) {
	n.addPeople("pia")
	n.account(Root, addPerson("pat", defaultRole), addPerson("pam", defaultRole), setDisplayName("pam", "Pam P."))
	n.account("", SetDisplayName{Person: idOf("pat"), Name: "Pat P.", Key: "pat p.", Link: hashOf("link of pat")})
	n.account(hashOf("pia"), setDisplayName("pia", "Pat P."), setDisplayName("pia", "Pia P."),
		Target{ID: "pia", Kind: "push", Address: "https://example.org"},
		Preference{NewsSeen, "2018-12-19T09:00:00Z"})
}

func (n *node) profileOf(name string) Profile {
	v := n.view()
	defer v.Close()
	return v.Profiles()[idOf(name)]
}

// A display name is set by the person's session, by an admin, or with the person's invitation. It must differ from the
// names of all other people. The steps build on each other.
func TestDisplayNameRights(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	// Ann is the admin. Eve has an invitation, tom has a link that resets his password, and bob has a token.
	n.addPeople("ann", "bob", "tom")
	n.account(hashOf("ann"), addPerson("eve", defaultRole),
		SetPerson{Person{ID: idOf("tom"), Link: hashOf("reset"), LinkEnd: 1000}})
	n.account(hashOf("bob"), createToken("token", Credential{Person: "bob"}))
	withLink := func(set SetDisplayName, link string) SetDisplayName { set.Link = hashOf(link); return set }
	for i, c := range []struct {
		by   string // the principal, or "" for an anonymous sender
		set  SetDisplayName
		want todo.Code
	}{
		{hashOf("bob"), setDisplayName("bob", "Robert"), todo.OK},
		{hashOf("bob"), setDisplayName("bob", "ROBERT"), todo.OK},
		{hashOf("bob"), setDisplayName("ann", "Annie"), Forbidden},
		{hashOf("token"), setDisplayName("bob", "Rob"), Forbidden},
		{"", setDisplayName("bob", "Rob"), Forbidden},
		{hashOf("ann"), setDisplayName("ann", "Robert"), DisplayNameKnown}, // bob's display name
		{hashOf("ann"), setDisplayName("ann", "Bob"), DisplayNameKnown},    // bob's account name
		{hashOf("ann"), setDisplayName("ann", "ANN"), todo.OK},
		{hashOf("ann"), setDisplayName("nobody", "Nemo"), NoPerson},
		{"", withLink(setDisplayName("eve", "Evie"), "link of eve"), todo.OK},
		{"", withLink(setDisplayName("bob", "Bobby"), "link of eve"), LinkInvalid},
		{"", withLink(setDisplayName("tom", "Tommy"), "reset"), Forbidden}, // a reset is no invitation
		{hashOf("ann"), setDisplayName("bob", ""), todo.OK},                // frees the name Robert
		{hashOf("ann"), setDisplayName("ann", "Robert"), todo.OK},
	} {
		if got := n.account(c.by, c.set); got != c.want {
			t.Errorf("step %d, %+v: got code %d, want %d", i, c.set, got, c.want)
		}
	}
}

// Version 3 adds profiles. The upgrade marks only eve as invited: sam was dismissed before he signed in, and tom's link
// only resets his password.
func TestUpgradeFindsWhoNeverSignedIn(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.do(versionCommand(2))
	n.addPeople("ann", "bob", "tom")
	n.account(hashOf("ann"), addPerson("eve", defaultRole), addPerson("sam", defaultRole),
		SetPerson{Person{ID: idOf("sam"), Role: Dismissed}},
		SetPerson{Person{ID: idOf("tom"), Link: hashOf("reset"), LinkEnd: 1000}})
	if n.keysOf(string(tabProfile)) != nil {
		t.Fatal("version 2 has profiles")
	}

	n.do(versionCommand(3))
	for name, want := range map[string]Profile{
		"ann": {}, "bob": {}, "tom": {}, "sam": {}, "eve": {Stage: Invited, InvitedBy: idOf("ann")},
	} {
		if got := n.profileOf(name); got != want {
			t.Errorf("%s has %+v, want %+v", name, got, want)
		}
	}
}

// A restore takes a profile from the backup only if the cluster does not have that person.
func TestRestoreKeepsTheProfilesOfTheCluster(t *testing.T) {
	t.Parallel()
	n, empty := newCurrentNode(t), newCurrentNode(t)
	n.addPeople("ann")
	n.account(hashOf("ann"), setDisplayName("ann", "Annie"), addPerson("eve", defaultRole))
	backup := n.backup()

	// After the backup ann clears her display name, and eve uses her invitation. The restore undoes neither.
	n.account(hashOf("ann"), setDisplayName("ann", ""))
	n.account("", SignIn{Credential: Credential{Hash: hashOf("eve")}, Link: hashOf("link of eve"), Password: "p"})
	n.restoreFrom(backup)
	if ann, eve := n.profileOf("ann"), n.profileOf("eve"); ann != (Profile{Stage: Newcomer}) || eve.Stage != Newcomer {
		t.Errorf("the same cluster has %+v and %+v, want two newcomers, and no name for ann", ann, eve)
	}

	empty.restoreFrom(backup)
	if ann, eve := empty.profileOf("ann"), empty.profileOf("eve"); ann.DisplayName != "Annie" || eve.Stage != Invited {
		t.Errorf("a new cluster has %+v and %+v, want Annie and an invited person", ann, eve)
	}
}

func TestMessagesHaveThePresentDisplayNames(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "bins")), as("ann", assignOp("l", 1, "bob")))
	n.account(hashOf("ann"), setDisplayName("ann", "Ann M."))
	v := n.view()
	defer v.Close()
	_, sent := v.Deliverable(&n.waitingFor("bob")[0], time.UnixMilli(testTime+n.elapsed))
	if len(sent.DisplayNames) != 1 || sent.DisplayNames[sent.Notices[0].By] != "Ann M." {
		t.Errorf("got the names %v for %+v, want Ann's alone", sent.DisplayNames, sent.Notices)
	}
}

// A restore brings bob, whose display name is Ann, to a cluster that has the account ann. His profile keeps the name,
// but messages leave it out.
func TestMessagesHaveNoDisplayNameThatARestoreMadeAmbiguous(t *testing.T) {
	t.Parallel()
	other, n := newCurrentNode(t), newCurrentNode(t)
	other.addPeople("bob", "eve")
	other.account(hashOf("bob"), setDisplayName("bob", "Ann"))
	other.account(hashOf("eve"), setDisplayName("eve", "Evie"))
	n.addPeople("ann")
	n.restoreFrom(other.backup())
	v := n.view()
	defer v.Close()
	names := v.rows.displayNames()
	if len(names) != 1 || names["eve"] != "Evie" || n.profileOf("bob").DisplayName != "Ann" {
		t.Errorf("got the names %v, want Eve's alone", names)
	}
}
