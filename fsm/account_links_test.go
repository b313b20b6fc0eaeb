package fsm

import (
	"fmt"
	"testing"

	"todod/fsm/todo"
)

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

func TestLinkLimits(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	made := 0
	want := func(code todo.Code, times int, l MakeLink) {
		t.Helper()
		for range times {
			made++
			l.Hash = hashOf(fmt.Sprint(made))
			if got := n.do(new(l.Command(hashOf("eve"))))[0].Code; got != code {
				t.Fatalf("link %d, %+v: code %d, want %d", made, l, got, code)
			}
		}
	}
	of := func(list string) MakeLink { return MakeLink{Lists: []string{list}} }
	n.addListsOf("eve", "short", "last")
	want(todo.NoList, 1, MakeLink{})
	want(todo.NoList, 1, of("none"))
	want(todo.OK, 10, MakeLink{Feed: true})
	want(FeedsFull, 1, MakeLink{Feed: true})

	want(todo.OK, 10, MakeLink{Lists: []string{"short"}, Lasts: minute})
	want(LinksFull, 1, of("short"))
	n.elapsed += minute
	want(todo.OK, 10, of("short")) // expired links make room

	for i := range 19 {
		n.addListsOf("eve", fmt.Sprint("l", i))
		want(todo.OK, 10, of(fmt.Sprint("l", i)))
	}
	for _, kind := range []todo.Kind{todo.DeleteList, todo.PurgeList} {
		want(LinksFull, 1, of("last")) // a list in the trash may come back with its links
		c := todoCommand(todo.Op{Kind: kind, List: "short"})
		c.Principal = hashOf("eve")
		n.do(c)
	}
	want(todo.OK, 10, of("last"))
	n.flushAndCheck()
}

// Whatever ends a person's tokens ends their links.
func TestLinksEndLikeTokens(t *testing.T) {
	for name, c := range map[string]struct {
		change   AccountCommand
		ann, eve bool
	}{
		"nothing":               {Seen{}, true, true},
		"a reset":               {SetPerson{Person{ID: idOf("eve"), Link: hashOf("welcome"), LinkEnd: minute}}, true, false},
		"a dismissal":           {SetPerson{Person{ID: idOf("eve"), Role: Dismissed}}, true, false},
		"a sign-out everywhere": {SignOut{Person: idOf("eve")}, true, false},
		"a stolen node":         {SignOut{}, false, false},
		"one sign-out":          {SignOut{Hash: hashOf("eve")}, true, true},
	} {
		n := newCurrentNode(t)
		n.account("", MakeLink{Hash: hashOf("early"), Feed: true})
		if !n.linkWorks("early") {
			t.Fatal("a feed needs no accounts")
		}
		n.addPeople("ann", "eve")
		n.addListsOf("eve", "home")
		n.account(hashOf("ann"), MakeLink{Hash: hashOf("of ann"), Feed: true})
		n.account(hashOf("eve"), MakeLink{Hash: hashOf("feed"), Feed: true}, MakeLink{Hash: hashOf("page"), Lists: []string{"home"}})
		n.account(Root, c.change)
		got := [...]bool{n.linkWorks("early"), n.linkWorks("of ann"), n.linkWorks("feed"), n.linkWorks("page")}
		if want := [...]bool{false, c.ann, c.eve, c.eve}; got != want {
			t.Errorf("after %s, these work: %v, want %v", name, got, want)
		}
	}
}
