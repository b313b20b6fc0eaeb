package fsm

import (
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"todod/fsm/internal/mention"
	"todod/fsm/todo"
)

// From version 4 the proposer finds the mentions of a comment, because that needs Unicode tables. The row keeps the IDs.
// An older row has only its text, which each read matches against the account names of that time.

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

// FindMentions sets Meant and Resolved in a new comment of a list. It does nothing below cluster version 4.
func (v *View) FindMentions(list string, c *todo.Comment) {
	defer v.guard(debug.SetPanicOnFault(true))
	if v.meta.Group < 4 || len(c.Text) > todo.MaxComment {
		return
	}
	var names mention.Names
	for _, p := range v.as.readers(v.Stored(list), v.list(list).Num) {
		names.Add(p.ID, p.Name, v.rows.profile(p.ID).DisplayName)
	}
	c.Meant, c.Resolved = names.Find(c.Text), true
}

// mentionsOf returns a function that gives the mentions of some people in a comment.
func (r rows) mentionsOf(people ...Person) func(*todo.Comment) []todo.Mention {
	renames := sync.OnceValue(r.renames)
	return func(c *todo.Comment) []todo.Mention {
		if c.Resolved || c.Imported || !strings.Contains(c.Text, "@") {
			return slices.DeleteFunc(slices.Clone(c.Meant), func(m todo.Mention) bool {
				return !slices.ContainsFunc(people, func(p Person) bool { return p.ID == m.Person })
			})
		}
		var names mention.Names
		for _, p := range people {
			all := renames()[p.ID]
			if next := slices.IndexFunc(all, func(a AuditRecord) bool { return a.Time > c.Time }); next >= 0 {
				p.Name = all[next].Of
			}
			if p.Since <= c.Time {
				names.AddAccount(p.ID, p.Name)
			}
		}
		return names.Find(c.Text)
	}
}

// renames returns the renamings in the audit log by the ID of the person, oldest first.
func (r rows) renames() map[string][]AuditRecord {
	all := map[string][]AuditRecord{}
	r.Scan(string(tabAudit), after(string(tabAudit)), func(key string, payload []byte) bool {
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
	meant := v.rows.mentionsOf(v.as.readers(v.Stored(list), v.list(list).Num)...)
	for i := range all {
		c := &all[i]
		c.Meant = meant(c)
		for j := range c.Meant {
			c.Meant[j].Person = v.as.personName(c.Meant[j].Person)
		}
		if v.as.keeps(c) {
			c.Keeper = ""
		}
	}
}

func appendMeant(c *todo.Comment) []byte {
	b := appendUvarints(nil, uint64(len(c.Meant)))
	for _, m := range c.Meant {
		b = appendUvarints(appendBytes(b, m.Person), uint64(m.From), uint64(m.To))
	}
	return b
}

// meant reads the mentions of a text. They must be in it, and in order.
func (r *reader) meant(text string) (all []todo.Mention) {
	end := uint64(0)
	for range r.count(3) {
		person, from, to := r.string(), r.uvarint(), r.uvarint()
		r.bad = r.bad || from < end || to <= from || to > uint64(len(text))
		all, end = append(all, todo.Mention{Person: person, From: int(from), To: int(to)}), to
	}
	return all
}
