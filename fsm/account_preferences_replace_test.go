package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// readFor returns the command that a person's device sends after it has read the preference.
func (n *node) readFor(person string, change Preference) AccountCommand {
	v := n.view()
	defer v.Close()
	v.As(hashOf(person), 0)
	return v.IfUnchanged(change)
}

// goldenReplacedPreferences lets two devices change a preference that both have read. The second is refused.
func goldenReplacedPreferences(n *node) {
	n.addPeople("petra")
	phone := n.readFor("petra", Preference{"filters", "of the phone"})
	laptop := n.readFor("petra", Preference{"filters", "of the laptop"})
	n.want(todo.OK, new(phone.Command(hashOf("petra"))))
	n.want(PreferenceChanged, new(laptop.Command(hashOf("petra"))))
}

func TestOnlyAChangeOfThatPreferenceRefusesItsReplacement(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		who       string
		meanwhile Preference
		code      todo.Code
		stored    string
	}{
		"another value":      {"ann", Preference{"lists", "other"}, PreferenceChanged, "other"},
		"a deletion":         {"ann", Preference{"lists", ""}, PreferenceChanged, ""},
		"the same value":     {"ann", Preference{"lists", "inherited"}, todo.OK, "new"},
		"another preference": {"ann", Preference{"filters", "other"}, todo.OK, "new"},
		"another person":     {"eve", Preference{"lists", "other"}, todo.OK, "new"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newCurrentNode(t)
			n.account("", Preference{"lists", "inherited"})
			n.addPeople("ann", "eve")

			replacement := n.readFor("ann", Preference{"lists", "new"})
			n.account(hashOf(c.who), c.meanwhile)
			n.want(c.code, new(replacement.Command(hashOf("ann"))))

			v := n.view()
			defer v.Close()
			v.As(hashOf("ann"), 0)
			if got := v.Preference("lists"); got != c.stored {
				t.Errorf("ann's preference is %q, want %q", got, c.stored)
			}
		})
	}
}
