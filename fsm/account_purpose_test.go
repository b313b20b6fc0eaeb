package fsm

import (
	"testing"

	"todod/fsm/todo"
)

func goldenPurposes(n *node) {
	n.addPeople("petra")
	n.account(Root, SetPerson{Person{ID: idOf("petra"), Role: Admin}})
	n.account(hashOf("petra"), tokenFor("petra", "for backups", ForBackups), tokenFor("petra", "for metrics", ForMetrics))
}

func goldenKeptTargets(n *node) {
	n.addPeople("rosa")
	n.account(hashOf("rosa"), Target{ID: "kept", Kind: "ntfy"}, Target{ID: "unconfirmed", Kind: "ntfy"})
	n.addPeople("rosa") // a second link is a reset
	n.account(hashOf("rosa"), KeepTarget{"kept"})
}

func tokenFor(person, secret string, purpose Purpose) SignIn {
	return SignIn{Credential: Credential{Hash: hashOf(secret), Person: idOf(person), Token: true, Purpose: purpose}}
}

// The state machine itself keeps a token for backups or metrics away from lists and settings.
func TestTokensWithAPurposeChangeNothing(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	for _, purpose := range []Purpose{ForBackups, ForMetrics} {
		n.want(Forbidden, new(tokenFor("eve", "of a member", purpose).Command(hashOf("eve"))))

		n.account(hashOf("ann"), tokenFor("ann", "token", purpose))
		add := addCommand("home", "x")
		add.Principal = hashOf("token")
		n.want(todo.NoList, add)
		n.want(Forbidden, new(Target{ID: "a", Kind: "ntfy"}.Command(hashOf("token"))))
		n.want(Forbidden, new(tokenFor("ann", "another", ForLists).Command(hashOf("token"))))
	}
}
