package main

import (
	"fmt"
	"net/http"
	"strings"

	"todod/deploy/chaos/history"
	"todod/httpapi/api"
)

// How many registers and books are in use at a time, and after how many operations each is replaced. Each is checked separately,
// and operations with an unknown outcome slow the check down.
const (
	inUse       = 10
	maxUses     = 150
	maxUnknowns = 4
)

// usage counts the operations on a register or a book.
type usage struct{ uses, unknown int }

func (u *usage) spent() bool { return u.uses >= maxUses || u.unknown >= maxUnknowns }

// register is an entry whose title is put and read.
type register struct {
	usage
	path string
}

// book is a pair of lists that one batch can change together.
type book struct {
	usage
	name    string
	ids     [2][]uint64        // acknowledged entries
	deleted [2]map[uint64]bool // entries that a client may have deleted
}

// listName returns the name of one of the two lists of a book.
func (b *book) listName(list int) string { return b.name + string(rune('a'+list)) }

// step performs one random operation. title must be unused.
func (c *client) step(title string) {
	switch k := c.random.IntN(130); {
	case k < 35:
		c.register(title, k)
	case k < 100:
		c.list(title, k)
	default:
		c.useKey(title)
	}
}

// countUnknown counts an operation with unknown outcome.
func (l *load) countUnknown(u *usage, outcome string) {
	if outcome == history.Unknown {
		l.mu.Lock()
		defer l.mu.Unlock()
		u.unknown++
	}
}

// register performs a read, a put or a put with If-Match on a register.
func (c *client) register(title string, k int) {
	i := c.random.IntN(inUse)
	c.l.mu.Lock()
	e := c.l.registers[i]
	unusable := e == nil || e.spent()
	if !unusable {
		e.uses++
	}
	c.l.mu.Unlock()

	if unusable {
		path := entriesPath(fmt.Sprintf("registers-%d", c.l.part))
		if a, outcome := c.write(http.MethodPost, path, newEntry(history.Start)); outcome == history.Done {
			c.l.mu.Lock()
			defer c.l.mu.Unlock()
			c.l.registers[i] = &register{path: fmt.Sprintf("%s/%d", path, decode[api.Entry](c.l.r, a).ID)}
		}
		return
	}

	in := history.RegisterOp{Entry: e.path}
	var header []string
	if k >= 15 {
		in.Write = title
	}
	if k >= 25 && c.etags[e.path] != "" {
		in.Match = c.etags[e.path]
		header = []string{"If-Match", in.Match}
	}

	c.l.regs.Record(c.id, in, func() (any, string) {
		var a response
		var outcome string
		if in.Write == "" {
			a, outcome = c.read(e.path)
		} else {
			a, outcome = c.write(http.MethodPut, e.path, newEntry(title), header...)
		}

		c.l.countUnknown(&e.usage, outcome)
		out := history.RegisterResult{Unknown: outcome == history.Unknown, Failed: a.status == http.StatusPreconditionFailed}
		if outcome == history.Done && !out.Failed {
			if a.status != http.StatusOK {
				c.l.r.violation("%s, which nobody deletes: %d %s", e.path, a.status, a.body)
				return out, outcome
			}
			out.Title, out.ETag = decode[api.Entry](c.l.r, a).Title, a.header.Get("ETag")
			c.etags[e.path] = out.ETag
		}
		return out, outcome
	})
}

// list does one operation on a list.
func (c *client) list(title string, k int) {
	b := c.l.book(c.random.IntN(inUse))
	in := history.ListOp{Book: b.name, List: c.random.IntN(2), Kind: history.Read}
	do := c.readList
	switch {
	case k < 60:
	case k < 82:
		in.Kind, in.Title, do = history.Add, title, c.add
	case k < 88:
		in.Kind, in.Title, do = history.Both, title, c.addToBoth
	default:
		in.Kind, do = history.Tick, c.change
		if k >= 94 {
			in.Kind = history.Delete
		}
		if in.ID = c.pickID(b, in); in.ID == 0 {
			return
		}
	}

	c.l.lists.Record(c.id, in, func() (any, string) {
		out, outcome := do(b, in)
		out.Unknown = outcome == history.Unknown
		c.l.countUnknown(&b.usage, outcome)
		return out, outcome
	})
}

