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

func goldenSubjects(n *node) {
	n.addPeople("ola")
	n.account(Root, testProvider, addPerson("oli", defaultRole), addPerson("oda", defaultRole))
	n.account("", viaProvider("1", "oli"), viaProvider("1", "oda"), viaProvider("2", "oda"), viaProvider("1", ""), viaProvider("3", ""))
	n.account(hashOf("via 1"), SetSubject{}, SetSubject{Subject: subjectOf("1"), Password: "p"}, SetSubject{})
	n.account(hashOf("ola"), SetSubject{Subject: subjectOf("2")}, SetSubject{Subject: subjectOf("3"), Name: "ola at home"})
	n.account(Root, SetPerson{Person{ID: idOf("oda"), Link: hashOf("reset of oda"), LinkEnd: 1000}}, SetProvider{})
}

func (n *node) subjectID(name string) string {
	v := n.view()
	defer v.Close()
	return v.Subject(idOf(name)).ID
}

func TestSubjectRules(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann", "bob")
	n.account(hashOf("ann"), addPerson("eve", defaultRole), addPerson("tom", defaultRole))
	n.account(hashOf("bob"), SignIn{Credential: Credential{Hash: hashOf("token"), Person: idOf("bob"), Token: true}})
	otherIssuer := viaProvider("e", "")
	otherIssuer.Subject.Issuer = "https://other.example.org"
	for i, c := range []struct {
		by   string
		cmd  AccountCommand
		want todo.Code
	}{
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

		{"", SetSubject{Subject: subjectOf("b")}, Forbidden},
		{"token", SetSubject{Subject: subjectOf("b")}, Forbidden},
		{"ended", SetSubject{Subject: subjectOf("b")}, SignedOut},
		{"bob", SetSubject{Subject: subjectOf("e")}, SubjectKnown},
		{"bob", SetSubject{Subject: subjectOf("b")}, todo.OK},
		{"bob", SetSubject{Subject: subjectOf("b"), Password: "new"}, Forbidden}, // he has a password
		{"bob", SetSubject{}, todo.OK},
		{"", viaProvider("b", ""), NoSubject},

		{"via e", SetSubject{}, NoPassword},
		{"via e", SetSubject{Subject: subjectOf("t"), Password: "first"}, NoSubject},
		{"via e", SetSubject{Subject: subjectOf("e"), Password: "first"}, todo.OK},
		{"", SignIn{Credential: Credential{Hash: hashOf("eve"), Person: idOf("eve")}, Password: "first"}, todo.OK},
		{"ann", SetPerson{Person{ID: idOf("eve"), Link: hashOf("reset"), LinkEnd: 1000}}, todo.OK},
		{"", viaProvider("e", ""), NoSubject},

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
		t.Errorf("got code %d and the subject %q", got, n.subjectID("eve"))
	}
}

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
	n.account(hashOf("ann"), SetSubject{})
	n.account(hashOf("eve"), SetSubject{Subject: subjectOf("e")})
	n.restoreFrom(backup)
	if got := [3]string{n.subjectID("ann"), n.subjectID("bob"), n.subjectID("eve")}; got != [3]string{"", "b", "e"} {
		t.Errorf("the same cluster has %q", got)
	}
	other.addPeople("tom")
	other.account(Root, testProvider)
	other.account(hashOf("tom"), SetSubject{Subject: subjectOf("b")})
	other.restoreFrom(backup)
	if got := [3]string{other.subjectID("ann"), other.subjectID("bob"), other.subjectID("tom")}; got != [3]string{"a", "", "b"} {
		t.Errorf("another cluster has %q", got)
	}
}
