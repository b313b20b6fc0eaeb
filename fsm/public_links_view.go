package fsm

import (
	"cmp"
	"runtime/debug"
	"slices"
	"strings"

	"todod/fsm/todo"
)

// Links returns the unexpired links that the view's principal has made to a list, or their feeds if list is "". The oldest is first.
func (v *View) Links(list string) []PublicLink {
	defer v.guard(debug.SetPanicOnFault(true))
	l := v.list(list)
	all := slices.DeleteFunc(v.rows.publicLinks(v.as.self()), func(p PublicLink) bool {
		return p.expired(v.now) || list == "" && !p.Feed || list != "" && (l.Num == 0 || !p.isOf(&l))
	})
	slices.SortStableFunc(all, func(a, b PublicLink) int { return cmp.Compare(a.Made, b.Made) })
	return all
}

// LinkedLists returns the lists of a link that still exist and that the view's principal may read, by the names that they use.
// all is true for a feed of all lists.
func (v *View) LinkedLists(p *PublicLink) (lists []string, all bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	names := v.rows.locate(p.lists)
	for _, ref := range p.lists {
		name := names[ref.identity]
		if name != "" && !strings.HasPrefix(name, todo.TrashPrefix) && (v.as.first == "" || v.as.reads(name)) {
			lists = append(lists, v.as.displayName(name))
		}
	}
	return lists, len(p.lists) == 0
}

// AsMakerOf finds a link by the hash of its secret, and makes the view that of its maker. Call it after As(Root). It returns false,
// and the view must not be used, if the link is unknown or has ended. The caller shows only the link's LinkedLists.
//
// A link from before the first account has no maker, and ends with that account.
func (v *View) AsMakerOf(hash string) (PublicLink, bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	p, ok := v.rows.publicLink(hash)
	maker, known := v.rows.person(p.Person)
	if !ok || p.expired(v.now) || v.HasAccounts() && (!known || maker.Role == Dismissed) {
		return PublicLink{}, false
	}
	v.last, v.as = todo.List{}, actor{rows: v.rows, first: v.meta.First, id: p.Person, rules: v.meta.Group}
	return p, true
}
