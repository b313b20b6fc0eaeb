package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// goldenPasswords changes a password, which keeps a token and a feed that was used, and ends another of each.
func goldenPasswords(n *node) {
	n.addPeople("paula")
	for _, name := range []string{"kept", "ended"} {
		n.addToken(name+" token", "paula")
		n.account(hashOf("paula"), MakeLink{Hash: hashOf(name + " feed"), Feed: true})
	}
	n.account(Root, LinkSeen{hashOf("kept feed")})
	change := SetPassword{Person: idOf("paula"), Password: "another", Keep: []string{hashOf("kept token"), hashOf("kept feed")}}
	n.want(todo.OK, new(change.Command(hashOf("paula"))))
}

func TestFirstPasswordEndsNothing(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann")
	n.account(Root, addPerson("eve", defaultRole))
	n.account("", SignIn{Credential: Credential{Hash: hashOf("eve")}, Link: hashOf("link of eve")}) // as through a provider
	n.account(hashOf("eve"), SignIn{Credential: Credential{Hash: hashOf("laptop"), Person: idOf("eve")}})
	n.addToken("phone", "eve")

	for _, step := range []struct {
		password string
		stay     bool
	}{{"the first", true}, {"the second", false}} {
		n.want(todo.OK, new(SetPerson{Person{ID: idOf("eve"), Password: step.password}}.Command(hashOf("eve"))))
		if session, token := n.isSignedIn("laptop"), n.isSignedIn("phone"); session != step.stay || token != step.stay {
			t.Errorf("after %s password, the session is valid: %v, and the token: %v, want %v", step.password, session, token, step.stay)
		}
	}
}
