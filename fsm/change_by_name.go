package fsm

import (
	"cmp"
	"slices"

	"todod/fsm/todo"
)

// A change from version 1, or from before there were accounts, has no audience. This file infers its lists from their names and
// from the later changes. Where that fails for a follower whom the change may concern, the follower must start over.

// listEvents holds the changes to whole lists in a range of revs.
type listEvents struct {
	upto    uint64
	vacated map[string][]listEvent // by stored name: when a list lost it, in order
	shares  []listEvent            // changes of the principal's shares, in order
	named   map[string]bool        // IDs of the owners who renamed or restored a list
}

// listEvent is an item of a change.
type listEvent struct {
	rev  uint64
	item int
	name string
	num  uint64 // of a renamed list; otherwise 0
}

// read extends the range so that it covers the revs from one up to that of the view.
func (p *listEvents) read(v *View, from uint64) {
	if p.upto < from { // nothing that was read is needed any more
		*p = listEvents{upto: from - 1, vacated: map[string][]listEvent{}, named: map[string]bool{}}
	}
	if p.upto >= v.meta.Rev {
		return
	}

	v.scanChanges("", p.upto, func(rev uint64, payload []byte) bool {
		for i, it := range decodeChange(rev, payload).Items {
			owner, _ := v.as.owner(it.List)
			switch from := it.Left().List; {
			case it.Kind == todo.DeleteList:
				p.vacated[it.List] = append(p.vacated[it.List], listEvent{rev: rev, item: i})
			case it.Kind == todo.PatchList && from != "": // a rename
				p.vacated[from] = append(p.vacated[from], listEvent{rev: rev, item: i, num: it.ListChange.Num})
				p.named[owner] = true
			case it.Kind == todo.UntrashList:
				p.named[owner] = true
				// A share keeps the ID of its guest in Origin.List.
			case it.Kind == todo.Share && it.Origin.List == v.as.id:
				p.shares = append(p.shares, listEvent{rev: rev, item: i, name: it.List})
			}
		}
		return true
	})

	p.upto = v.meta.Rev
}

// number returns the number of the list that had a name at an item. It returns 0 if the list was deleted and is not in the trash
// any more.
func (p *listEvents) number(in rows, at listEvent) (num uint64) {
	later := p.vacated[at.name]
	i, _ := slices.BinarySearchFunc(later, at, func(a, b listEvent) int {
		return cmp.Or(cmp.Compare(a.rev, b.rev), cmp.Compare(a.item, b.item))
	})
	if i == len(later) { // no list has lost the name since
		return in.list(at.name).Num
	}
	end := later[i]
	if end.num != noList { // the list was renamed
		if now := in.names(end.num).now; in.list(now).Num == end.num || in.trashedList(now).Num == end.num {
			return end.num
		}
		return 0
	}
	// The list was deleted. The trash identifies it unless the same rev freed the name once more.
	lastInRev := i+1 == len(later) || later[i+1].rev != end.rev
	if l := in.trashedList(at.name); l.Rev == end.rev && lastInRev {
		return l.Num
	}
	return 0
}

// accessByName is sight.access for a change without an audience.
func (s *sight) accessByName(c *Change, i int, name string, owns bool) (shared, scoped bool) {
	a := &s.v.as
	it := &c.Items[i]
	s.past.read(s.v, c.Rev)
	num := uint64(0)
	if it.Kind != todo.PurgeList {
		num = s.past.number(a.rows, listEvent{rev: c.Rev, item: i, name: name})
	}
	owner, _ := a.owner(name)
	scoped = s.inScope(c, name, num)
	// Only a rename or a restore can hide that a list was in the scope of a token.
	deletedSinceToken := it.Kind == todo.DeleteList && c.Time >= a.cred.Since
	identified := num != noList && !deletedSinceToken
	scopeKnown := scoped || !s.past.named[owner] || identified
	if !scoped && scopeKnown {
		return false, false
	}
	shared = true
	shareKnown := true
	if !owns {
		shared, shareKnown = s.sharedByName(c.Rev, it, owner, num)
	}
	dependsOnScope := shared && !scopeKnown
	s.doubt = s.doubt || !shareKnown || dependsOnScope
	return shared, scoped
}

// sharedByName reports whether a guest may see an item of the list with a number, and whether that is certain.
func (s *sight) sharedByName(rev uint64, it *todo.Item, owner string, num uint64) (shared, known bool) {
	a := &s.v.as
	if num == noList { // the list is gone: the refusal is certain only if its owner never shared with the guest
		log := s.grantLog()
		return false, log.complete && !log.owners[owner]
	}
	shared = a.rows.shared(num, a.id) != todo.NoRight
	isRename := it.Kind == todo.PatchList && it.Left().List != "" // a former guest may still see that
	if !shared && !isRename {
		return false, true
	}
	laterOnThisList := func(e listEvent) bool { return e.rev > rev && s.past.number(a.rows, e) == num }
	if !slices.ContainsFunc(s.past.shares, laterOnThisList) {
		return shared, true
	}
	// The share changed later, and the change does not say how. The item precedes the share if that was its only change ever.
	log := s.grantLog()
	names := a.rows.names(num)
	changes := log.names[names.now]
	for _, was := range names.was {
		changes += log.names[was.name]
	}
	return false, log.complete && names.since == 0 && changes == 1
}

// grantLog summarises the audit records about the shares of one person.
type grantLog struct {
	complete bool            // the audit log has every share of the cluster
	owners   map[string]bool // by ID
	names    map[string]int  // the number of records, by the stored name of the list
}

func (s *sight) grantLog() *grantLog {
	if s.grants != nil {
		return s.grants
	}
	a := &s.v.as
	log := &grantLog{complete: a.rows.lastAudit() <= maxAudit, owners: map[string]bool{}, names: map[string]int{}}
	a.rows.Scan(string(tabAudit), after(string(tabAudit)), func(key string, payload []byte) bool {
		switch record := decodeAudit(key, payload); record.Action {
		case AuditRestore: // a backup brings shares without their records
			log.complete = false
		case AuditRead, AuditWrite, AuditUnshare:
			if owner, _ := a.owner(record.Of); record.Person == a.id {
				log.owners[owner] = true
				log.names[record.Of]++
			}
		}
		return log.complete
	})
	s.grants = log
	return log
}
