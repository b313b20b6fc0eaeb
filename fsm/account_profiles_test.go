package fsm

import (
	"strings"
	"testing"
	"time"

	"todod/fsm/todo"
)

func named(person, name string) SetDisplayName {
	return SetDisplayName{Person: idOf(person), Name: name, Key: strings.ToLower(name)}
}

func goldenProfiles(n *node) {
	n.addPeople("pia")
	n.account(Root, addPerson("pat", 0), addPerson("pam", 0), named("pam", "Pam P."))
	n.account("", SetDisplayName{Person: idOf("pat"), Name: "Pat P.", Key: "pat p.", Link: hashOf("link of pat")})
	n.account(hashOf("pia"), named("pia", "Pat P."), named("pia", "Pia P."), Target{ID: "pia", Kind: "push", Address: "https://example.org"},
		Preference{NewsSeen, "2018-12-19T09:00:00Z"})
}

func (n *node) profileOf(name string) Profile {
	v := n.view()
	defer v.Close()
	return v.Profiles()[idOf(name)]
}

func TestDisplayNameRights(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann", "bob", "tom")
	n.account(hashOf("ann"), addPerson("eve", 0), SetPerson{Person{ID: idOf("tom"), Link: hashOf("reset"), LinkEnd: 1000}})
	n.account(hashOf("bob"), SignIn{Credential: Credential{Hash: hashOf("token"), Person: idOf("bob"), Token: true}})
	withLink := func(set SetDisplayName, link string) SetDisplayName { set.Link = hashOf(link); return set }
	for i, c := range []struct {
		by   string
		set  SetDisplayName
		want todo.Code
	}{
		{hashOf("bob"), named("bob", "Robert"), todo.OK},
		{hashOf("bob"), named("bob", "ROBERT"), todo.OK},
		{hashOf("bob"), named("ann", "Annie"), Forbidden},
		{hashOf("token"), named("bob", "Rob"), Forbidden},
		{"", named("bob", "Rob"), Forbidden},
		{hashOf("ann"), named("ann", "Robert"), DisplayNameKnown},
		{hashOf("ann"), named("ann", "Bob"), DisplayNameKnown},
		{hashOf("ann"), named("ann", "ANN"), todo.OK},
		{hashOf("ann"), named("nobody", "Nemo"), NoPerson},
		{"", withLink(named("eve", "Evie"), "link of eve"), todo.OK},
		{"", withLink(named("bob", "Bobby"), "link of eve"), LinkInvalid},
		{"", withLink(named("tom", "Tommy"), "reset"), Forbidden},
		{hashOf("ann"), named("bob", ""), todo.OK},
		{hashOf("ann"), named("ann", "Robert"), todo.OK},
	} {
		if got := n.account(c.by, c.set); got != c.want {
			t.Errorf("step %d, %+v: got code %d, want %d", i, c.set, got, c.want)
		}
	}
}

func TestUpgradeFindsWhoNeverSignedIn(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.do(versionCommand(2))
	n.addPeople("ann", "bob", "tom")
	n.account(hashOf("ann"), addPerson("eve", 0), addPerson("sam", 0), SetPerson{Person{ID: idOf("sam"), Role: Dismissed}},
		SetPerson{Person{ID: idOf("tom"), Link: hashOf("reset"), LinkEnd: 1000}})
	if n.keysOf(string(tabProfile)) != nil {
		t.Fatal("version 2 has profiles")
	}
	n.do(versionCommand(3))
	for name, want := range map[string]Profile{"ann": {}, "bob": {}, "tom": {}, "sam": {}, "eve": {Stage: Invited, InvitedBy: idOf("ann")}} {
		if got := n.profileOf(name); got != want {
			t.Errorf("%s has %+v, want %+v", name, got, want)
		}
	}
}

func TestRestoreKeepsTheProfilesOfTheCluster(t *testing.T) {
	t.Parallel()
	n, empty := newCurrentNode(t), newCurrentNode(t)
	n.addPeople("ann")
	n.account(hashOf("ann"), named("ann", "Annie"), addPerson("eve", 0))
	backup := n.backup()
	n.account(hashOf("ann"), named("ann", ""))
	n.account("", SignIn{Credential: Credential{Hash: hashOf("eve")}, Link: hashOf("link of eve"), Password: "p"})
	n.restoreFrom(backup)
	if ann, eve := n.profileOf("ann"), n.profileOf("eve"); ann != (Profile{Stage: Newcomer}) || eve.Stage != Newcomer {
		t.Errorf("the same cluster has %+v and %+v", ann, eve)
	}
	empty.restoreFrom(backup)
	if ann, eve := empty.profileOf("ann"), empty.profileOf("eve"); ann.DisplayName != "Annie" || eve.Stage != Invited {
		t.Errorf("a new cluster has %+v and %+v", ann, eve)
	}
}

func TestMessagesHaveThePresentDisplayNames(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "bins")), as("ann", assignTo("l", 1, "bob")))
	n.account(hashOf("ann"), named("ann", "Ann M."))
	v := n.view()
	defer v.Close()
	_, sent := v.Deliverable(&n.waiting("bob")[0], time.UnixMilli(testTime+n.elapsed))
	if len(sent.DisplayNames) != 1 || sent.DisplayNames[sent.Notices[0].By] != "Ann M." {
		t.Errorf("got the names %v for %+v, want Ann's alone", sent.DisplayNames, sent.Notices)
	}
}

func TestMessagesHaveNoDisplayNameThatARestoreMadeAmbiguous(t *testing.T) {
	t.Parallel()
	other, n := newCurrentNode(t), newCurrentNode(t)
	other.addPeople("bob", "eve")
	other.account(hashOf("bob"), named("bob", "Ann"))
	other.account(hashOf("eve"), named("eve", "Evie"))
	n.addPeople("ann")
	n.restoreFrom(other.backup())
	v := n.view()
	defer v.Close()
	if names := v.rows.displayNames(); len(names) != 1 || names["eve"] != "Evie" || n.profileOf("bob").DisplayName != "Ann" {
		t.Errorf("got the names %v, want Eve's alone", names)
	}
}
