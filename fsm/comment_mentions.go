package fsm

import (
	"runtime/debug"
	"slices"
	"sync"

	"todod/fsm/todo"
)

// From version 4 the receiving node finds the mentions of a comment, because that needs Unicode tables. The row keeps
// the IDs. An older row has only its text, which each read matches against the account names of that time.

// readers returns the owner and the guests of a stored list, unless they were removed.
func (a *actor) readers(stored string, num uint64) (all []Person) {
	owner, _ := a.owner(stored)
	for _, id := range append(a.rows.sharers(num), owner) {
		if p, ok := a.rows.person(id); ok && p.Role != Dismissed {
			all = append(all, p)
		}
	}
	return all
}

// Readers returns the people who can be mentioned in a list: its owner and its guests.
func (v *View) Readers(list string) []Person {
	defer v.guard(debug.SetPanicOnFault(true))
	if num := v.list(list).Num; num != noList {
		return v.viewer.readers(v.Stored(list), num)
	}
	return nil
}

// mentionsOf returns a function that finds the mentions of the given people in a comment. Each result has the person's ID.
func (r rows) mentionsOf(people ...Person) func(*todo.Comment) []todo.Mention {
	renames := sync.OnceValue(r.renames)
	nameAt := func(p Person, time int64) string {
		all := renames()[p.ID]
		if next := slices.IndexFunc(all, func(a AuditRecord) bool { return a.Time > time }); next >= 0 {
			return all[next].Of // the next renaming recorded the old name
		}
		return p.Name
	}

	return func(c *todo.Comment) (found []todo.Mention) {
		all := c.Meant
		matches := func(p Person, id string) bool { return p.ID == id }
		// An old comment stores no IDs, so match its text against the names of that time.
		if !c.Resolved && !c.Imported {
			all = todo.MentionedNames(c.Text)
			matches = func(p Person, name string) bool {
				return p.Since <= c.Time && nameAt(p, c.Time) == name
			}
		}

		for _, m := range all {
			if i := slices.IndexFunc(people, func(p Person) bool { return matches(p, m.Person) }); i >= 0 {
				m.Person = people[i].ID
				found = append(found, m)
			}
		}
		return found
	}
}

// renames returns the renamings in the audit log by the ID of the person, oldest first.
func (r rows) renames() map[string][]AuditRecord {
	all := map[string][]AuditRecord{}
	r.Scan(string(tabAudit), prefixEnd(string(tabAudit)), func(key string, payload []byte) bool {
		if a := decodeAudit(key, payload); a.Action == AuditRename {
			all[a.Person] = append(all[a.Person], a)
		}
		return true
	})
	return all
}

// ShowComments prepares comments of a list for the view's principal. Meant then has account names, and only those of the list's
// present readers. Keeper stays only if it is somebody else.
func (v *View) ShowComments(list string, all []todo.Comment) {
	defer v.guard(debug.SetPanicOnFault(true))
	mentionsIn := v.rows.mentionsOf(v.Readers(list)...)
	for i := range all {
		c := &all[i]
		c.Meant = mentionsIn(c)
		for j := range c.Meant {
			c.Meant[j].Person = v.viewer.personName(c.Meant[j].Person)
		}
		if v.viewer.isKeeper(c) {
			c.Keeper = ""
		}
	}
}

func appendMentions(c *todo.Comment) []byte {
	b := appendUvarints(nil, uint64(len(c.Meant)))
	for _, m := range c.Meant {
		b = appendUvarints(appendBytes(b, m.Person), uint64(m.From), uint64(m.To))
	}
	return b
}

// mentions reads the mentions of a text. They must be in it, and in order.
func (r *reader) mentions(text string) (all []todo.Mention) {
	end := uint64(0)
	for range r.count(3) { // each takes at least 3 bytes
		person, from, to := r.string(), r.uvarint(), r.uvarint()
		r.malformed = r.malformed || from < end || to <= from || to > uint64(len(text))
		all, end = append(all, todo.Mention{Person: person, From: int(from), To: int(to)}), to
	}
	return all
}
