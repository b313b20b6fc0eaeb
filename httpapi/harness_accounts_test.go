package httpapi

import (
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/signin"
	"todod/server"
)

// people is a world with accounts. Ann was first and is an admin.
type people struct {
	*world
	ids     map[string]string // by name
	secrets map[string]string // sessions and tokens by a name for this test
}

func newPeople(t testing.TB, names ...string) *people {
	t.Helper()
	p := &people{newWorld(t, withNodeClock), map[string]string{}, map[string]string{}}
	for _, name := range names {
		p.ids[name] = fsm.NewID()
		link := signin.NewSecret()
		p.change(fsm.SetPerson{Person: fsm.Person{ID: p.ids[name], Name: name, Link: fsm.HashSecret(link), LinkEnd: time.Hour.Milliseconds()}}, fsm.Root)
		p.secrets[name] = signin.NewSecret()
		p.change(fsm.SignIn{Credential: fsm.Credential{Hash: fsm.HashSecret(p.secrets[name])}, Link: fsm.HashSecret(link), Password: "a hash that fits no password"}, "")
	}
	return p
}

func (p *people) change(cmd fsm.AccountCommand, principal string) {
	p.t.Helper()
	if res, err := p.node.ChangeAccounts(p.t.Context(), cmd, principal); err != nil || res.Code != todo.OK {
		p.t.Fatalf("%T: code %d, %v", cmd, res.Code, err)
	}
}

// token makes a token of a person.
func (p *people) token(name, person string, c fsm.Credential) {
	p.t.Helper()
	p.secrets[name] = signin.NewToken()
	c.Hash, c.Person, c.Token, c.Name = fsm.HashSecret(p.secrets[name]), p.ids[person], true, name
	p.change(fsm.SignIn{Credential: c}, fsm.HashSecret(p.secrets[person]))
}

// as sends a request with the secret of that name; "" sends none.
func (p *people) as(name, method, path, body string, header ...string) *answer {
	p.t.Helper()
	if name != "" {
		header = append(header, "Authorization: Bearer "+p.secrets[name])
	}
	return p.do(method, path, body, header...)
}

// list creates Ann's list with to-dos 1 and 2, and 3 in the trash. Eve may write and Bob may read. It returns the last rev.
func (p *people) list(name string) uint64 {
	p.t.Helper()
	by := server.WriteOptions{Principal: fsm.HashSecret(p.secrets["ann"])}
	rev := uint64(0)
	for _, cmd := range []todo.Command{
		{Ops: []todo.Op{{Kind: todo.Add, List: name, Fields: todo.Fields{Title: "secret plan"}}, {Kind: todo.Add, List: name, Fields: todo.Fields{Title: "secret two"}}, {Kind: todo.Add, List: name, Fields: todo.Fields{Title: "secret three"}}}, Batch: true},
		one(todo.Op{Kind: todo.Share, List: name, To: "eve", May: todo.Write}),
		one(todo.Op{Kind: todo.Share, List: name, To: "bob", May: todo.Read}),
		one(todo.Op{Kind: todo.Delete, List: name, ID: 3}),
	} {
		res, err := p.node.Write(p.t.Context(), cmd, by)
		if err != nil || res.Code != todo.OK {
			p.t.Fatalf("%+v: code %d, %v", cmd, res.Code, err)
		}
		rev = res.Rev
	}
	return rev
}
