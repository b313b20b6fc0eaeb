package todo

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Right is what a person may do with a list. Rights are stored: never renumber them.
type Right uint8

// The rights. Each includes those before it.
const (
	NoRight Right = 0
	Read    Right = 1
	Write   Right = 2 // change to-dos, and all fields of the list except its name
	Own     Right = 3 // rename, share, delete and restore the list
)

// MaxPersonName limits a person's name, in bytes of NFC.
const MaxPersonName = 64

// PersonName checks the name of a person and returns it in the form that is stored and compared: in NFC and lower case,
// without spaces around it.
func PersonName(name string) (string, error) {
	if len(name) > 8*MaxPersonName { // too long in any form: do not normalise it
		return "", invalid("person", "must be at most %d bytes long", MaxPersonName)
	}
	if !utf8.ValidString(name) {
		return "", invalid("person", "must be valid UTF-8")
	}
	name = NFC(strings.ToLower(NFC(strings.TrimSpace(name))))
	if err := checkPersonName(name); err != nil {
		return "", err
	}
	return name, nil
}

// checkPersonName checks a name without normalising it.
func checkPersonName(name string) error {
	switch {
	case name == "":
		return invalid("person", "must not be empty")
	case len(name) > MaxPersonName:
		return invalid("person", "must be at most %d bytes long", MaxPersonName)
	case name == "." || name == ".." || name == "root":
		return invalid("person", "must not be ., .. or root")
	case strings.ContainsFunc(name, func(r rune) bool { return r == '/' || r == ':' || unicode.IsControl(r) || unicode.IsSpace(r) }):
		return invalid("person", "must be one word without / and :")
	}
	return nil
}

// WithOwner returns the qualified list name OWNER/NAME, or just NAME if owner is "".
func WithOwner(owner, name string) string {
	if owner == "" {
		return name
	}
	return owner + "/" + name
}

// CutOwner is the reverse of WithOwner. The owner is "" for an unqualified name.
func CutOwner(list string) (owner, name string) {
	if owner, name, ok := strings.Cut(list, "/"); ok {
		return owner, name
	}
	return "", list
}

// NamesOwner reports whether the command names a list of another person, as OWNER/NAME.
func (c *Command) NamesOwner() bool {
	for i := range c.Ops {
		if op := &c.Ops[i]; strings.Contains(op.List, "/") || strings.Contains(op.To, "/") {
			return true
		}
	}
	return false
}

// listName is ListName, but takes OWNER/NAME too if there are accounts.
func (c *Command) listName(list string) (string, error) {
	owner, name, others := strings.Cut(list, "/")
	if !others || !c.Accounts {
		return FindListName("", list, c.Names)
	}
	owner, err := FindPersonName(owner, c.Names)
	if err != nil {
		return "", err
	}
	return FindListName(owner, name, c.Names)
}

// Needs returns the rights that the operation requires for List and, if it names another list, for To.
func (op *Op) Needs() (list, to Right) {
	switch op.Kind {
	case Copy:
		return Read, Write
	case Move:
		return Write, Write
	case DeleteList, UntrashList, PurgeList, Share:
		return Own, NoRight
	case PatchList:
		if op.To != "" { // a rename
			return Own, NoRight
		}
	}
	return Write, NoRight
}

// Sharing is a person's new right to a list after a Share.
type Sharing struct {
	Num    uint64 // of the list
	Person string
	May    Right // NoRight: the list is no longer shared with them
}

// share grants or revokes the right of the person To to read or write a list. It creates the list if it does not exist.
// It must be the only operation of its command.
// op.May is the new right. NoRight revokes.
func (tx *Txn) share(op *Op, rev uint64) (Item, Code) {
	list := tx.list(op.List)
	if !tx.conditionHolds(op.If, list.exists(), list.Rev) {
		return Item{}, Precondition
	}
	if !list.exists() && op.May == NoRight { // revoking a right creates no list
		return Item{}, NoList
	}
	if tx.isReserved(&list) {
		return Item{}, NoList
	}
	item := Item{Kind: Share, List: op.List, Entry: Entry{Rev: list.Rev}, Origin: Ref{List: op.To}}
	if list.exists() && tx.view.Shared(list.Num, op.To) == op.May {
		return item, OK // the person has this right already
	}

	tx.createIfMissing(&list)
	if op.May != NoRight {
		tx.storeOwnersZone(&list) // a shared list stays when its owner moves, so it needs its own zone
	}
	list.Rev = rev
	tx.setList(list)
	tx.Sharing = &Sharing{list.Num, op.To, op.May}
	item.Entry.Rev, item.Changed = rev, true
	return item, OK
}
