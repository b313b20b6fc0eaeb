package todo

import (
	"strings"
	"unicode/utf8"
)

// Names are stored in the normal form of the Unicode version of their day. A later version may give the same text another
// form. So a name that is stored exactly as it is given wins over its normal form.

// StoredNames tells which names are stored. It is asked only about a name that differs from its normal form.
type StoredNames interface {
	// HasList reports whether a list, or one in the trash, has exactly this name, which may be OWNER/NAME.
	HasList(name string) bool
	// HasPerson reports whether a person has exactly this name.
	HasPerson(name string) bool
}

// FindPersonName is PersonName for a person who may exist. stored may be nil.
func FindPersonName(name string, stored StoredNames) (string, error) {
	normal, err := PersonName(name)
	if normal != name && mayBeOldForm(name, stored) && IsStoredPersonName(name) && stored.HasPerson(name) {
		return name, nil
	}
	return normal, err
}

// FindListName is ListName for a list that may exist. owner is the stored name of its owner, or "" for the caller's own list.
// The result has the owner. stored may be nil.
func FindListName(owner, name string, stored StoredNames) (string, error) {
	normal, err := ListName(name)
	if normal != name && mayBeOldForm(name, stored) && IsStoredListName(name) && stored.HasList(WithOwner(owner, name)) {
		return WithOwner(owner, name), nil
	}
	return WithOwner(owner, normal), err
}

func mayBeOldForm(name string, stored StoredNames) bool { return stored != nil && !isASCII(name) }

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}

// IsStoredListName reports whether ListName can have returned a name under some version of Unicode.
func IsStoredListName(name string) bool {
	return name != "" && utf8.ValidString(name) && checkListName(name) == nil
}

// IsStoredPersonName reports whether PersonName can have returned a name under some version of Unicode.
func IsStoredPersonName(name string) bool {
	hasCapital := strings.ContainsFunc(name, func(r rune) bool { return 'A' <= r && r <= 'Z' })
	return !hasCapital && utf8.ValidString(name) && checkPersonName(name) == nil
}
