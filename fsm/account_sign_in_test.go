package fsm

import (
	"fmt"
	"strings"
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// A sequence of steps checks the rights to change accounts.
// A one-time link is refused when it is used again, or after a dismissal.
func TestAccountCommandPermissions(t *testing.T) {
	n := newNode(t)
	const ok = todo.OK
	self := func(name string) Person { return Person{ID: idOf(name)} }
	link := func(p Person, code string) SetPerson {
		p.Link, p.LinkEnd = hashOf(code), 1000
		return SetPerson{p}
	}
	session := func(secret string) Credential { return Credential{Hash: hashOf(secret)} }
	for i, s := range []struct {
		by   string // the secret of a session or token, Root, or "" for nobody
		cmd  AccountCommand
		want todo.Code
	}{
		// Invitations and their links. At first there is no account.
		{"", SignIn{Credential: session("ann"), Link: hashOf("link of ann"), Password: "p"}, LinkInvalid},
		{"", addPerson("ann", Plain), ok}, // the first person is always an admin
		{"", addPerson("bob", Plain), Forbidden},
		{"", SignIn{Credential: session("ann"), Link: hashOf("link of ann"), Password: "p"}, ok},
		{"", SignIn{Credential: session("again"), Link: hashOf("link of ann"), Password: "q"}, LinkInvalid},
		{"ann", addPerson("bob", defaultRole), ok},
		{"ann", addPerson("ann", defaultRole), ok}, // the same ID: a reset
		{"ann", addPerson("eve", defaultRole), SignedOut},
		{Root, addPerson("eve", defaultRole), ok},
		{"", SignIn{Credential: session("ann"), Link: hashOf("link of ann"), Password: "p"}, ok},
		{"", SignIn{Credential: session("bob"), Link: hashOf("link of bob"), Password: "b", Name: "ann"}, PersonKnown},
		{"", SignIn{Credential: session("bob"), Link: hashOf("link of bob"), Password: "b", Name: "rob"}, ok},

		// A member changes only their own account, and an admin must remain.
		{"bob", addPerson("dan", defaultRole), Forbidden},
		{"bob", SetPerson{Person{ID: idOf("bob"), Role: Admin}}, Forbidden},
		{"bob", link(self("bob"), "own link"), Forbidden},
		{"bob", SetPerson{Person{ID: idOf("eve"), Name: "x"}}, Forbidden},
		{"bob", SetPerson{Person{ID: idOf("bob"), Name: "bob"}}, ok},
		{"bob", SetPerson{Person{ID: idOf("bob"), Name: "ann"}}, PersonKnown},
		{"ann", SetPerson{Person{ID: idOf("bob"), Password: "x"}}, Forbidden}, // admins send a link
		{"ann", SetPerson{Person{ID: idOf("ann"), Role: Plain}}, LastAdmin},
		{"ann", SetPerson{Person{ID: idOf("ann"), Role: Dismissed}}, LastAdmin},

		// A new session needs the password.
		{"", SignIn{Credential: Credential{Hash: hashOf("bob 2"), Person: idOf("bob")}, Password: "wrong"}, SignedOut},
		{"", SignIn{Credential: Credential{Hash: hashOf("bob 2"), Person: idOf("bob")}, Password: "b"}, ok},
		{"", SignIn{Credential: Credential{Hash: hashOf("bob 3"), Person: idOf("bob")}}, SignedOut},
		{"ann", SignIn{Credential: Credential{Hash: hashOf("bob 3"), Person: idOf("bob")}}, Forbidden},

		// Tokens cannot manage the account.
		{"bob", createToken("token", Credential{Person: "bob"}), ok},
		{"bob", createToken("other token", Credential{Person: "bob"}), ok},
		{"bob", createToken("no such list", Credential{Person: "bob", Lists: []string{"eve/x"}}), todo.NoList},
		{"token", createToken("third", Credential{Person: "bob"}), Forbidden},
		{"token", SetPerson{Person{ID: idOf("bob"), Name: "x"}}, Forbidden},
		{"token", SignOut{Hash: hashOf("other token")}, Forbidden},
		{"token", SignOut{Person: idOf("bob")}, Forbidden},
		{"token", SignOut{Hash: hashOf("token")}, ok}, // a token may revoke itself
		{"token", Seen{}, SignedOut},
		{"bob", SetPerson{Person{ID: idOf("bob"), Password: "new"}}, ok},
		{"bob 2", Seen{}, SignedOut}, // a new password ends other sessions, not tokens
		{"other token", Seen{}, ok},
		{"", SignIn{Credential: Credential{Hash: hashOf("bob 2"), Person: idOf("bob")}, Password: "b"}, SignedOut},

		// Only an admin signs others out, writes to the audit log and dismisses people.
		{"bob", SignOut{Hash: hashOf("ann")}, Forbidden},
		{"bob", SignOut{}, Forbidden},
		{"bob", Note{AuditBackup, ""}, Forbidden},
		{"ann", Note{AuditBackup, ""}, ok},
		{"ann", SignOut{Person: idOf("bob")}, ok},
		{"bob", Seen{}, SignedOut},
		{"ann", SetPerson{Person{ID: idOf("bob"), Role: Dismissed}}, ok},
		{"ann", link(self("bob"), "link"), NoPerson}, // a link cannot reinstate a dismissed person
		{"ann", SetPerson{Person{ID: idOf("bob"), Role: Plain}}, NoPerson},
		{"", SignIn{Credential: Credential{Hash: hashOf("bob"), Person: idOf("bob")}, Password: "new"}, SignedOut},
		{"ann", SetPerson{Person{ID: idOf("zoe"), Name: "bob"}}, PersonKnown}, // the name stays taken
		{"ann", SetPerson{Person{ID: "x", Name: "x"}}, NoPerson},
		{Root, SignOut{}, ok}, // a machine was stolen
		{"ann", Seen{}, SignedOut},
		{"", SignIn{Credential: session("eve"), Link: hashOf("link of eve"), Password: "p"}, LinkInvalid},
	} {
		by := s.by
		if by != "" && by != Root {
			by = hashOf(by)
		}
		if got := n.account(by, s.cmd); got != s.want {
			t.Errorf("step %d, %T by %q: got %d, want %d", i, s.cmd, s.by, got, s.want)
		}
	}
	n.flushAndCheck()
}

// Sessions, tokens and links expire by the time in the log, and for readers by the clock too.
func TestCredentialsAndLinksExpire(t *testing.T) {
	n := newNode(t)
	n.addPeople("ann")
	n.account(hashOf("ann"),
		createToken("an hour", Credential{Person: "ann", End: hourMS}),
		createToken("idle", Credential{Person: "ann", Idle: 180 * dayMS}), // expires 180 days after its last use
		addPerson("bob", defaultRole))                                     // his link lasts 1,000 ms

	// valid reports whether a secret can read. It checks that a write agrees.
	valid := func(name string) bool {
		v := n.view()
		defer v.Close()
		reads := v.As(hashOf(name), testTime+n.elapsed)
		code := n.do(as(name, addOp("x", "y")))[0].Code
		if reads != (code == todo.OK) {
			t.Errorf("%s reads: %t, writes with %d", name, reads, code)
		}
		return reads
	}
	got := ""
	for _, at := range []int64{999, 1000, 3599_999, 3600_000, 180*dayMS - 1, 359 * dayMS, 539 * dayMS} {
		n.elapsed = at
		if at == 180*dayMS-1 { // a use at the last moment renews the token
			n.account(hashOf("idle"), Seen{})
		}
		v := n.view()
		v.As(Root, testTime+n.elapsed)
		_, link := v.Linked(hashOf("link of bob"))
		v.Close()
		got += fmt.Sprintln(at, link, valid("an hour"), valid("idle"), valid("ann"))
	}

	// The columns are the time in ms, bob's link, the two tokens, and ann's session, which has no end.
	want := `999 true true true true
1000 false true true true
3599999 false true true true
3600000 false false true true
15551999999 false false true true
31017600000 false false true true
46569600000 false false false true
`
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// Writes count as uses of a token, so they keep it from expiring.
func TestWritesRenewTokens(t *testing.T) {
	n := newNode(t)
	n.addPeople("ann")
	n.account(hashOf("ann"), createToken("phone", Credential{Person: "ann", Idle: 2 * dayMS}))
	for step := range 5 { // a write every day and a half
		n.elapsed = int64(step) * dayMS * 3 / 2
		if code := n.do(as("phone", addOp("a", "x")))[0].Code; code != todo.OK {
			t.Errorf("after %d days: got code %d, want OK", step*3/2, code)
		}
	}
	n.elapsed += 2 * dayMS
	if code := n.do(as("phone", addOp("a", "x")))[0].Code; code != SignedOut {
		t.Errorf("expired token: got code %d, want a refusal", code)
	}
	n.flushAndCheck()
}

// A token has the rights of its owner, limited to its scope.
func TestTokenScopes(t *testing.T) {
	n := newNode(t)
	n.addPeople("ann", "bob")
	n.do(as("ann", addOp("a", "1")), as("ann", addOp("b", "2")),
		as("bob", addOp("c", "3")), as("bob", shareOp("c", "ann", todo.Write)))
	n.account(hashOf("ann"), createToken("reads", Credential{Person: "ann", ReadOnly: true}),
		createToken("some", Credential{Person: "ann", Lists: []string{"a", "bob/c"}}))
	for _, c := range []struct {
		who  string
		op   todo.Op
		want todo.Code
	}{
		{"reads", addOp("a", "x"), Forbidden},
		{"reads", addOp("bob/c", "x"), Forbidden},
		{"some", addOp("a", "x"), todo.OK},
		{"some", addOp("b", "x"), todo.NoList},
		{"some", addOp("new", "x"), todo.NoList},
		{"some", addOp("bob/c", "x"), todo.OK},
		{"some", shareOp("a", "bob", todo.Read), Forbidden},
		{"some", moveToListOp("a", 1, "b"), todo.NoList},
		{"some", renameListOp("a", "b2"), Forbidden},
	} {
		if got := n.do(as(c.who, c.op))[0].Code; got != c.want {
			t.Errorf("%s: operation %d on %s: got %d, want %d", c.who, c.op.Kind, c.op.List, got, c.want)
		}
	}

	// The scope follows a renamed list, and does not cover a new list with the old name.
	n.do(as("ann", renameListOp("a", "z")), as("ann", addOp("a", "another")))
	if got := n.do(as("some", addOp("z", "x")))[0].Code; got != todo.OK {
		t.Errorf("the token for a renamed list: got code %d, want OK", got)
	}
	v := n.view()
	if all := fmt.Sprint(v.Credentials(idOf("ann"))); !strings.Contains(all, "[z bob/c]") {
		t.Errorf("the tokens are %s, want one for z and bob/c", all)
	}
	v.Close()
	if got, want := n.listsFor("reads", "")+"; "+n.listsFor("some", ""), "a b bob/c z; bob/c z"; got != want {
		t.Errorf("they see %q, want %q", got, want)
	}

	// Both tokens lose a list when their owner loses it.
	n.do(as("bob", shareOp("c", "ann", todo.NoRight)))
	if got, want := n.listsFor("reads", "")+"; "+n.listsFor("some", ""), "a b z; z"; got != want {
		t.Errorf("after the end of a share they see %q, want %q", got, want)
	}
	n.flushAndCheck()
}

// Changes, results and history reveal nothing that the principal may not read.
func TestChangesHideUnreadableLists(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "bob")

	// Entry 1 moves from the shared list to the private diary. A copy comes back as entry 2, which bob completes.
	n.do(as("ann", shareOp("open", "bob", todo.Write)), as("ann", addOp("open", "a"), addOp("diary", "secret")),
		as("ann", moveToListOp("open", 1, "diary")),
		as("ann", todo.Op{Kind: todo.Copy, List: "diary", ID: 2, To: "open"}),
		as("bob", doneOp("ann/open", 2)), as("ann", shareOp("open", "bob", todo.Read)))
	if res := n.do(as("bob", doneOp("ann/open", 1)))[0]; res.Code != Forbidden {
		t.Errorf("a patch by a reader gave %+v, want Forbidden", res)
	}
	n.do(as("ann", shareOp("open", "bob", todo.Write)))
	if res := n.do(as("bob", doneOp("ann/open", 1)))[0]; res.Code != todo.NoEntry || len(res.Items) > 0 {
		t.Errorf("an entry that moved to a private list: got %+v, want NoEntry and no items", res)
	}

	// see returns the kind, list, entry ID and title of each change that a person sees. The kinds are 1 for add, 3 for
	// patch, 4 for delete, 5 for delete list, and 15 for share.
	see := func(name string) string {
		v := n.view()
		defer v.Close()
		v.As(hashOf(name), testTime)
		changes, _, _ := v.Changes("", 0, 100, 1<<20)
		var all []string
		for _, c := range changes {
			for _, it := range c.Items {
				all = append(all, fmt.Sprint(it.Kind, it.List, it.Entry.ID, it.Entry.Title))
			}
		}
		return strings.Join(all, " ")
	}
	// He sees the move as a deletion and the copy as an add.
	want := "15ann/open0 1ann/open1a 4ann/open1a 1ann/open2a 3ann/open2a 15ann/open0 15ann/open0"
	if got := see("bob"); got != want {
		t.Errorf("bob sees\n%q, want\n%q", got, want)
	}

	// Without the share, bob sees only the changes of his right.
	n.do(as("ann", shareOp("open", "bob", todo.NoRight)), as("ann", addOp("open", "later")))
	if got, want := see("bob"), "15ann/open0 15ann/open0 15ann/open0 5ann/open0"; got != want { // the shares and their end
		t.Errorf("bob sees %q, want %q", got, want)
	}

	// A new share shows no earlier changes, so those changes and "later" stay hidden.
	n.do(as("ann", shareOp("open", "bob", todo.Read)))
	want = "15ann/open0 15ann/open0 15ann/open0 5ann/open0 15ann/open0"
	if got := see("bob"); got != want {
		t.Errorf("bob sees\n%q, want\n%q", got, want)
	}

	// The owner sees who changed the copy, and with whom the list is shared.
	v := n.view()
	defer v.Close()
	v.As(hashOf("ann"), testTime)
	if h, _, ok := v.History("open", 2, 0, 9); !ok || len(h) != 2 || h[0].Who != "bob" || h[1].Who != "ann" {
		t.Errorf("the history is %+v, want a change by bob after one by ann", h)
	}
	if got := v.Shares("open"); len(got) != 1 || got[0] != (Share{"bob", todo.Read}) {
		t.Errorf("it is shared with %+v, want bob as a reader", got)
	}
	n.flushAndCheck()
}

// The history ends with the person who added the to-do, even after others changed or moved it.
func TestHistoryRecordsCreator(t *testing.T) {
	n := newNode(t)
	n.do(todoCommand(addOp("a", "before there were accounts")))
	n.elapsed = 1
	n.addPeople("ann", "bob", "eve")
	copyTo := func(from string, id uint64, to string) todo.Op {
		return todo.Op{Kind: todo.Copy, List: from, ID: id, To: to}
	}
	for _, c := range []*machine.Command{
		as("ann", shareOp("a", "bob", todo.Write)),
		as("ann", addOp("a", "2")),
		as("bob", addOp("ann/a", "3"), doneOp("ann/a", 3)),
		as("ann", titleOp("a", 3, "x")),
		as("bob", copyTo("ann/a", 2, "ann/a")),                        // a 4: bob creates the copy
		as("bob", moveToListOp("ann/a", 2, "b")),                      // b 1: still added by ann
		as("bob", moveToListOp("ann/a", 3, "b")),                      // b 2
		as("bob", addOp("ann/a", "5"), moveToListOp("ann/a", 5, "b")), // b 3
		as("bob", copyTo("b", 2, "ann/a")),                            // a 6
		as("bob", deleteOp("b", 1)),
	} {
		if res := n.do(c)[0]; res.Code != todo.OK {
			t.Fatalf("a command of the story gave %+v, want OK", res)
		}
	}

	n.crash()
	v := n.view()
	defer v.Close()
	v.As(hashOf("bob"), testTime+n.elapsed)
	for _, c := range []struct {
		list string
		id   uint64
		want string // the creator, or "" before there were accounts
	}{{"ann/a", 1, ""}, {"ann/a", 4, "bob"}, {"ann/a", 6, "bob"}, {"b", 1, "ann"}, {"b", 2, "bob"}, {"b", 3, "bob"}} {
		h, more, ok := v.History(c.list, c.id, 0, 9)
		if !ok || more || len(h) == 0 || h[len(h)-1].Kind != todo.Add || h[len(h)-1].Who != c.want {
			t.Errorf("%s %d: got the history %+v, want it to end with an add by %q", c.list, c.id, h, c.want)
		}
	}
	n.flushAndCheck()
}
