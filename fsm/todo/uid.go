package todo

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"strconv"
	"strings"
)

// generatedUIDSuffix is the suffix of generated UIDs.
const generatedUIDSuffix = "@todod"

// UID returns the UID of an entry of the list. The default UID is derived from the entry's ID, its creation time and
// the identity of the list. None of these changes when the list is renamed, or restored on other machines.
func (l *List) UID(e *Entry) string {
	if uid := e.More.Get().UID; uid != "" {
		return uid
	}
	return MakeUID(l.Identity, e.ID, e.Created)
}

// MakeUID returns the default UID of an entry. Created is in Unix ms. Apply depends on the result, so it must stay the
// same in every release.
func MakeUID(identity, id uint64, created int64) string {
	var b [24]byte
	binary.BigEndian.PutUint64(b[:], identity)
	binary.BigEndian.PutUint64(b[8:], id)
	binary.BigEndian.PutUint64(b[16:], uint64(created))
	sum := sha256.Sum256(b[:])
	return strconv.FormatUint(id, 10) + "-" + hex.EncodeToString(sum[:12]) + generatedUIDSuffix
}

// IDInUID returns the entry ID in a UID of the form that MakeUID generates, and 0 for other UIDs.
func IDInUID(uid string) uint64 {
	text, ok := strings.CutSuffix(uid, generatedUIDSuffix)
	text, _, dash := strings.Cut(text, "-")
	if !ok || !dash {
		return 0
	}
	id, _ := strconv.ParseUint(text, 10, 64)
	return id
}

// File returns the file name of an entry of the list, the last part of its address in CalDAV.
func (l *List) File(e *Entry) string {
	if file := e.More.Get().File; file != "" {
		return file
	}
	return l.UID(e) + icsSuffix
}

// icsSuffix is the suffix of default file names.
const icsSuffix = ".ics"

// UIDOf returns the UID in a default file name, or "" if the name does not have that form.
func UIDOf(file string) string {
	uid, ok := strings.CutSuffix(file, icsSuffix)
	if !ok {
		return ""
	}
	return uid
}

// checkUnique checks that no other entry has the UID or the file name of an entry. old is nil if it is new in the list. A
// generated UID needs no check, because it contains the ID.
func (tx *Txn) checkUnique(list *List, e, old *Entry) Code {
	after, before := e.More.Get(), old.more()
	if after.UID == before.UID && after.File == before.File {
		return OK
	}
	existed := old != nil && old.ID != 0
	if existed && before.UID != "" && after.UID != before.UID { // only a generated UID may be replaced
		return UIDFixed
	}
	if after.UID != "" && after.UID != before.UID && tx.idByUID(list, after.UID, e.ID) != 0 {
		return UIDTaken
	}

	if after.UID == "" && after.File == "" { // the file name follows from the generated UID, so it is unique too
		return OK
	}

	file := list.File(e)
	if id := tx.idByFile(list, file); id != 0 && id != e.ID {
		return FileTaken
	}
	// A custom file name of the form UID.ics may be the default file name of another entry.
	if uid := UIDOf(file); uid != "" && after.File != "" {
		if id := tx.idByUID(list, uid, e.ID); id != 0 {
			if other, _ := tx.entry(list.Num, id); other.More.Get().File == "" {
				return FileTaken
			}
		}
	}
	return OK
}

// idByFile returns the ID of the entry with the given custom file name, 0 if there is none.
func (tx *Txn) idByFile(list *List, file string) uint64 {
	for _, id := range []uint64{tx.fileAt[uidKey{list.Num, file}], tx.view.File(list.Num, file)} {
		if e, ok := tx.entry(list.Num, id); id != 0 && ok && e.More.Get().File == file {
			return id
		}
	}
	return 0
}

// more returns the fields of an entry that may be nil.
func (e *Entry) more() *More {
	if e == nil {
		return &emptyMore
	}
	return e.More.Get()
}

// idByUID returns the ID of the entry with the given UID, or 0 if there is none. It ignores the entry with ID except.
func (tx *Txn) idByUID(list *List, uid string, except uint64) uint64 {
	// The candidates: the entry that took the UID in this command, the stored holder, and the ID in a generated UID.
	for _, id := range []uint64{tx.uidAt[uidKey{list.Num, uid}], tx.view.UID(list.Num, uid), IDInUID(uid)} {
		if id == 0 || id == except {
			continue
		}
		if e, ok := tx.entry(list.Num, id); ok && list.UID(&e) == uid { // the command may have changed it
			return id
		}
	}
	return 0
}

// renameUID handles an entry whose generated UID is replaced by a custom one. The entry keeps its file name. Its
// subtasks get a new rev, because their calendar data contains the parent's UID.
func (tx *Txn) renameUID(list *List, e, old *Entry, now int64, rev uint64) Code {
	if m := *e.More; m.File == "" {
		m.File = list.File(old)
		e.More = &m
	}
	childIDs := tx.children(list.Num, e.ID, MaxDescendants)
	if tx.exceedsBatch(len(childIDs)) {
		return TooMany
	}
	if !tx.takeAlong(list.Num, childIDs...) {
		return TreeTooLarge
	}
	for _, id := range childIDs {
		old, _ := tx.entry(list.Num, id)
		child := old
		child.Rev, child.Updated = rev, now
		tx.setEntry(list.Num, child, old, wasInList)
		tx.sideEffects = append(tx.sideEffects, Item{Kind: Patch, List: list.Name, Entry: child, Changed: true})
	}
	return OK
}
