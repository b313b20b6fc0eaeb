package fsm

import (
	"runtime/debug"
	"slices"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// Entries store people by ID, because people can be renamed. Commands, results and the views of a principal have names.

// mayBeAssigned reports whether the person with an ID may write a list, which has its stored name. Anybody else counts as nobody.
func (a *actor) mayBeAssigned(list *todo.List, person string) bool {
	p, ok := a.rows.person(person)
	if !ok || p.Role == Dismissed {
		return false
	}
	owner, _ := a.owner(list.Name)
	other := actor{rows: a.rows, first: a.first, id: person}
	return owner == person || a.rows.shared(list.Num, person) >= todo.Write || other.inherits(owner)
}

// MayBeAssigned implements todo.People.
func (v *applyView) MayBeAssigned(list *todo.List, person string) bool {
	a := actor{rows: v.rows, first: v.meta.First}
	return a.mayBeAssigned(list, person)
}

// MayBeAssigned reports whether the person with a name may write a list. An assignee who may not counts as nobody.
func (v *View) MayBeAssigned(list, name string) bool {
	defer v.guard(debug.SetPanicOnFault(true))
	a := actor{rows: v.rows, first: v.meta.First}
	return a.mayBeAssigned(&todo.List{Name: v.Stored(list), Num: v.list(list).Num}, v.rows.personNamed(name))
}

// Me returns the name of the person whose lists the view's principal calls their own, "" without accounts.
func (v *View) Me() string {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.as.personName(v.as.self())
}

// unknownPerson stands for a name that nobody has. It is refused like a person without the right, so that the answer does not
// tell who has an account.
const unknownPerson = "?"

// storePeople replaces the names of people in an operation by their IDs.
func (a *actor) storePeople(op *todo.Op) {
	m := op.Fields.More
	if m == nil || m.Assignee == "" && m.Rotation == nil {
		return
	}
	id := func(name string) string {
		switch id := a.rows.personNamed(name); {
		case id != "" || name == "":
			return id
		case name == "me":
			return a.self()
		}
		return unknownPerson
	}
	c := *m
	c.Assignee = id(m.Assignee)
	c.Rotation = mapped(m.Rotation, id)
	op.Fields.More = &c
}

func mapped(texts []string, to func(string) string) []string {
	texts = slices.Clone(texts)
	for i := range texts {
		texts[i] = to(texts[i])
	}
	return texts
}

// nameCache holds what an actor has looked up to name the people of entries.
type nameCache struct {
	names map[string]string // by ID
	list  string            // the stored name of the last list
	owner string            // the name of its owner, "" unless it is shared
	since int64             // when the owner got the account, Unix ms
}

// namesPeople reports whether entries are shown with names. Results of version 1 must stay as they are.
func (a *actor) namesPeople() bool { return a.hasAccounts() && a.follows(rule.NamedPeople) }

// personName is nameOf with a cache. It returns "" for "".
func (a *actor) personName(id string) string {
	name, ok := a.cache.names[id]
	if !ok && id != "" {
		if a.cache.names == nil {
			a.cache.names = map[string]string{}
		}
		name = a.rows.nameOf(id)
		a.cache.names[id] = name
	}
	return name
}

// addedBy returns the name of the person who added an entry of a stored list. It is "" for the owner of a list that is not
// shared, and for an entry that is older than the accounts.
func (a *actor) addedBy(stored string, e *todo.Entry) string {
	if id := e.More.Get().Adder; id != "" {
		return a.personName(id)
	}
	c := &a.cache
	if c.list != stored { // without an Adder, the owner added the entry
		c.list, c.owner = stored, ""
		if a.rows.isShared(a.rows.listNum(stored)) {
			id, _ := a.owner(stored)
			owner, _ := a.rows.person(id)
			c.owner, c.since = owner.Name, owner.Since
		}
	}
	if e.Created < c.since {
		return ""
	}
	return c.owner
}

// named returns m with names in place of IDs, and with addedBy. If that differs from m, it is built in room, which may be nil.
func (a *actor) named(m *todo.More, addedBy string, room *todo.More) *todo.More {
	from := m.Get()
	if addedBy == "" && from.Assignee == "" && from.Completer == "" && from.Rotation == nil {
		return m
	}
	if room == nil {
		room = new(todo.More)
	}
	*room = *from
	room.Assignee = a.personName(room.Assignee)
	room.Completer = a.personName(room.Completer)
	room.AddedBy = addedBy
	room.Rotation = mapped(room.Rotation, a.personName)
	return room
}

// nameEntry replaces the IDs of people in an entry of a stored list by their names. See named for room.
func (a *actor) nameEntry(stored string, e *todo.Entry, room *todo.More) {
	if a.namesPeople() && e.ID != 0 {
		e.More = a.named(e.More, a.addedBy(stored, e), room)
	}
}

// nameEntry is actor.nameEntry for a list under the name that the principal uses.
func (v *View) nameEntry(list string, e *todo.Entry, room *todo.More) {
	if !v.as.namesPeople() {
		return
	}
	if v.called != list {
		v.called, v.stored = list, v.Stored(list)
	}
	v.as.nameEntry(v.stored, e, room)
}

// nameTrace replaces the IDs of people in a change of an entry by their names.
func (a *actor) nameTrace(t *todo.Trace) {
	if a.hasAccounts() {
		t.Who, t.From.More, t.To.More = a.personName(t.Who), a.named(t.From.More, "", nil), a.named(t.To.More, "", nil)
	}
}

// peopleOnly returns the names in the fields of a named entry, nil if there are none.
func peopleOnly(m *todo.More) *todo.More {
	if m == nil || m.Assignee == "" && m.Completer == "" && m.AddedBy == "" && m.Rotation == nil {
		return nil
	}
	return withPeople(nil, m)
}

// withPeople returns m with the names of another entry, unless those are nil.
func withPeople(m, people *todo.More) *todo.More {
	if people == nil {
		return m
	}
	c := *m.Get()
	c.Assignee, c.Rotation, c.Completer, c.AddedBy = people.Assignee, people.Rotation, people.Completer, people.AddedBy
	return &c
}

// remindsOnly returns the ID of the one person who gets the reminders of an entry, or "" if all readers do. That is the assignee,
// unless no message would reach them.
func (a *actor) remindsOnly(list *todo.List, e *todo.Entry) string {
	to := actor{rows: a.rows, first: a.first, id: e.More.Get().Assignee}
	if to.id == "" || !a.mayBeAssigned(list, to.id) || a.rows.muted(list.Num, to.settings()) {
		return ""
	}
	owner, _ := a.owner(list.Name)
	if owner != to.id && a.rows.shared(list.Num, to.id) == todo.NoRight { // an admin who inherited the list gets none of its reminders
		return ""
	}
	if !slices.ContainsFunc(a.rows.targets(to.settings()), func(t Target) bool { return t.enabled() }) {
		return ""
	}
	return to.id
}

// RemindsOther reports whether the reminders of an entry from Ringing go only to somebody other than the view's principal.
func (v *View) RemindsOther(list string, e *todo.Entry) bool {
	defer v.guard(debug.SetPanicOnFault(true))
	return e.More.Get().Assignee != "" && v.as.remindsOther(v.Stored(list), e)
}

func (a *actor) remindsOther(stored string, e *todo.Entry) bool {
	if id := e.More.Get().Assignee; id == "" || id == a.self() {
		return false
	}
	return a.remindsOnly(&todo.List{Name: stored, Num: a.rows.listNum(stored)}, e) != ""
}
