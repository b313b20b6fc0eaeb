package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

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

// randomKeyOp returns a read or a write of a key, which may have a condition. title must be unused.
func (c *client) randomKeyOp(path, title string) history.KeyOp {
	methods := []string{http.MethodGet, http.MethodPut, http.MethodPut, http.MethodPatch, http.MethodPatch,
		http.MethodDelete, http.MethodDelete, http.MethodDelete, history.MethodCheck}
	in := history.KeyOp{Path: path, Method: methods[c.random.IntN(len(methods))]}
	switch in.Method {
	case http.MethodGet:
		return in
	case http.MethodPut, http.MethodPatch:
		in.Title = title
	}

	in.Batch = in.Method == history.MethodCheck || c.random.IntN(2) == 0
	switch c.random.IntN(4) {
	case 0:
		in.OnlyNew = true
	case 1:
		in.Match = c.etags[path]
	}
	return in
}

// useKey performs a random operation on a key.
func (c *client) useKey(title string) {
	key := c.l.takeKey(c.random.IntN(keysInUse))
	in := c.randomKeyOp(key.path, title)
	send := c.sendKeyOp
	if in.Batch {
		send = c.sendKeyBatch
	}

	c.l.keyOps.Record(c.id, in, func() (any, string) {
		out, outcome := send(in)
		c.l.countUnknown(&key.usage, outcome)
		if outcome != history.Done {
			return history.KeyResult{}, outcome
		}
		if out.ETag != "" {
			c.etags[key.path] = out.ETag
		}
		return out, outcome
	})
}

// sendKeyOp sends an operation to the path of its key.
func (c *client) sendKeyOp(in history.KeyOp) (out history.KeyResult, outcome string) {
	var conditions []string
	if in.OnlyNew {
		conditions = []string{"If-None-Match", "*"}
	} else if in.Match != "" {
		conditions = []string{"If-Match", in.Match}
	}

	var a response
	switch in.Method {
	case http.MethodGet:
		a, outcome = c.read(in.Path)
	case http.MethodDelete:
		a, outcome = c.write(in.Method, in.Path, "", conditions...)
	case http.MethodPatch:
		a, outcome = c.write(in.Method, in.Path+"?create=true", newEntry(in.Title), conditions...)
	default:
		a, outcome = c.write(in.Method, in.Path, newEntry(in.Title), conditions...)
	}

	out.Status = a.status
	if outcome == history.Done && (a.status == http.StatusOK || a.status == http.StatusCreated) {
		out.Title, out.ETag = decode[api.Entry](c.l.r, a).Title, a.header.Get("ETag")
	}
	return out, outcome
}

// keyBatch returns the batch of an operation: a check if it has a condition, and then its write.
func keyBatch(in history.KeyOp) (batch api.Batch) {
	list, key, _ := strings.Cut(strings.TrimPrefix(in.Path, "/v1/lists/"), "/keys/")
	check := api.Command{Op: "check", List: list, Key: key, IfMatch: in.Match}
	if in.OnlyNew {
		check.IfNoneMatch = "*"
	}
	if in.Method == history.MethodCheck || in.OnlyNew || in.Match != "" {
		batch.Commands = append(batch.Commands, check)
	}

	write := api.Command{Op: strings.ToLower(in.Method), List: list, Key: key}
	write.Create = in.Method == http.MethodPatch
	write.MissingOK = in.Method == http.MethodDelete
	if in.Title != "" {
		write.Title = &in.Title
	}
	if in.Method != history.MethodCheck {
		batch.Commands = append(batch.Commands, write)
	}
	return batch
}

// sendKeyBatch sends an operation as a batch. The last command has its result.
func (c *client) sendKeyBatch(in history.KeyOp) (out history.KeyResult, outcome string) {
	body, _ := json.Marshal(keyBatch(in)) // it has only texts and flags
	floor := c.l.rev.Load()
	a, outcome := c.submit(floor, http.MethodPost, "/v1/batch", string(body))
	out.Status = a.status
	if outcome != history.Done || a.status != http.StatusOK {
		return out, outcome
	}
	results := decode[api.BatchResult](c.l.r, a).Results
	if len(results) == 0 {
		c.l.r.violation("%s has no results", body)
		return out, outcome
	}

	last := results[len(results)-1]
	if last.Entry != nil {
		out.Title, out.ETag = last.Entry.Title, `"`+last.Entry.ETag+`"`
	}
	if last.Op == "add" {
		out.Status = http.StatusCreated
	} else if last.Op == "delete" && last.ID != 0 {
		out.Status = http.StatusNoContent
	}

	if last.Op != "check" && last.ID != 0 {
		c.checkNewRev(a, floor, in.Method+" as the batch "+string(body))
	} else if rev := a.header.Get("Todod-Rev"); rev != "" {
		c.l.r.violation("%s changed nothing, and got rev %s", body, rev)
	}
	return out, outcome
}
