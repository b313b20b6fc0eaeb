package fsm

import (
	"testing"

	"todod/fsm/todo"
)

func goldenHooks(n *node) {
	own := todoCommand(addOp("hooked", "a"))
	own.Principal = Root
	n.do(own)
	n.account(Root, Target{ID: "hook", Kind: "webhook", Address: "https://example.org"}, ChooseChanges{Target: "hook", On: true},
		ChooseChanges{Target: "hook"}, ChooseChanges{Target: "hook", On: true, Lists: []string{"hooked"}})
	res := n.do(own)[0]
	cursor := HookCursor{HookID: HookID{Target: "hook"}, Epoch: res.Epoch, Rev: res.Rev, Tried: true, Error: "it answered 410", Gone: true, Missed: true}
	if got := n.do(new(TypeHookCursor.Command(cursor.Encode())))[0]; got.Code != todo.OK || got.Rev != res.Rev {
		n.tb.Fatalf("the cursor gave %+v, want OK and no new rev", got)
	}
}

func TestWhatEndsAHook(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		cmd  AccountCommand
		left int
	}{
		"one session":      {SignOut{Hash: hashOf("bob")}, 3},
		"a reset":          {SetPerson{Person{ID: idOf("bob"), Link: hashOf("link"), LinkEnd: dayMS}}, 1},
		"a dismissal":      {SetPerson{Person{ID: idOf("bob"), Role: Dismissed}}, 1},
		"all of the first": {SignOut{Person: idOf("ann")}, 2},
		"all of another":   {SignOut{Person: idOf("bob")}, 1},
		"a stolen node":    {SignOut{}, 0},
		"the token":        {SignOut{Hash: hashOf("token")}, 2},
		"the target":       {Target{ID: "ann"}, 2},
	} {
		n := newCurrentNode(t)
		n.addPeople("ann", "bob")
		n.addToken("token", "bob")
		for _, who := range []string{"ann", "bob", "token"} {
			n.account(hashOf(who), Target{ID: who, Kind: "webhook"}, ChooseChanges{Target: who, On: true})
		}
		if code := n.account(Root, c.cmd); code != todo.OK || len(n.keysOf(string(tabHook))) != c.left {
			t.Errorf("%s: code %d, and the hooks %q; want %d", name, code, n.keysOf(string(tabHook)), c.left)
		}
	}
}

// hookTitles returns the titles that a hook gets from its stored cursor on.
func (n *node) hookTitles(id HookID) (titles string) {
	v := n.view()
	defer v.Close()
	for m, ok := v.NextForHook(id, 0, 0, 0); ok && m.ID != ""; m, ok = v.NextForHook(id, m.Epoch, m.Rev, 0) {
		if m.Reset {
			return "reset"
		}
		for _, it := range m.Items {
			titles += it.Entry.Title
		}
	}
	return titles
}

// A chosen list is followed through a rename, the trash and a restore. Another list that takes its name is not.
func TestHookFollowsItsList(t *testing.T) {
	t.Parallel()
	for _, accounts := range []bool{false, true} {
		n, principal, id := newCurrentNode(t), "", HookID{Target: "h"}
		if accounts {
			n.addPeople("ann")
			principal = hashOf("ann")
		}
		do := func(ops ...todo.Op) (res Result) {
			for _, op := range ops {
				cmd := todoCommand(op)
				cmd.Principal = principal
				if res = n.do(cmd)[0]; res.Code != todo.OK {
					t.Fatalf("%+v: code %d", op, res.Code)
				}
			}
			return res
		}
		want := func(titles string) {
			t.Helper()
			if got := n.hookTitles(id); got != titles {
				t.Errorf("accounts %v: got %q, want %q", accounts, got, titles)
			}
		}
		do(addOp("z", "before"), addOp("a", "before"))
		n.account(principal, Target{ID: "h", Kind: "webhook"}, ChooseChanges{Target: "h", On: true, Lists: []string{"z"}})
		do(addOp("z", "1"), addOp("a", "-"), renameListOp("z", "y"), addOp("z", "-"), addOp("y", "2"))
		backup := n.backup()
		do(deleteListOp("y"), addOp("y", "-"))
		want("12")
		n.restoreFrom(backup)
		want("reset")
		res := do(addOp("y", "covered by the reset"))
		n.do(new(TypeHookCursor.Command(HookCursor{HookID: id, Epoch: res.Epoch, Rev: res.Rev}.Encode())))
		n.do(new(TypeHookCursor.Command(HookCursor{HookID: id, Epoch: res.Epoch, Rev: 1}.Encode()))) // a cursor never goes back
		do(addOp("a", "-"), addOp("y", "3"), addOp("z", "-"))
		want("3")
		n.r.limits.minChanges, n.r.limits.changeBytes = 1, 1
		do(addOp("y", "4"), addOp("y", "5"))
		want("reset")
	}
}