// book returns the pair of lists in slot i, and counts one use. It replaces a spent pair, so that each history stays short enough to check.
func (l *load) book(i int) *book {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.books[i] == nil || l.books[i].spent() {
		l.books[i] = &book{
			name:    listOf(listOwners[i%len(listOwners)], fmt.Sprintf("book-%d-%d-", l.part, len(l.all))),
			deleted: [2]map[uint64]bool{{}, {}},
		}
		l.all = append(l.all, l.books[i])
	}
	l.books[i].uses++
	return l.books[i]
}

// pickID returns an acknowledged entry of a list, 0 if there is none.
func (c *client) pickID(b *book, in history.ListOp) uint64 {
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	ids := b.ids[in.List]
	if len(ids) == 0 {
		return 0
	}
	id := ids[c.random.IntN(len(ids))]
	if in.Kind == history.Delete {
		b.deleted[in.List][id] = true
	}
	return id
}

func (c *client) readList(b *book, in history.ListOp) (out history.ListResult, outcome string) {
	a, outcome := c.read(entriesPath(b.listName(in.List)) + "?limit=1000")
	if outcome == history.Done {
		out.Rows = rows(decode[api.Entries](c.l.r, a).Entries)
	}
	return out, outcome
}

// rows formats entries for a history.
func rows(all []api.Entry) string {
	var b strings.Builder
	for _, e := range all {
		b.WriteString(history.Row(e.ID, e.Title, e.Done))
	}
	return b.String()
}

func (c *client) add(b *book, in history.ListOp) (out history.ListResult, outcome string) {
	a, outcome := c.write(http.MethodPost, entriesPath(b.listName(in.List)), newEntry(in.Title))
	if outcome == history.Done {
		out.IDs[0] = decode[api.Entry](c.l.r, a).ID
	}
	c.added(b, in, outcome, out.IDs[0])
	if outcome == history.Done && c.random.IntN(3) == 0 {
		c.readBack(b, in.List, out.IDs[0], c.l.r.rev(a))
	}
	return out, outcome
}

// addToBoth adds to both lists of a book in one batch.
func (c *client) addToBoth(b *book, in history.ListOp) (out history.ListResult, outcome string) {
	body := fmt.Sprintf(`{"commands":[{"op":"add","list":%q,"title":%q},{"op":"add","list":%q,"title":%q}]}`,
		b.listName(0), in.Title, b.listName(1), in.Title)
	a, outcome := c.write(http.MethodPost, "/v1/batch", body, "Authorization", c.l.r.authorization(ownerIn(b.name)))
	if outcome == history.Done {
		for i, change := range decode[api.BatchResult](c.l.r, a).Results {
			out.IDs[i%2] = change.ID
		}
	}
	in.List = 0
	c.added(b, in, outcome, out.IDs[:]...)
	return out, outcome
}

// added records the ids of new entries, starting with in.List. If the write was not applied, it marks the title as refused.
func (c *client) added(b *book, in history.ListOp, outcome string, ids ...uint64) {
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	switch outcome {
	case history.NotApplied:
		c.l.refused[in.Title] = true
	case history.Done:
		for i, id := range ids {
			b.ids[in.List+i] = append(b.ids[in.List+i], id)
		}
	}
}

// readBack checks that a stale read on any node finds a new entry when Todod-Min-Index is the rev of the write.
func (c *client) readBack(b *book, list int, id, rev uint64) {
	path := fmt.Sprintf("%s/%d?consistency=stale", entriesPath(b.listName(list)), id)
	a, outcome := c.try(rev, http.MethodGet, path, "", "Todod-Min-Index", fmt.Sprint(rev))
	if outcome != history.Done {
		return
	}
	c.l.r.count("reads", 1)
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	if a.status == http.StatusNotFound && !b.deleted[list][id] {
		c.l.r.violation("%s is not there for a stale read with Todod-Min-Index %d, the rev it was added with", path, rev)
	}
}

// change marks an entry as done or deletes it.
func (c *client) change(b *book, in history.ListOp) (out history.ListResult, outcome string) {
	path := fmt.Sprintf("%s/%d", entriesPath(b.listName(in.List)), in.ID)
	var a response
	if in.Kind == history.Tick {
		a, outcome = c.write(http.MethodPatch, path, `{"done":true}`, "Content-Type", "application/merge-patch+json")
	} else {
		a, outcome = c.write(http.MethodDelete, path, "")
	}
	out.Missing = a.status == http.StatusNotFound
	return out, outcome
}
