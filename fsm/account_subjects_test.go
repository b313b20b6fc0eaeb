package fsm

import (
	"bytes"
	"testing"

	"todod/fsm/todo"
)

const testIssuer = "https://id.example.org"

var testProvider = SetProvider{testIssuer, "a client secret"}

func subjectOf(name string) Subject { return Subject{testIssuer, name} }

// viaProvider signs in with a subject. The session has the secret "via " and that subject.
func viaProvider(subject, link string) SubjectSignIn {
	s := SubjectSignIn{Subject: subjectOf(subject), Session: Credential{Hash: hashOf("via " + subject), Idle: dayMS}}
	if link != "" {
		s.Link = hashOf("link of " + link)
	}
	return s
}

// goldenSubjects links accounts to an identity provider and unlinks them. Some of the commands are refused.
func goldenSubjects(n *node) {
	n.addPeople("ola")
	n.account(Root, testProvider, addPerson("oli", defaultRole), addPerson("oda", defaultRole))
	n.account("", viaProvider("1", "oli"), viaProvider("1", "oda"), viaProvider("2", "oda"),
		viaProvider("1", ""), viaProvider("3", ""))
	n.account(hashOf("via 1"), SetSubject{}, SetSubject{Subject: subjectOf("1"), Password: "p"}, SetSubject{})
	n.account(hashOf("ola"), SetSubject{Subject: subjectOf("2")}, SetSubject{Subject: subjectOf("3"), Name: "ola at home"})
	n.account(Root, SetPerson{Person{ID: idOf("oda"), Link: hashOf("reset of oda"), LinkEnd: 1000}}, SetProvider{})
}

func (n *node) subjectID(name string) string {
	v := n.view()
	defer v.Close()
	return v.Subject(idOf(name)).ID
}

// A subject is a person's ID at an identity provider. It signs in only to the one account that an invitation or a
// session has linked it to. The steps build on each other.
func TestSubjectRules(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann", "bob")
	n.account(hashOf("ann"), addPerson("eve", defaultRole), addPerson("tom", defaultRole))
	n.account(hashOf("bob"), createToken("token", Credential{Person: "bob"}))
	otherIssuer := viaProvider("e", "")
	otherIssuer.Subject.Issuer = "https://other.example.org"
	for i, c := range []struct {
		by   string // the secret of a session or token, Root, or "" for nobody
		cmd  AccountCommand
		want todo.Code
	}{
		// viaProvider takes a subject, and the person whose invitation it uses. An invitation works once.
		{"", viaProvider("e", "eve"), NoSubject}, // there is no provider
		{"bob", testProvider, Forbidden},
		{"ann", testProvider, todo.OK},
		{"", viaProvider("eve", ""), NoSubject}, // nobody is matched by name
		{"", viaProvider("", "eve"), NoSubject},
		{"", viaProvider("e", "eve"), todo.OK},
		{"", viaProvider("x", "eve"), LinkInvalid},
		{"", SignIn{Credential: Credential{Hash: hashOf("late")}, Link: hashOf("link of eve"), Password: "p"}, LinkInvalid},
		{"", viaProvider("e", "tom"), SubjectKnown},
		{"", viaProvider("t", "tom"), todo.OK}, // the refusal left the link unused
		{"", viaProvider("e", ""), todo.OK},
		{"", otherIssuer, NoSubject},

		// Only a valid session links a subject. An empty SetSubject unlinks it.
		{"", SetSubject{Subject: subjectOf("b")}, Forbidden},
		{"token", SetSubject{Subject: subjectOf("b")}, Forbidden},
		{"ended", SetSubject{Subject: subjectOf("b")}, SignedOut},
		{"bob", SetSubject{Subject: subjectOf("e")}, SubjectKnown},
		{"bob", SetSubject{Subject: subjectOf("b")}, todo.OK},
		{"bob", SetSubject{Subject: subjectOf("b"), Password: "new"}, Forbidden}, // he has a password
		{"bob", SetSubject{}, todo.OK},
		{"", viaProvider("b", ""), NoSubject},

		// Eve, in her session "via e", needs a password before she may unlink. A reset unlinks her too.
		{"via e", SetSubject{}, NoPassword},
		{"via e", SetSubject{Subject: subjectOf("t"), Password: "first"}, NoSubject},
		{"via e", SetSubject{Subject: subjectOf("e"), Password: "first"}, todo.OK},
		{"", SignIn{Credential: Credential{Hash: hashOf("eve"), Person: idOf("eve")}, Password: "first"}, todo.OK},
		{"ann", SetPerson{Person{ID: idOf("eve"), Link: hashOf("reset"), LinkEnd: 1000}}, todo.OK},
		{"", viaProvider("e", ""), NoSubject},

		// Signing everybody out deletes the provider, but keeps the subjects. A dismissed person cannot sign in.
		{Root, SignOut{}, todo.OK}, // as after a theft
		{"", viaProvider("t", ""), NoSubject},
		{Root, testProvider, todo.OK},
		{"", viaProvider("t", ""), todo.OK},
		{Root, SetPerson{Person{ID: idOf("tom"), Role: Dismissed}}, todo.OK},
		{"", viaProvider("t", ""), NoSubject},
	} {
		if c.by != "" && c.by != Root {
			c.by = hashOf(c.by)
		}
		if got := n.account(c.by, c.cmd); got != c.want {
			t.Errorf("step %d, %+v: got code %d, want %d", i, c.cmd, got, c.want)
		}
	}
	if got := n.profileOf("eve").Stage; got != Newcomer {
		t.Errorf("eve is at stage %d, want that of a newcomer", got)
	}
}

