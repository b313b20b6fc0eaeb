package fsm

import (
	"strings"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// idOf returns the account ID that the tests give to a name.
func idOf(name string) string { return strings.ToUpper(name) + strings.Repeat("A", idSize-len(name)) }

// hashOf returns the principal for a secret. The secret of a session from addPeople is the person's name.
func hashOf(secret string) string { return HashSecret(secret) }

// defaultRole leaves the role of a new account to the replica, which makes the first account an admin.
const defaultRole Role = 0

// addPerson returns the command that creates an account. The secret of its sign-in link is "link of " + name.
func addPerson(name string, role Role) SetPerson {
	return SetPerson{Person{ID: idOf(name), Name: name, Role: role, Link: hashOf("link of " + name), LinkEnd: 1000}}
}

// setDisplayName returns the command that gives a person a display name.
func setDisplayName(person, name string) SetDisplayName {
	return SetDisplayName{Person: idOf(person), Name: name, Key: strings.ToLower(name)}
}

// createToken returns the command that creates an API token whose secret is name. c.Person holds a name, not an ID.
func createToken(name string, c Credential) SignIn {
	c.Hash, c.Person, c.Token = hashOf(name), idOf(c.Person), true
	return SignIn{Credential: c}
}

// as returns a command that a person sends with the session from addPeople. name may also be a token's secret.
func as(name string, ops ...todo.Op) *machine.Command {
	c := todoCommand(ops...)
	c.Principal = hashOf(name)
	return c
}

// fromZone returns a person's command, sent from a time zone.
func fromZone(zone, name string, ops ...todo.Op) *machine.Command {
	c := TodoCommand(&todo.Command{Ops: ops, Zone: zone})
	c.Principal = hashOf(name)
	return &c
}

// account applies commands on accounts and returns the code of the last one.
func (n *node) account(principal string, cmds ...AccountCommand) (code todo.Code) {
	n.tb.Helper()
	for _, cmd := range cmds {
		c := cmd.Command(principal)
		code = n.do(&c)[0].Code
	}
	return code
}

// wantOKFromRoot applies operations in one command of the principal Root. The command must succeed.
func (n *node) wantOKFromRoot(ops ...todo.Op) {
	n.tb.Helper()
	c := todoCommand(ops...)
	c.Principal = Root
	n.want(todo.OK, c)
}

// addPeople creates accounts, and signs each person in with their invitation link. The secret of the new session is
// the person's name. The first account of a node is an admin.
func (n *node) addPeople(names ...string) {
	n.tb.Helper()
	for _, name := range names {
		if code := n.account(Root, addPerson(name, defaultRole)); code != todo.OK {
			n.tb.Fatalf("add %s: got code %d, want OK", name, code)
		}
		signIn := SignIn{
			Credential: Credential{Hash: hashOf(name)},
			Link:       hashOf("link of " + name),
			Password:   "password of " + name,
		}
		if code := n.account("", signIn); code != todo.OK {
			n.tb.Fatalf("sign in with the link of %s: got code %d, want OK", name, code)
		}
	}
}

// addToken creates an API token for a person. If lists are given, the token is limited to them.
func (n *node) addToken(secret, person string, lists ...string) {
	n.tb.Helper()
	create := createToken(secret, Credential{Person: person, Lists: lists})
	if code := n.account(hashOf(person), create); code != todo.OK {
		n.tb.Fatalf("make a token: got code %d, want OK", code)
	}
}

// signInAgain creates a new session for a person with their password.
func (n *node) signInAgain(name string) todo.Code {
	session := Credential{Hash: hashOf(name), Person: idOf(name)}
	return n.account("", SignIn{Credential: session, Password: "password of " + name})
}

// tickCommand returns the command with which a person completes a repeating entry.
func (n *node) tickCommand(name, list string, id uint64, next string) *machine.Command {
	op := doneOp(list, id)
	op.At, op.Next = n.entryFor(name, list, id).Rev, &todo.Next{Date: next, Repeat: "FREQ=DAILY"}
	return as(name, op)
}

// viewAs calls read with a view of what a person may see.
func (n *node) viewAs(name string, read func(v *View)) {
	v := n.view()
	defer v.Close()
	v.As(hashOf(name), testTime+n.elapsed)
	read(v)
}

// entryFor returns an entry as a person sees it.
func (n *node) entryFor(name, list string, id uint64) todo.Entry {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	v.As(hashOf(name), testTime+n.elapsed)
	e, ok := v.Entry(list, id)
	if !ok {
		n.tb.Fatalf("%s does not see entry %d of %s", name, id, list)
	}
	return e
}

// titlesFor returns the first ten titles of a list as a person sees it, joined by spaces. It returns "-" if they do not
// see the list, and "signed out" if they have no valid session.
func (n *node) titlesFor(name, list string) string {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	if !v.As(hashOf(name), testTime+n.elapsed) {
		return "signed out"
	}
	if _, ok := v.List(list); !ok {
		return "-"
	}
	page, _ := v.Entries(list, Query{Limit: 10})
	titles := make([]string, len(page))
	for i := range page {
		titles[i] = page[i].Title
	}
	return strings.Join(titles, " ")
}

// listsFor returns the names of the lists with a prefix that a person sees. It reads pages of one, to test the cursor.
func (n *node) listsFor(name, prefix string) string {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	v.As(hashOf(name), testTime+n.elapsed)
	var names []string
	for last, more := "", true; more; {
		var page []todo.List
		page, more = v.Lists(prefix, last, 1)
		for _, l := range page {
			names = append(names, l.Name)
			last = l.Name
		}
	}
	return strings.Join(names, " ")
}
