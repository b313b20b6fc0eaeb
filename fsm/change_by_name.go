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
	upto           uint64
	vacated        map[string][]listEvent // by stored name: when a list lost it, in order
	shares         []listEvent            // changes of the principal's shares, in order
	renamingOwners map[string]bool        // IDs of the owners who renamed or restored a list
}

// listEvent is an item of a change.
type listEvent struct {
	rev  uint64
	item int
	name string
	num  uint64 // of a renamed list; otherwise 0
}

// read collects the deletions, renames and restores of lists, and the changes of the viewer's shares, from the given rev up
// to that of the view. It reads only revs that it has not read before.
func (events *listEvents) read(v *View, from uint64) {
	if events.upto < from { // nothing that was read is needed any more
		*events = listEvents{upto: from - 1, vacated: map[string][]listEvent{}, renamingOwners: map[string]bool{}}
	}
	if events.upto >= v.meta.Rev {
		return
	}

	v.scanChanges("", events.upto, func(rev uint64, payload []byte) bool {
		for i, item := range decodeChange(rev, payload).Items {
			owner, _ := v.viewer.owner(item.List)
			// vacated records when each name lost its list. Left returns the old name of a renamed list.
			switch from := item.Left().List; {
			case item.Kind == todo.DeleteList:
				events.vacated[item.List] = append(events.vacated[item.List], listEvent{rev: rev, item: i})
			case item.Kind == todo.PatchList && from != "": // a rename
				events.vacated[from] = append(events.vacated[from], listEvent{rev: rev, item: i, num: item.ListChange.Num})
				events.renamingOwners[owner] = true
			case item.Kind == todo.UntrashList:
				events.renamingOwners[owner] = true
			// A share keeps the ID of its guest in Origin.List.
			case item.Kind == todo.Share && item.Origin.List == v.viewer.id:
				events.shares = append(events.shares, listEvent{rev: rev, item: i, name: item.List})
			}
		}
		return true
	})

	events.upto = v.meta.Rev
}

// number returns the number of the list that had event.name at the time of the event. It looks for the next time that a
// list lost this name. It returns 0 if the list was deleted and is not in the trash any more.
func (events *listEvents) number(state rows, event listEvent) (listNum uint64) {
	losses := events.vacated[event.name]
	i, _ := slices.BinarySearchFunc(losses, event, func(a, b listEvent) int {
		return cmp.Or(cmp.Compare(a.rev, b.rev), cmp.Compare(a.item, b.item))
	})
	if i == len(losses) { // no list has lost the name since
		return state.list(event.name).Num
	}
	nextLoss := losses[i]
	if nextLoss.num != noList { // the list was renamed
		name := state.nameHistory(nextLoss.num).current
		if state.list(name).Num == nextLoss.num || state.trashedList(name).Num == nextLoss.num {
			return nextLoss.num
		}
		return 0
	}
	// The list was deleted. The trash identifies it unless the same rev freed the name once more.
	lastInRev := i+1 == len(losses) || losses[i+1].rev != nextLoss.rev
	if l := state.trashedList(event.name); l.Rev == nextLoss.rev && lastInRev {
		return l.Num
	}
	return 0
}

// accessByName reports whether the viewer may see item i of an old change that does not record its readers, and whether the
// viewer's token covers the list. It infers the list from its name, and sets s.uncertain if the answer is a guess.
func (s *changeFilter) accessByName(change *Change, i int, name string, owns bool) (permitted, inScope bool) {
	viewer := &s.view.viewer
	item := &change.Items[i]
	s.listEvents.read(s.view, change.Rev) // the later deletions and renames tell which list had the name
	listNum := uint64(0)
	if item.Kind != todo.PurgeList { // a purged list has no number any more
		listNum = s.listEvents.number(viewer.rows, listEvent{rev: change.Rev, item: i, name: name})
	}
	owner, _ := viewer.owner(name)
	inScope = s.inScope(change, name, listNum)
	// "Not in scope" may be wrong only if the owner has renamed or restored a list since. Even then it is certain if the
	// list's number is known, unless the item deletes the list during the token's life (from cred.Since).
	deletedSinceToken := item.Kind == todo.DeleteList && change.Time >= viewer.cred.Since
	identified := listNum != noList && !deletedSinceToken
	scopeKnown := inScope || !s.listEvents.renamingOwners[owner] || identified
	if !inScope && scopeKnown {
		return false, false
	}
	permitted = true
	shareKnown := true
	if !owns {
		permitted, shareKnown = s.sharedByName(change.Rev, item, owner, listNum)
	}
	dependsOnScope := permitted && !scopeKnown
	s.uncertain = s.uncertain || !shareKnown || dependsOnScope
	return permitted, inScope
}

// sharedByName reports whether a guest may see an item of an old change that does not record its readers, and whether
// that answer is certain. If the guest's share has not changed since rev, the present share decides. Otherwise the item
// is hidden, and the answer is certain only if the audit log proves that the guest had no share at rev.
func (s *changeFilter) sharedByName(rev uint64, item *todo.Item, owner string, listNum uint64) (shared, certain bool) {
	viewer := &s.view.viewer
	if listNum == noList { // the list is gone: the refusal is certain only if its owner never shared with the guest
		log := s.grantLog()
		return false, log.complete && !log.owners[owner]
	}
	shared = viewer.rows.sharedRight(listNum, viewer.id) != todo.NoRight
	isRename := item.Kind == todo.PatchList && item.Left().List != "" // a former guest may still see that
	if !shared && !isRename {
		return false, true
	}
	laterOnThisList := func(e listEvent) bool { return e.rev > rev && s.listEvents.number(viewer.rows, e) == listNum }
	if !slices.ContainsFunc(s.listEvents.shares, laterOnThisList) {
		return shared, true
	}
	// The share changed later, and the change does not say how. The item precedes the share if that was its only change ever.
	log := s.grantLog()
	// The audit log records shares by list name, so count under every name that the list has had.
	names := viewer.rows.nameHistory(listNum)
	changes := log.countByList[names.current]
	for _, former := range names.former {
		changes += log.countByList[former.name]
	}
	allNamesKnown := names.since == 0
	return false, log.complete && allNamesKnown && changes == 1
}

// grantLog summarises the audit records about the shares of one person.
type grantLog struct {
	complete    bool            // the audit log has every share of the cluster
	owners      map[string]bool // by ID
	countByList map[string]int  // the number of records, by the stored name of the list
}

// grantLog returns a summary of the audit records about the viewer's shares. It reads the audit log once. The summary
// says which owners changed a share of the viewer, and how often for each list. It is complete unless old records were
// dropped or a backup was restored. An incomplete summary proves nothing, so the scan then stops.
func (s *changeFilter) grantLog() *grantLog {
	if s.grants != nil {
		return s.grants
	}
	viewer := &s.view.viewer
	log := &grantLog{complete: viewer.rows.lastAudit() <= maxAudit, owners: map[string]bool{}, countByList: map[string]int{}}
	viewer.rows.Scan(string(tabAudit), prefixEnd(string(tabAudit)), func(key string, payload []byte) bool {
		switch record := decodeAudit(key, payload); record.Action {
		case AuditRestore: // a backup brings shares without their records
			log.complete = false
		case AuditRead, AuditWrite, AuditUnshare:
			if owner, _ := viewer.owner(record.Of); record.Person == viewer.id {
				log.owners[owner] = true
				log.countByList[record.Of]++
			}
		}
		return log.complete
	})
	s.grants = log
	return log
}
