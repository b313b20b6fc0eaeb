package fsm

import (
	"runtime/debug"
	"slices"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// Entries store people by ID, because people can be renamed. Commands, results and the views of a principal have names.

// mayBeAssigned reports whether the person with an ID may write a list, which has its stored name. Anybody else counts as nobody,
// and so does a program.
func (a *actor) mayBeAssigned(list *todo.List, person string) bool {
	p, ok := a.rows.person(person)
	if !ok || p.Role == Dismissed || p.Role == Program {
		return false
	}
	owner, _ := a.owner(list.Name)
	other := actor{rows: a.rows, firstPerson: a.firstPerson, id: person}
	return owner == person || a.rows.sharedRight(list.Num, person) >= todo.Write || other.inheritsFrom(owner)
}

// MayBeAssigned implements todo.People.
func (v *applyView) MayBeAssigned(list *todo.List, person string) bool {
	a := actor{rows: v.rows, firstPerson: v.meta.First}
	return a.mayBeAssigned(list, person)
}

// MayBeAssigned reports whether the person with a name may write a list. An assignee who may not counts as nobody.
func (v *View) MayBeAssigned(list, name string) bool {
	defer v.guard(debug.SetPanicOnFault(true))
	a := actor{rows: v.rows, firstPerson: v.meta.First}
	return a.mayBeAssigned(&todo.List{Name: v.Stored(list), Num: v.list(list).Num}, v.rows.personNamed(name))
}

// Me returns the name of the person whose lists the view's principal calls their own, "" without accounts.
func (v *View) Me() string {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.viewer.personName(v.viewer.personID())
}

// unknownPerson stands for a name that nobody has. It is refused like a person without the right, so that the answer does not
// tell who has an account.
const unknownPerson = "?"

// resolvePeople replaces the names in an operation's assignee and rotation by IDs. "me" means the actor, unless somebody
// has that name. An empty name stays empty, and any other name without an account becomes unknownPerson.
func (a *actor) resolvePeople(op *todo.Op) {
	more := op.Fields.More
	if more == nil || more.Assignee == "" && more.Rotation == nil {
		return
	}
	id := func(name string) string {
		switch id := a.rows.personNamed(name); {
		case id != "" || name == "":
			return id
		case name == "me":
			return a.personID()
		}
		return unknownPerson
	}
	resolved := *more
	resolved.Assignee = id(more.Assignee)
	resolved.Rotation = mapTexts(more.Rotation, id)
	op.Fields.More = &resolved
}

func mapTexts(texts []string, to func(string) string) []string {
	texts = slices.Clone(texts)
	for i := range texts {
		texts[i] = to(texts[i])
	}
	return texts
}

// nameCache holds what an actor has looked up to name the people of entries.
type nameCache struct {
	names      map[string]string // by ID
	list       string            // the stored name of the last list
	ownerName  string            // the name of its owner, "" unless it is shared
	ownerSince int64             // when the owner got the account, Unix ms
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
func (a *actor) addedBy(storedName string, e *todo.Entry) string {
	if id := e.More.Get().Adder; id != "" {
		return a.personName(id)
	}
	cache := &a.cache
	if cache.list != storedName { // without an Adder, the owner added the entry
		cache.list, cache.ownerName = storedName, ""
		if a.rows.isShared(a.rows.listNum(storedName)) {
			id, _ := a.owner(storedName)
			owner, _ := a.rows.person(id)
			cache.ownerName, cache.ownerSince = owner.Name, owner.Since
		}
	}
	if e.Created < cache.ownerSince { // the entry is older than the owner's account
		return ""
	}
	return cache.ownerName
}

// withNames returns m with names in place of IDs, and with addedBy. A result that differs from m is built in buf, unless
// buf is nil.
func (a *actor) withNames(m *todo.More, addedBy string, buf *todo.More) *todo.More {
	from := m.Get()
	if addedBy == "" && from.Assignee == "" && from.Completer == "" && from.Rotation == nil {
		return m
	}
	if buf == nil {
		buf = new(todo.More)
	}
	*buf = *from
	buf.Assignee = a.personName(buf.Assignee)
	buf.Completer = a.personName(buf.Completer)
	buf.AddedBy = addedBy
	buf.Rotation = mapTexts(buf.Rotation, a.personName)
	return buf
}

// nameEntry replaces the IDs of people in an entry of a stored list by their names. Unless buf is nil, it holds the new
// fields.
func (a *actor) nameEntry(stored string, e *todo.Entry, buf *todo.More) {
	if a.namesPeople() && e.ID != 0 {
		e.More = a.withNames(e.More, a.addedBy(stored, e), buf)
	}
}

// nameEntry is actor.nameEntry for a list under the name that the principal uses.
func (v *View) nameEntry(list string, e *todo.Entry, buf *todo.More) {
	if !v.viewer.namesPeople() {
		return
	}
	if v.cachedName != list {
		v.cachedName, v.cachedStoredName = list, v.Stored(list)
	}
	v.viewer.nameEntry(v.cachedStoredName, e, buf)
}

// nameTrace replaces the IDs of people in a change of an entry by their names.
func (a *actor) nameTrace(t *todo.Trace) {
	if a.hasAccounts() {
		t.Who, t.From.More, t.To.More = a.personName(t.Who), a.withNames(t.From.More, "", nil), a.withNames(t.To.More, "", nil)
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

// soleRecipient returns the ID of the one person who gets the reminders of an entry, or "" if all readers do. That is
// the assignee, unless no message would reach them.
func (a *actor) soleRecipient(list *todo.List, e *todo.Entry) string {
	assignee := actor{rows: a.rows, firstPerson: a.firstPerson, id: e.More.Get().Assignee}
	if assignee.id == "" || !a.mayBeAssigned(list, assignee.id) || a.rows.muted(list.Num, assignee.settingsOwner()) {
		return ""
	}
	owner, _ := a.owner(list.Name)
	// An admin who inherited the list gets none of its reminders.
	if owner != assignee.id && a.rows.sharedRight(list.Num, assignee.id) == todo.NoRight {
		return ""
	}
	if !slices.ContainsFunc(a.rows.targets(assignee.settingsOwner()), func(t Target) bool { return t.trusted() }) {
		return ""
	}
	return assignee.id
}

// RemindsOther reports whether the reminders of an entry from Ringing go only to somebody other than the view's principal.
func (v *View) RemindsOther(list string, e *todo.Entry) bool {
	defer v.guard(debug.SetPanicOnFault(true))
	return e.More.Get().Assignee != "" && v.viewer.remindsOther(v.Stored(list), e)
}

func (a *actor) remindsOther(stored string, e *todo.Entry) bool {
	if id := e.More.Get().Assignee; id == "" || id == a.personID() {
		return false
	}
	return a.soleRecipient(&todo.List{Name: stored, Num: a.rows.listNum(stored)}, e) != ""
}
