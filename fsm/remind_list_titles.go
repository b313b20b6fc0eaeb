package fsm

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"todod/fsm/todo"
)

// listTitles returns the title of each list in a message to the actor, by the list's name. As in the web page, another person's
// list names its owner only if a second list has the same title. An actor with more than todo.MaxPage lists always gets the owner.
func (a *actor) listTitles(m *Message) map[string]string {
	titles := map[string]string{}
	lists := sync.OnceValues(func() ([]todo.List, bool) { return a.lists("", "", todo.MaxPage) })

	add := func(listName string, listNum uint64) {
		if titles[listName] != "" {
			return
		}

		l, live := a.currentList(listNum, listName)
		if !live { // the title of a deleted list is made from its name alone
			l = todo.List{}
		}
		l.Name = listName
		title := titleOfList(&l)

		if owner, _ := todo.CutOwner(listName); owner != "" {
			all, more := lists()
			sameTitle := func(o todo.List) bool { return o.Name != listName && strings.EqualFold(titleOfList(&o), title) }
			if more || slices.ContainsFunc(all, sameTitle) {
				title += " (" + cmp.Or(m.DisplayNames[owner], owner) + ")"
			}
		}
		titles[listName] = title
	}

	for i := range m.Reminders {
		add(m.Reminders[i].List, m.Reminders[i].listNum)
	}
	for i := range m.Notices {
		add(m.Notices[i].List, m.Notices[i].listNum)
	}
	return titles
}

// titleOfList returns the title of a list, or its name without the owner.
func titleOfList(l *todo.List) string {
	_, name := todo.CutOwner(l.Name)
	return cmp.Or(truncateTitle(l.More.Get().Title), name)
}
