package fsm

import (
	"cmp"
	"runtime/debug"
	"slices"
	"time"

	"todod/fsm/boltstore"
	"todod/fsm/todo"
)

// JoinToken lets new nodes join the cluster until it expires. It is a row, and never part of a backup.
type JoinToken struct {
	ID      string // random
	Hash    string // SHA-256 of the secret in the token
	End     int64  // expiry, Unix ms; in the payload of TypeToken, the lifetime in ms
	Nodes   uint64 // remaining uses
	Replace string // the removed member whose ID the new node may take, "" for none
}

const (
	// maxTokens limits the stored join tokens. A new token evicts the one that expires first.
	maxTokens = 100
	// keepTokens is how long an expired token is kept, so that an admitted node that missed the response can retry.
	keepTokens = 24 * time.Hour
)

// Encode returns the payload.
func (t JoinToken) Encode() []byte { return t.append(nil) }

func (t JoinToken) append(b []byte) []byte {
	b = appendBytes(appendBytes(b, t.ID), t.Hash)
	return appendBytes(appendUvarints(b, uint64(t.End), t.Nodes), t.Replace)
}

func (r *reader) joinToken() JoinToken {
	return JoinToken{ID: r.string(), Hash: r.string(), End: r.int(), Nodes: r.uvarint(), Replace: r.string()}
}

// applyToken stores a new join token, and deletes those that expired more than keepTokens ago. At maxTokens it also
// evicts the token that expires first.
func (r *Replica) applyToken(t JoinToken) Result {
	tokens := r.rows().joinTokens()
	// A known token stays as it is, because storing it again would undo a revocation.
	if slices.ContainsFunc(tokens, func(old JoinToken) bool { return old.ID == t.ID }) {
		return r.result(todo.OK)
	}
	slices.SortStableFunc(tokens, func(a, b JoinToken) int { return cmp.Compare(a.End, b.End) })
	for i, old := range tokens {
		if r.meta.age(old.End) > keepTokens.Milliseconds() || len(tokens)-i >= maxTokens {
			r.store.Delete(textKey(tabToken, old.ID))
		}
	}
	t.End += r.meta.Time // the command has the lifetime, and the row has the expiry
	r.storeToken(t)
	return r.result(todo.OK)
}

func (r *Replica) storeToken(t JoinToken) {
	r.store.Put(textKey(tabToken, t.ID), t.append(boltstore.NewRow(128)))
}

// useToken consumes one use of a new member's join token. It returns false if the token does not admit the member.
func (r *Replica) useToken(m Member, replaces bool) bool {
	t, ok := r.rows().joinToken(m.Token)
	if !ok || t.Nodes == 0 || t.End < r.meta.Time || replaces && t.Replace != m.ID {
		return false
	}
	t.Nodes--
	r.storeToken(t)
	return true
}

func decodeToken(b []byte) JoinToken {
	in := &reader{unread: b}
	t := in.joinToken()
	in.mustEnd()
	return t
}

func (r rows) joinToken(id string) (t JoinToken, ok bool) {
	return decodeRow(r.Get(textKey(tabToken, id)), decodeToken)
}

func (r rows) joinTokens() []JoinToken {
	return decodeRows(r, string(tabToken), func(_ string, payload []byte) JoinToken { return decodeToken(payload) })
}

// JoinToken returns the join token with the given ID, even if it has expired.
func (v *View) JoinToken(id string) (JoinToken, bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.rows.joinToken(id)
}
