package fsm

import (
	"slices"

	"todod/fsm/boltstore"
	"todod/fsm/internal/rule"
)

// From version 2, a cluster with accounts counts what each person holds of the pools that all share. Commands of every version
// update the counts. Keys and history from before, or from a backup, are held by nobody, who counts as one more person.

// The pools. Their numbers are stored.
const (
	poolKeys    = iota // idempotency keys, by sender
	poolHistory        // changes of entries, by author
	poolStorage        // lists, entries and trash, by owner: see account_quota.go
	poolCount
)

const nobody = ""

// usage is an amount of a pool.
type usage struct{ rows, bytes int64 }

// pool mirrors the rows of tabUsage for one pool.
type pool struct {
	held    map[string]usage
	changed []string          // people whose rows are to be written at the end of the command
	head    map[string]string // where each person's rows in tabHeld begin: saves scanning rows deleted since the last flush
}

func usageKey(pool byte, person string) string { return string([]byte{tabUsage, pool}) + person }

func heldKey(pool byte, person, item string) string {
	return string([]byte{tabHeld, pool}) + person + "/" + item
}

func decodeUsage(b []byte) usage {
	in := &reader{unread: b}
	u := usage{in.int(), in.int()}
	in.mustEnd()
	return u
}

// loadUsage reads what each person holds of each pool, and how far the storage is counted.
func (r *Replica) loadUsage(in rows) {
	for id := range r.pools {
		p, prefix := pool{held: map[string]usage{}, head: map[string]string{}}, usageKey(byte(id), "")
		in.Scan(prefix, prefixEnd(prefix), func(key string, payload []byte) bool {
			p.held[key[len(prefix):]] = decodeUsage(payload)
			return true
		})
		r.pools[id] = p
	}
	r.storage = storageCount{cursor: string(in.Get(storageCursorKey)), quota: in.quota()}
}

// storeUsage writes the counts that a command changed.
func (r *Replica) storeUsage() {
	for id := range r.pools {
		p := &r.pools[id]
		for _, person := range p.changed {
			if u, ok := p.held[person]; ok {
				r.store.Put(usageKey(byte(id), person), appendUvarints(boltstore.NewRow(12), uint64(u.rows), uint64(u.bytes)))
			} else {
				r.store.Delete(usageKey(byte(id), person))
			}
		}
		p.changed = p.changed[:0]
	}
}

func (p *pool) add(person string, rows, bytes int) {
	u := p.held[person]
	u = (usage{u.rows + int64(rows), u.bytes + int64(bytes)})
	if u == (usage{}) {
		delete(p.held, person)
	} else {
		p.held[person] = u
	}
	if !slices.Contains(p.changed, person) {
		p.changed = append(p.changed, person)
	}
}

// holder returns who holds the keys and history that a person adds now.
func (r *Replica) holder(person string) string {
	if !r.meta.countsUsage() {
		return nobody
	}
	return person
}

func (m *meta) countsUsage() bool { return m.has(rule.UsageCounters) && m.hasAccounts() }

// addToPool records that a person holds an item. An item is a key that sorts by age.
func (r *Replica) addToPool(pool byte, person, item string, bytes int) {
	if person != nobody {
		r.store.Insert(heldKey(pool, person, item), boltstore.NewRow(0))
		r.pools[pool].add(person, 1, bytes)
	}
}

// removeFromPool reverses addToPool, if the person holds the item.
func (r *Replica) removeFromPool(pool byte, person, item string, bytes int) {
	if r.pools[pool].held[person].rows == 0 {
		return
	}
	if key := heldKey(pool, person, item); r.rows().Get(key) != nil {
		r.store.Delete(key)
		r.pools[pool].add(person, -1, -bytes)
	}
}

// oldestHeld returns the oldest item of a person, "" if they hold none.
func (r *Replica) oldestHeld(pool byte, person string) string {
	prefix, head := heldKey(pool, person, ""), r.pools[pool].head
	keys := r.rows().Keys(max(prefix, head[person]), prefixEnd(prefix), 1)
	if len(keys) == 0 {
		return ""
	}
	head[person] = keys[0]
	return keys[0][len(prefix):]
}

func byRows(u usage) uint64  { return uint64(u.rows) }
func byBytes(u usage) uint64 { return uint64(u.bytes) }

// heaviest returns the ID of the person who holds most of the pool's total, or nobody if the part without a holder is at
// least as large. Of equals it takes the lowest ID, so the order of the map does not matter.
func (p *pool) heaviest(total uint64, weigh func(usage) uint64) (person string) {
	most := uint64(0)
	for id, u := range p.held {
		weight := weigh(u)
		total -= weight
		winsTie := weight == most && id < person
		if weight > most || winsTie {
			person, most = id, weight
		}
	}
	if total >= most { // what remains of the total is held by nobody
		return nobody
	}
	return person
}

// FairShare is the rule of the pools that all people share. It reports whether a person who holds own may take more. users
// counts the people who hold something, this person included. Below the limit everybody may. A full pool refuses those who
// hold an equal share or more. The others may fill it to twice the limit. Apply depends on the rule, so it never changes.
func FairShare(own, total, limit uint64, users int) bool {
	return total < limit || total < 2*limit && own*uint64(users) < limit
}
