package server

import (
	"context"
	"fmt"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

// passwordHash is what signIn stores as each person's password.
const passwordHash = "the hash of a password"

// signIn adds a person at a node, and returns the person's ID. The name is also the secret of the session.
func (s *sim) signIn(id, name string) (person string) {
	s.t.Helper()
	person, err := signIn(s.node(id), name)
	if err != nil {
		s.t.Fatal(err)
	}
	return person
}

// signIn adds a person with a sign-in link, and uses the link to open a session whose secret is the name.
func signIn(n *Node, name string) (person string, err error) {
	person = fsm.NewID()
	link := fsm.HashSecret("link of " + name)
	for _, cmd := range []fsm.AccountCommand{
		fsm.SetPerson{Person: fsm.Person{ID: person, Name: name, Link: link, LinkEnd: time.Hour.Milliseconds()}},
		fsm.SignIn{Credential: fsm.Credential{Hash: fsm.HashSecret(name)}, Link: link, Password: passwordHash},
	} {
		if res, err := n.ChangeAccounts(context.Background(), cmd, fsm.Root); err != nil || res.Code != todo.OK {
			return "", fmt.Errorf("%T for %s: got code %d, %v", cmd, name, res.Code, err)
		}
	}
	return person, nil
}
