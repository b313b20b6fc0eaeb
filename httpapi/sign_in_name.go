package httpapi

import (
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
)

// maxTypedName limits the bytes of a name at sign-in that are compared. No name is longer in any normal form.
const maxTypedName = 64 * todo.MaxDisplayName

// signsIn returns the person whom a typed name means: the one with that account name, or else with that display name. It is the zero
// Person for nobody. The result counted is the name against which the attempt counts, for a person their account name.
//
// Similar spellings, such as "Zoë Lee" and "zoe-lee", share a count whether or not somebody has the name. Otherwise a lockout would
// tell which names exist. For the same reason the loop looks at everybody.
func (d *directory) signsIn(typed string) (who fsm.Person, counted string) {
	if len(typed) > maxTypedName {
		typed = ""
	}
	dashed := func(key string) string { return strings.ReplaceAll(key, " ", "-") }
	account, _ := todo.PersonName(typed) // "" matches nobody
	key := nameKey(typed)
	spelling := dashed(key)
	counted = spelling
	for _, p := range d.people {
		shown := nameKey(d.profiles[p.ID].DisplayName) // the directory has only unambiguous ones
		similar := nameKey(p.Name) == spelling || dashed(shown) == spelling
		if similar && key != "" {
			counted = p.Name
		}
		firstByDisplayName := shown == key && key != "" && who.ID == ""
		if p.Name == account || firstByDisplayName {
			who = p
		}
	}
	if who.ID != "" {
		counted = who.Name
	}
	return who, counted
}
