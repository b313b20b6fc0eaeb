package fsm

import (
	"cmp"
	"runtime/debug"
	"slices"
	"strings"

	"todod/fsm/boltstore"
	"todod/fsm/internal/rule"
)

// 'todod setup' on a new machine invites its first person, who usually has an account in the backup too. That invitation yields to
// the backup's account, which would otherwise lose its name to an empty one.

// AuditYield is the action of an invitation that a restore removed, in an AuditRecord. Of is its name. It is stored.
const AuditYield = "remove invitation"

// splitYielding returns the cluster's people that stay, and those that yield their names to the backup's.
func (b *builder) splitYielding(cluster rows, firstPerson string) (stay, yield []Person) {
	if !b.follows(rule.InvitationsYield) {
		return cluster.people(), nil
	}
	for _, p := range cluster.people() {
		if b.hasNamesake(cluster, &p) && cluster.onlyInvited(&p, firstPerson) && !cluster.ownsList(p.ID, firstPerson) {
			yield = append(yield, p)
		} else {
			stay = append(stay, p)
		}
	}
	return stay, yield
}

// hasNamesake reports whether the backup lacks a person of the cluster, and would bring another one with that name.
func (b *builder) hasNamesake(cluster rows, p *Person) bool {
	other := string(b.Get(textKey(tabPersonName, p.Name)))
	_, renamed := cluster.person(other) // the cluster's name for that person wins
	return other != "" && !renamed && b.Get(textKey(tabPerson, p.ID)) == nil
}

// onlyInvited reports whether a person has never signed in. The first person has no stage for that, and counts if a link is the
// only way in.
func (r rows) onlyInvited(p *Person, firstPerson string) bool {
	if p.Role == Dismissed || p.Password != "" || r.subject(p.ID) != (Subject{}) || len(r.credentials(p.ID)) > 0 {
		return false
	}
	return p.ID == firstPerson || r.profile(p.ID).Stage == Invited
}

// ownsList reports whether a person owns a list, also in the trash.
func (r rows) ownsList(id, firstPerson string) (owns bool) {
	names := actor{firstPerson: firstPerson}
	r.Scan(string(tabList), prefixEnd(string(tabList)), func(key string, _ []byte) bool {
		owner, _ := names.owner(trimTable(key))
		owns = owner == id
		return !owns
	})
	return owns
}

// dropYielding removes an invited person whose name goes to a person from the backup. It deletes the rows that the restore
// has copied for the invited person. The audit log keeps the name in place of the ID.
func (b *builder) dropYielding(p *Person) (err error) {
	for _, table := range tableSpecs {
		if table.scope != scopePerson {
			continue
		}
		for _, key := range b.Keys(textKey(table.letter, p.ID)) {
			err = cmp.Or(err, b.Delete(key))
		}
	}
	for _, key := range b.Keys(string(tabAudit)) {
		if record := decodeAudit(key, b.Get(key)); record.Person == p.ID {
			record.Person = p.Name
			err = cmp.Or(err, b.Put(key, appendAudit(boltstore.NewRow(96), &record)))
		}
	}
	return err
}

// RemovedInvitations returns the names of the invited people whom the last restore removed, sorted.
func (v *View) RemovedInvitations() (names []string) {
	defer v.guard(debug.SetPanicOnFault(true))
	v.rows.ScanBack(prefixEnd(string(tabAudit)), string(tabAudit), func(key string, payload []byte) bool {
		a := decodeAudit(key, payload)
		if a.Action == AuditYield {
			names = append(names, strings.Clone(a.Of))
		}
		return a.Action != AuditRestore
	})
	slices.Sort(names)
	return names
}
