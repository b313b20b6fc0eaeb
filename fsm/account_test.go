package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// In these tests the person NAME has the ID idOf(NAME), and their session the secret NAME.

// Each right allows exactly the expected operations. Ann owns the list shopping, bob may write it, eve may read it, and
// dan has no right. A refusal changes nothing and reveals no entry.
func TestRights(t *testing.T) {
	n := newNode(t)
	n.do(addCommand("shopping", "old"), addCommand("diary", "secret"))
	n.addPeople("ann", "bob", "eve", "dan") // ann owns the existing lists
	n.do(as("ann", shareOp("shopping", "bob", todo.Write)), as("ann", shareOp("shopping", "eve", todo.Read)),
		as("ann", shareOp("party", "eve", todo.Read)))
	n.do(as("bob", addOp("shopping", "of bob")))
	rev := n.do(as("ann", addOp("diary", "more"), addOp("shopping", "more")))[0].Rev
	colour := &todo.ListFields{Set: todo.ListColour, ListMore: todo.ListMore{Colour: "#123456"}}
	const no, ok = todo.NoList, todo.OK // a list that one may not read seems not to exist
	for _, c := range []struct {
		name               string
		op                 func(of string) todo.Op // of: the prefix of Ann's list names
		ann, bob, eve, dan todo.Code
	}{
		{"patch", func(of string) todo.Op { return doneOp(of+"shopping", 1) }, ok, ok, Forbidden, no},
		{"arrange", func(of string) todo.Op {
			return todo.Op{Kind: todo.Arrange, List: of + "shopping", ID: 1, Where: todo.Where{Rel: todo.Last}}
		}, ok, ok, Forbidden, no},
		{"add", func(of string) todo.Op { return addOp(of+"shopping", "x") }, ok, ok, Forbidden, no},
		{"add to a private list", func(of string) todo.Op { return addOp(of+"diary", "x") }, ok, no, no, no},
		{"create a list", func(of string) todo.Op { return addOp(of+"new", "x") }, ok, no, no, no},
		{"copy to an own list", func(of string) todo.Op {
			return todo.Op{Kind: todo.Copy, List: of + "shopping", ID: 1, To: "mine"}
		}, ok, ok, ok, no},
		{"move to an own list", func(of string) todo.Op { return moveToListOp(of+"shopping", 2, "mine") },
			ok, ok, Forbidden, no},
		{"copy to a private list", func(of string) todo.Op {
			return todo.Op{Kind: todo.Copy, List: of + "shopping", ID: 1, To: of + "diary"}
		}, ok, no, no, no},
		{"colour", func(of string) todo.Op {
			return todo.Op{Kind: todo.PatchList, List: of + "shopping", ListFields: colour}
		}, ok, ok, Forbidden, no},
		{"rename", func(of string) todo.Op { return renameListOp(of+"shopping", "x") }, ok, Forbidden, Forbidden, no},
		{"share", func(of string) todo.Op { return shareOp(of+"shopping", "dan", todo.Read) }, ok, Forbidden, Forbidden, no},
		{"delete a private entry", func(of string) todo.Op { return deleteOp(of+"diary", 1) }, ok, no, no, no},
		{"undo in a private list", func(string) todo.Op { return todo.Op{Kind: todo.Undo, Rev: rev} },
			ok, Forbidden, Forbidden, todo.NoRev},
		{"delete", func(of string) todo.Op { return deleteListOp(of + "shopping") }, ok, Forbidden, Forbidden, no},
	} {
		for _, who := range []struct {
			name, of string
			want     todo.Code
		}{{"ann", "", c.ann}, {"bob", "ann/", c.bob}, {"eve", "ann/", c.eve}, {"dan", "ann/", c.dan}} {
			other := openNode(t, t.TempDir(), nil) // each on a copy of the state
			for _, log := range n.log {
				other.log = append(other.log, log)
				other.r.Apply(log)
			}
			before := other.r.Hash().Set
			res := other.do(as(who.name, c.op(who.of)))[0]
			if res.Code != who.want {
				t.Errorf("%s by %s: got %d, want %d", c.name, who.name, res.Code, who.want)
			}
			changed, tookRev := other.r.Hash().Set != before, res.Rev > rev
			if changed != (who.want == ok) || changed != tookRev {
				t.Errorf("%s by %s: changed %t, %+v", c.name, who.name, changed, res)
			}
			if who.want != ok && len(res.Items) > 0 {
				t.Errorf("%s by %s shows %+v", c.name, who.name, res.Items)
			}
			other.flushAndCheck()
		}
	}
}

