package fsm

import (
	"runtime/debug"
	"strconv"
	"strings"

	"todod/fsm/todo"
)

// The owner sees a list at todo.List.Address, which is stored with the owner's ID, like a name. Everybody else sees it
// at an address derived from its identity. New lists, shares and renames can never redirect that address.

// sharedPrefix begins the addresses of lists that others share.
const sharedPrefix = "~"

// AddressOf returns the last segment of a list's CalDAV address in the home of the view's principal.
func (v *View) AddressOf(l *todo.List) string {
	if owner, _ := todo.CutOwner(l.Name); owner != "" {
		return sharedPrefix + strconv.FormatUint(l.Identity, 36)
	}
	_, address := v.viewer.owner(l.Address())
	return address
}

// Address returns the list at a CalDAV address in the home of the view's principal, if it exists.
func (v *View) Address(address string) (todo.List, bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	stored := v.viewer.storedName(v.viewer.personID(), address)
	// The address of an own list is its name, or a custom one from the index.
	for _, name := range []string{stored, v.rows.listAtAddress(stored)} {
		if l := v.rows.list(name); l.Num != noList && !l.InTrash() && l.Address() == stored {
			l = v.list(v.viewer.displayName(name))
			return l, l.Num != noList
		}
	}
	// The address of somebody else's list begins with sharedPrefix.
	if !v.viewer.hasAccounts() || !strings.HasPrefix(address, sharedPrefix) {
		return todo.List{}, false
	}
	for _, l := range v.viewer.sharedOrScopedLists() {
		l.Name = v.viewer.displayName(l.Name)
		if v.AddressOf(&l) == address {
			v.addOwnersZone(&l)
			return l, true
		}
	}
	return todo.List{}, false
}

// HadList reports whether a list has or had a name.
func (v *View) HadList(name string) bool {
	defer v.guard(debug.SetPanicOnFault(true))
	l := v.list(name)
	return l.Num != noList || l.LastID != 0 || v.rows.trashedList(v.Stored(name)).Num != noList
}

// HasList reports whether a list, or one in the trash, has a name.
func (v *View) HasList(name string) bool {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.list(name).Num != noList || v.rows.trashedList(v.Stored(name)).Num != noList
}
