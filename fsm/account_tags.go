package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"runtime/debug"

	"todod/fsm/boltstore"
	"todod/fsm/internal/rule"
)

// Changes of people take no rev, but they change what a read answers. This file has what entity tags need beside the rev.

// renamedKey is the key of the row with the first rev after the last renaming of a person. No backup has it.
const renamedKey = string(tabSetting) + "renamed"

func (r *Replica) noteRenaming() {
	if r.meta.has(rule.RenamingRev) {
		r.store.Put(renamedKey, appendUvarints(boltstore.NewRow(8), r.meta.Rev+1))
	}
}

// RenamedSince reports whether a person was renamed after a rev. It knows only renamings from cluster version 4 on.
func (v *View) RenamedSince(rev uint64) bool {
	defer v.guard(debug.SetPanicOnFault(true))
	if !v.HasAccounts() {
		return false
	}
	b := v.rows.Get(renamedKey)
	return b != nil && rev < decodeID(b)
}

// ViewerHash returns a hash, in hex, of the view's person, the limits of their token, and the names and roles of all people.
func (v *View) ViewerHash() string {
	defer v.guard(debug.SetPanicOnFault(true))
	b := appendBytes(nil, v.viewer.id)
	if c := &v.viewer.cred; c.ReadOnly || c.Lists != nil {
		b = appendBytes(b, c.Hash)
	}
	for _, p := range v.rows.people() {
		b = append(appendBytes(appendBytes(b, p.ID), p.Name), byte(p.Role))
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}
