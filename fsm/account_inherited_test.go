package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// followedTitles returns the titles in the events of a list, or of all lists, that a person gets after a rev.
func (n *node) followedTitles(name, list string, since uint64) (titles string) {
	n.viewAs(name, func(v *View) {
		changes, _, ok := v.Changes(list, since, 100, 1<<20)
		if !ok {
			n.tb.Fatalf("%s cannot follow %q", name, list)
		}
		for _, c := range changes {
			for _, it := range c.Items {
				titles += it.Entry.Title
			}
		}
	})
	return titles
}

// The admin ann hands a list of the removed eve over to bob. Ann gets its changes only where she names the list, or
// after she shares it with herself.
func TestInheritedListsStayOutOfAnAdminsViews(t *testing.T) {
	n := newFamily(t)
	n.do(as("eve", addOp("mine", "a")), as("eve", commentOp("mine", 1, "private, about @ann")))
	n.account(hashOf("ann"), SetPerson{Person{ID: idOf("eve"), Role: Dismissed}})
	// The webhook "chosen" and the token name the list. The webhook "ann" follows all of ann's lists.
	n.account(hashOf("ann"), Target{ID: "chosen", Kind: "webhook"},
		ChooseChanges{Target: "chosen", On: true, Lists: []string{"eve/mine"}}, ChooseChanges{Target: "ann", On: true})
	n.addToken("token", "ann", "eve/mine")
	n.sendAfter(0)

	// Bob adds the to-do b and mentions ann. Nothing that covers all her lists shows it.
	since := n.want(todo.OK, as("ann", shareOp("eve/mine", "bob", todo.Write))).Rev
	n.do(as("bob", addOp("eve/mine", "b")), as("bob", commentOp("eve/mine", 2, "@ann")))
	n.wantSentAfter(pastWindow, "")
	if got := n.followedTitles("ann", "", 0) + n.hookTitles(HookID{Target: "ann"}) + n.newsOf("ann"); got != "" {
		t.Errorf("her events, webhook and news have %q, want nothing", got)
	}

	// Bob and the views that name the list get the title twice: for the add, and for the comment.
	for what, got := range map[string]string{
		"bob":               n.followedTitles("bob", "", since),
		"the list's events": n.followedTitles("ann", "eve/mine", since),
		"a token for it":    n.followedTitles("token", "", since),
		"a webhook for it":  n.hookTitles(HookID{Target: "chosen"}),
	} {
		if got != "bb" {
			t.Errorf("the titles for %s are %q, want \"bb\"", what, got)
		}
	}

	// With a share of her own, ann gets the next to-do and its comment everywhere.
	n.want(todo.OK, as("ann", shareOp("eve/mine", "ann", todo.Read)))
	n.do(as("bob", addOp("eve/mine", "c")), as("bob", commentOp("eve/mine", 3, "now @ann")))
	n.wantSentAfter(pastWindow, "ann: bob comment c in eve/mine")
	events, hook := n.followedTitles("ann", "", since), n.hookTitles(HookID{Target: "ann"})
	if events != "cc" || hook != "cc" || n.newsOf("ann") == "" {
		t.Errorf("after the share: events %q, webhook %q, news %q, want cc, cc and news", events, hook, n.newsOf("ann"))
	}
}