func TestEndedInvitationLinksNobody(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann")
	eve := addPerson("eve", defaultRole)
	n.account(Root, testProvider, eve)
	n.elapsed += eve.LinkEnd + 1000
	if got := n.account("", viaProvider("e", "eve")); got != LinkInvalid || n.subjectID("eve") != "" {
		t.Errorf("got code %d and the subject %q, want LinkInvalid and none", got, n.subjectID("eve"))
	}
}

// A subject is a person's ID at an identity provider. In a restore, the cluster's subjects win over the backup's.
func TestRestoreKeepsTheSubjectsOfTheCluster(t *testing.T) {
	t.Parallel()
	n, other := newCurrentNode(t), newCurrentNode(t)
	n.addPeople("ann", "bob", "eve")
	n.account(Root, testProvider)
	n.account(hashOf("ann"), SetSubject{Subject: subjectOf("a")})
	n.account(hashOf("bob"), SetSubject{Subject: subjectOf("b")})
	backup := n.backup()
	if bytes.Contains(backup, []byte(testProvider.Value)) {
		t.Error("the backup has the client secret")
	}

	// After the backup ann unlinks her subject, and eve links one. The restore undoes neither.
	n.account(hashOf("ann"), SetSubject{})
	n.account(hashOf("eve"), SetSubject{Subject: subjectOf("e")})
	n.restoreFrom(backup)
	got := [3]string{n.subjectID("ann"), n.subjectID("bob"), n.subjectID("eve")}
	if want := [3]string{"", "b", "e"}; got != want {
		t.Errorf("the same cluster has %q, want %q", got, want)
	}

	// In another cluster tom already has bob's subject, so bob is restored without it.
	other.addPeople("tom")
	other.account(Root, testProvider)
	other.account(hashOf("tom"), SetSubject{Subject: subjectOf("b")})
	other.restoreFrom(backup)
	got = [3]string{other.subjectID("ann"), other.subjectID("bob"), other.subjectID("tom")}
	if want := [3]string{"a", "", "b"}; got != want {
		t.Errorf("another cluster has %q, want %q", got, want)
	}
}
