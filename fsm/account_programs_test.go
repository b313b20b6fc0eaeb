package fsm

import (
	"bytes"
	"testing"

	"todod/fsm/todo"
)

func addProgram(name string) SetPerson {
	return SetPerson{Person{ID: idOf(name), Name: name, Role: Program}}
}

func goldenPrograms(n *node) {
	n.account(Root, addProgram("robot"), tokenFor("robot", "of the robot", ForLists))
}

// newProgramNode returns a node with the admin ann, the member eve and the program robot, whose token is "token".
func newProgramNode(t *testing.T) *node {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	n.want(todo.OK, new(addProgram("robot").Command(hashOf("ann"))))
	n.want(todo.OK, new(tokenFor("robot", "token", ForLists).Command(Root)))
	return n
}

func TestProgramNeverSignsIn(t *testing.T) {
	n := newProgramNode(t)
	n.account(Root, SetProvider{Issuer: "https://id.example", Value: "provider"})
	robot := idOf("robot")
	session := Credential{Hash: hashOf("session"), Person: robot}
	subject := Subject{Issuer: "https://id.example", ID: "7"}
	ann, token := hashOf("ann"), hashOf("token")

	for _, c := range []struct {
		name      string
		principal string
		command   AccountCommand
		want      todo.Code
	}{
		{"a reset", Root, SetPerson{Person{ID: robot, Link: hashOf("link"), LinkEnd: 1000}}, IsProgram},
		{"a password from root", Root, SetPerson{Person{ID: robot, Password: "p"}}, IsProgram},
		{"a password from its token", token, SetPerson{Person{ID: robot, Password: "p"}}, Forbidden},
		{"the role member", ann, SetPerson{Person{ID: robot, Role: Plain}}, IsProgram},
		{"the role admin", Root, SetPerson{Person{ID: robot, Role: Admin}}, IsProgram},
		{"a new program with a link", Root, addPerson("other", Program), IsProgram},
		{"a new program with a password", Root, SetPerson{Person{ID: idOf("x"), Name: "x", Role: Program, Password: "p"}}, IsProgram},
		{"a session from root", Root, SignIn{Credential: session}, IsProgram},
		{"a session from its token", token, SignIn{Credential: session}, IsProgram},
		{"a session by a password", "", SignIn{Credential: session, Password: "p"}, SignedOut},
		{"a session by no password", "", SignIn{Credential: session}, IsProgram},
		{"a subject", token, SetSubject{Subject: subject}, Forbidden},
		{"a session by a subject", "", SubjectSignIn{Subject: subject, Session: session}, NoSubject},
		{"a token from an admin", ann, tokenFor("robot", "second", ForLists), IsProgram},
		{"a token from its token", token, tokenFor("robot", "second", ForLists), IsProgram},
		{"a token for backups", Root, tokenFor("robot", "second", ForBackups), IsProgram},
	} {
		if got := n.account(c.principal, c.command); got != c.want {
			t.Errorf("%s: got code %d, want %d", c.name, got, c.want)
		}
	}
}

func TestRootMakesNoTokenForAPerson(t *testing.T) {
	n := newProgramNode(t)
	n.account(Root, addPerson("invited", defaultRole))
	for _, name := range []string{"ann", "eve", "invited"} {
		n.want(SignedOut, new(tokenFor(name, "of a person", ForLists).Command(Root)))
		n.want(Forbidden, new(SetPerson{Person{ID: idOf(name), Role: Program}}.Command(Root)))
	}
}

func TestProgramIsNeverTheFirstAccount(t *testing.T) {
	n := newCurrentNode(t)
	n.want(FirstIsProgram, new(addProgram("robot").Command(Root)))
	if n.r.HasAccounts() {
		t.Error("the refused program turned accounts on")
	}
}

func TestProgramUsesOnlySharedLists(t *testing.T) {
	n := newProgramNode(t)
	n.want(todo.OK, as("ann", addOp("app", "shared"), addOp("diary", "private")))
	n.want(todo.OK, as("ann", todo.Op{Kind: todo.Share, List: "app", To: "robot", May: todo.Write}))
	if got := n.titlesFor("token", "ann/app") + " " + n.titlesFor("token", "ann/diary"); got != "shared -" {
		t.Errorf("the program reads %q, want only the shared list", got)
	}

	n.viewAs("ann", func(v *View) {
		if v.MayBeAssigned("app", "robot") {
			t.Error("a program may be assigned to-dos")
		}
		if stage := v.Profiles()[idOf("robot")].Stage; stage != Settled {
			t.Errorf("the program has the stage %d, want none", stage)
		}
	})

	n.want(todo.OK, new(SetPerson{Person{ID: idOf("robot"), Role: Dismissed}}.Command(Root)))
	if got := n.titlesFor("token", "ann/app"); got != "signed out" {
		t.Errorf("a removed program reads %q", got)
	}
	n.want(SignedOut, new(tokenFor("robot", "second", ForLists).Command(Root)))
}

func TestRestoredProgramNeedsOnlyANewToken(t *testing.T) {
	old := newProgramNode(t)
	old.want(todo.OK, as("ann", addOp("app", "shared")))
	old.want(todo.OK, as("ann", todo.Op{Kind: todo.Share, List: "app", To: "robot", May: todo.Read}))
	backup := old.backup()
	if info, err := CheckBackup(bytes.NewReader(backup)); err != nil || info.Needs != 9 {
		t.Errorf("a backup with a program needs version %d, %v; want 9", info.Needs, err)
	}

	n := newCurrentNode(t)
	n.restoreFrom(backup)
	if got := n.titlesFor("token", "ann/app"); got != "signed out" {
		t.Errorf("the old token reads %q after the restore", got)
	}
	scoped := createToken("new", Credential{Person: "robot", Lists: []string{"ann/app"}})
	n.want(todo.OK, new(scoped.Command(Root)))
	if got := n.titlesFor("new", "ann/app"); got != "shared" {
		t.Errorf("the new token reads %q, want shared", got)
	}
	n.want(IsProgram, new(addPerson("robot", defaultRole).Command(Root)))
}
