package main

import (
	"fmt"
	"net/http"

	"todod/deploy/chaos/history"
	"todod/httpapi/api"
)

// keysInUse is small, so that clients contend for each key.
const keysInUse = 2

// keyList returns the name of the list with the keys of this part.
func (l *load) keyList() string { return fmt.Sprint("keys-", l.part) }

// takeKey returns key i for one operation. A key that is spent is replaced by a new one.
func (l *load) takeKey(i int) *register {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.keys[i] == nil || l.keys[i].spent() {
		l.keysMade++
		l.keys[i] = &register{path: fmt.Sprintf("/v1/lists/%s/keys/a/%d", l.keyList(), l.keysMade)}
	}
	l.keys[i].uses++
	return l.keys[i]
}

// useKey performs a get, a put, a create-only put, a compare-and-swap or a delete on a key.
func (c *client) useKey(title string) {
	key := c.l.takeKey(c.random.IntN(keysInUse))
	in := history.KeyOp{Path: key.path, Method: http.MethodPut, Title: title}
	switch c.random.IntN(6) {
	case 0:
		in.Method = http.MethodGet
	case 1, 2:
		in.Method = http.MethodDelete
	case 3:
		in.OnlyNew = true
	case 4:
		in.Match = c.etags[key.path]
	}

	c.l.keyOps.Record(c.id, in, func() (any, string) {
		a, outcome := c.sendKeyOp(in)
		c.l.countUnknown(&key.usage, outcome)
		if outcome != history.Done {
			return history.KeyResult{}, outcome
		}
		out := history.KeyResult{Status: a.status}
		if a.status == http.StatusOK || a.status == http.StatusCreated {
			out.Title = decode[api.Entry](c.l.r, a).Title
			out.ETag = a.header.Get("ETag")
			c.etags[key.path] = out.ETag
		}
		return out, outcome
	})
}

func (c *client) sendKeyOp(in history.KeyOp) (response, string) {
	switch {
	case in.Method == http.MethodGet:
		return c.read(in.Path)
	case in.Method == http.MethodDelete:
		return c.write(in.Method, in.Path, "")
	case in.OnlyNew:
		return c.write(in.Method, in.Path, newEntry(in.Title), "If-None-Match", "*")
	case in.Match != "":
		return c.write(in.Method, in.Path, newEntry(in.Title), "If-Match", in.Match)
	}
	return c.write(in.Method, in.Path, newEntry(in.Title))
}
