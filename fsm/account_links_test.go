package fsm

import (
	"fmt"
	"testing"

	"todod/fsm/todo"
)

// goldenLinks makes public links to a page and to two feeds, and revokes the last link.
func goldenLinks(n *node) {
	gone := PublicLink{Hash: hashOf("gone")}
	n.account(Root, MakeLink{Hash: hashOf("page"), Name: "Grandma", Notes: true, Lasts: dayMS, Lists: []string{"list3"}},
		MakeLink{Hash: hashOf("feed"), Feed: true, Name: "To-dos", Filter: "p1", Lists: []string{"list3"}},
		MakeLink{Hash: gone.Hash, Feed: true, Name: "All"}, EndLink{ID: gone.ID()})
}

// linkWorks reports whether the secret opens a link.
func (n *node) linkWorks(secret string) bool {
	v := n.view()
	defer v.Close()
	v.As(Root, testTime+n.elapsed)
	_, ok := v.AsMakerOf(hashOf(secret))
	return ok
}

// addListsOf creates lists of a person.
func (n *node) addListsOf(person string, lists ...string) {
	for _, list := range lists {
		c := addCommand(list, "x")
		c.Principal = hashOf(person)
		n.do(c)
	}
}

// A person may have 10 calendar feeds, 10 public links to one list, and 200 links to lists in all.
func TestLinkLimits(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	made := 0
	// wantLinks lets eve make a link several times, each with a new secret. Each attempt must get the code.
	wantLinks := func(code todo.Code, times int, l MakeLink) {
		t.Helper()
		for range times {
			made++
			l.Hash = hashOf(fmt.Sprint(made))
			if got := n.do(new(l.Command(hashOf("eve"))))[0].Code; got != code {
				t.Fatalf("link %d, %+v: code %d, want %d", made, l, got, code)
			}
		}
	}
	linkTo := func(list string) MakeLink { return MakeLink{Lists: []string{list}} }
	n.addListsOf("eve", "short", "last")

	// Only a feed needs no list. The eleventh feed is refused.
	wantLinks(todo.NoList, 1, MakeLink{})
	wantLinks(todo.NoList, 1, linkTo("none"))
	wantLinks(todo.OK, 10, MakeLink{Feed: true})
	wantLinks(FeedsFull, 1, MakeLink{Feed: true})

	// The eleventh link to one list is refused.
	wantLinks(todo.OK, 10, MakeLink{Lists: []string{"short"}, Lasts: minute})
	wantLinks(LinksFull, 1, linkTo("short"))
	n.elapsed += minute
	wantLinks(todo.OK, 10, linkTo("short")) // expired links make room

	// With 19 more lists eve has 200 links. Only the permanent deletion of a list makes room.
	for i := range 19 {
		n.addListsOf("eve", fmt.Sprint("l", i))
		wantLinks(todo.OK, 10, linkTo(fmt.Sprint("l", i)))
	}
	for _, kind := range []todo.Kind{todo.DeleteList, todo.PurgeList} {
		wantLinks(LinksFull, 1, linkTo("last")) // a list in the trash may come back with its links
		c := todoCommand(todo.Op{Kind: kind, List: "short"})
		c.Principal = hashOf("eve")
		n.do(c)
	}
	wantLinks(todo.OK, 10, linkTo("last"))
	n.flushAndCheck()
}

// Whatever ends a person's tokens ends their links.
func TestLinksEndLikeTokens(t *testing.T) {
	for name, c := range map[string]struct {
		change             AccountCommand
		annWorks, eveWorks bool // whether the person's links work after the change
	}{
		"nothing":               {Seen{}, true, true},
		"a reset":               {SetPerson{Person{ID: idOf("eve"), Link: hashOf("welcome"), LinkEnd: minute}}, true, false},
		"a dismissal":           {SetPerson{Person{ID: idOf("eve"), Role: Dismissed}}, true, false},
		"a sign-out everywhere": {SignOut{Person: idOf("eve")}, true, false},
		"a stolen node":         {SignOut{}, false, false},
		"one sign-out":          {SignOut{Hash: hashOf("eve")}, true, true},
	} {
		n := newCurrentNode(t)
		n.account("", MakeLink{Hash: hashOf("early"), Feed: true}) // ends when the first account is made
		if !n.linkWorks("early") {
			t.Fatal("a feed needs no accounts")
		}
		n.addPeople("ann", "eve")
		n.addListsOf("eve", "home")
		n.account(hashOf("ann"), MakeLink{Hash: hashOf("of ann"), Feed: true})
		n.account(hashOf("eve"), MakeLink{Hash: hashOf("feed"), Feed: true},
			MakeLink{Hash: hashOf("page"), Lists: []string{"home"}})

		n.account(Root, c.change)
		got := [...]bool{n.linkWorks("early"), n.linkWorks("of ann"), n.linkWorks("feed"), n.linkWorks("page")}
		if want := [...]bool{false, c.annWorks, c.eveWorks, c.eveWorks}; got != want {
			t.Errorf("after %s, these work: %v, want %v", name, got, want)
		}
	}
}
