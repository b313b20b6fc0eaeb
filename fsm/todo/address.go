package todo

import (
	"strconv"
	"strings"
)

// CalDAV clients identify a list by its address. An address never changes and is not reused, because a client would
// confuse the two lists. The exception is a client that explicitly requests the address of a deleted list.

// Address returns the last part of the address of a list in CalDAV.
func (l *List) Address() string {
	if address := l.More.Get().Address; address != "" {
		return address
	}
	return l.OwnName()
}

// freeAddress returns an address for a new list whose name was an address before.
func (tx *Txn) freeAddress(name string, listNum uint64) string {
	address := name + "-" + strconv.FormatUint(listNum, 10)
	for tx.list(address).LastID != 0 || tx.view.Addressed(address) != "" {
		address += "-"
	}
	return address
}

// hasAddress reports whether any list outside the trash has the given address.
func (tx *Txn) hasAddress(address string) bool {
	if l := tx.list(address); l.exists() && l.Address() == address {
		return true
	}
	l := tx.list(tx.view.Addressed(address))
	return l.exists() && !l.InTrash() && l.Address() == address
}

// addList creates an empty list. No other list may have its name, or the CalDAV address if the operation gives one.
func (tx *Txn) addList(op *Op, rev uint64) (Item, Code) {
	list := tx.list(op.List)
	if list.exists() {
		return Item{}, NameTaken
	}
	address := ""
	if op.ListFields != nil {
		address = op.ListFields.Address
	}
	if address != "" && tx.hasAddress(address) {
		return Item{}, AddressTaken
	}

	tx.createIfMissing(&list)
	more := tx.setListFields(&list, op.ListFields, list.More.Get())
	if address == op.List {
		more.Address = "" // the name is the default address, which is not stored
	} else if address != "" {
		more.Address = address
	}

	list.Rev = rev
	list.More = more.orNil()
	tx.setList(list)
	return Item{Kind: AddList, List: op.List, Entry: Entry{Rev: rev}, Changed: true}, OK
}

// checkAddress validates the address of a list.
func checkAddress(address string) error {
	if strings.Trim(address, ".") == "" && address != "" {
		return invalid("address", "must not be . or ..")
	}
	return fileName("address", address)
}