// An idempotency key belongs to a person, not to one of their sessions.
// A request that is repeated after its right was withdrawn is refused, and its first result stays hidden.
func TestIdempotencyKeysArePerPerson(t *testing.T) {
	n := newNode(t)

	// Without accounts, all senders share their keys.
	res := n.do(keyed(as("stale cookie", addOp("a", "x")), "key"), keyed(addCommand("a", "x"), "key"))
	if !res[1].Replayed {
		t.Errorf("without accounts: got %+v, want the second request replayed", res)
	}

	// Ann's second session, on her phone, gets her first result. For bob the same key is new.
	n.addPeople("ann", "bob")
	n.signInAgain("ann")
	again := SignIn{Credential: Credential{Hash: hashOf("phone"), Person: idOf("ann")}, Password: "password of ann"}
	n.account("", again)
	for i, want := range []struct {
		who      string
		replayed bool
	}{{"ann", false}, {"phone", true}, {"bob", false}, {"bob", true}} {
		res := n.do(keyed(as(want.who, addOp("b", "x")), "key 2"))[0]
		if res.Replayed != want.replayed || res.Items[0].List != "b" {
			t.Errorf("request %d: got %+v, want the list b and Replayed %t", i, res, want.replayed)
		}
	}

	// Bob repeats a request after his share has ended.
	n.do(as("ann", shareOp("c", "bob", todo.Write)), keyed(as("bob", addOp("ann/c", "x")), "key 3"),
		as("ann", shareOp("c", "bob", todo.NoRight)))
	if res := n.do(keyed(as("bob", addOp("ann/c", "x")), "key 3"))[0]; res.Code != todo.NoList || len(res.Items) > 0 {
		t.Errorf("replay after the share was revoked: got %+v, want NoList and no items", res)
	}
	n.flushAndCheck()
}

// Each person sees their own lists and those that others share with them.
func TestListVisibility(t *testing.T) {
	n := newNode(t)
	n.do(addCommand("a", "of ann"))
	n.addPeople("ann", "bob", "eve")
	n.do(as("bob", addOp("a", "of bob")), as("bob", addOp("c", "of bob")), as("ann", addOp("b", "of ann")))
	n.do(as("ann", shareOp("a", "bob", todo.Read)),
		as("bob", shareOp("c", "ann", todo.Write)), as("bob", shareOp("d", "ann", todo.Read)))

	// Another person's list is called OWNER/NAME. A prefix may leave out the owner.
	for _, c := range []struct{ who, prefix, want string }{
		{"ann", "", "a b bob/c bob/d"}, {"bob", "", "a ann/a c d"}, {"eve", "", ""},
		{"ann", "c", "bob/c"}, {"ann", "bob/", "bob/c bob/d"}, {"bob", "eve/", ""},
	} {
		if got := n.listsFor(c.who, c.prefix); got != c.want {
			t.Errorf("%s sees %q below %q, want %q", c.who, got, c.prefix, c.want)
		}
	}

	// The titles in each list. "-" means that the person does not see the list.
	for _, c := range []struct{ who, list, want string }{
		{"ann", "a", "of ann"}, {"bob", "a", "of bob"}, {"bob", "ann/a", "of ann"},
		{"bob", "ann/b", "-"}, {"eve", "ann/a", "-"}, {"eve", "a", "-"},
		{"ann", "ann/a", "of ann"}, {"ann", "bob/d", ""},
		{"ann", ownedPrefix + idOf("bob") + "/a", "-"}, // the stored name gives no access
		{"dan", "a", "signed out"},
	} {
		if got := n.titlesFor(c.who, c.list); got != c.want {
			t.Errorf("%s sees %q in %q, want %q", c.who, got, c.list, c.want)
		}
	}

	// A share follows its list through a rename, and through the trash.
	n.do(as("ann", renameListOp("a", "z")), as("bob", deleteListOp("c")))
	if got, want := n.listsFor("bob", "")+"; "+n.listsFor("ann", ""), "a d ann/z; b bob/d z"; got != want {
		t.Errorf("after a rename and a delete they see %q, want %q", got, want)
	}
	n.do(as("bob", untrashListOp("c", "e")), as("ann", shareOp("z", "bob", todo.NoRight)))
	if got, want := n.listsFor("bob", "")+"; "+n.listsFor("ann", ""), "a d e; b bob/d bob/e z"; got != want {
		t.Errorf("after a restore and a revocation they see %q, want %q", got, want)
	}
	n.flushAndCheck()
}

// The first person keeps the preferences from the time before there were accounts.
func TestFirstPersonInheritsPreferences(t *testing.T) {
	n := newNode(t)
	n.account("", Preference{"lists", "a"})
	n.addPeople("ann", "eve")
	if code := n.account(hashOf("eve"), Preference{"lists", "b"}); code != todo.OK {
		t.Fatalf("setting eve's preference gave code %d, want OK", code)
	}
	for who, want := range map[string]string{"ann": "a", "eve": "b"} {
		v := n.view()
		if !v.As(hashOf(who), 0) || v.Preference("lists") != want {
			t.Errorf("%s has %q, want %q", who, v.Preference("lists"), want)
		}
		v.Close()
	}

	// The list owner's preference decides when to-dos without a time ring, whoever reads the list.
	n.do(as("ann", addReminderOp("home", "a")), as("eve", addReminderOp("home", "a")),
		as("eve", shareOp("home", "ann", todo.Read)))
	for who, at := range map[string]string{"ann": "07:00", "eve": "08:00"} {
		n.account(hashOf(who), Preference{RemindAt, at})
	}
	v := n.view() // without a principal, a view uses the stored names of lists
	defer v.Close()
	if a, b := v.RemindAt("home"), v.RemindAt(ownedPrefix+idOf("eve")+"/home"); a != "07:00" || b != "08:00" {
		t.Errorf("the lists of ann and eve ring at %s and %s, want 07:00 and 08:00", a, b)
	}
	v.As(hashOf("ann"), 0)
	if a, b := v.RemindAt("home"), v.RemindAt("eve/home"); a != "07:00" || b != "08:00" {
		t.Errorf("for ann they ring at %s and %s, want 07:00 and 08:00", a, b)
	}
}
