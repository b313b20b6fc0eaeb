package fsm

import (
	"cmp"
	"slices"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// A comment concerns the assignee of its entry, the person who added the entry, earlier commenters and those whom it mentions.
// Notices and news follow the choice NoticeAssigned: a choice of their own would be off in every stored row.

// followers returns the IDs of the people whom every comment of an entry concerns.
func (a *actor) followers(l *todo.List, e *todo.Entry) []string {
	m := e.More.Get()
	owner, _ := a.owner(l.Name)
	people := []string{cmp.Or(m.Adder, owner)}
	if m.Assignee != "" && a.mayBeAssigned(l, m.Assignee) {
		people = append(people, m.Assignee)
	}
	return people
}

// concerned returns the sorted IDs of the people whom a new comment concerns. They may include its sender, and people without rights.
func (a *actor) concerned(l *todo.List, e *todo.Entry, added *todo.Comment) []string {
	people := a.followers(l, e)
	for _, c := range a.rows.thread(l.Num, e.ID) {
		people = append(people, c.By)
	}
	for _, name := range added.Mentions {
		people = append(people, a.rows.personNamed(name))
	}
	for _, m := range added.Meant {
		people = append(people, m.Person)
	}
	slices.Sort(people)
	return slices.Compact(people)
}

// setUntold marks the comment of an AddComment in a shared list, if it concerns no other reader. It is then news for the writers.
func (r *Replica) setUntold(op *todo.Op, by *actor) {
	if !r.follows(rule.UntoldComments) || op.Kind != todo.AddComment || r.txn.Comments[0].Imported {
		return
	}
	l := &r.txn.Lists[0]
	others := slices.DeleteFunc(by.readers(l.Name, l.Num), func(p Person) bool { return p.ID == by.id })
	if len(others) == 0 {
		return
	}
	people := by.concerned(l, &r.txn.Entries[0].Entry, &op.Comments[0])
	if !slices.ContainsFunc(others, func(p Person) bool { return slices.Contains(people, p.ID) }) {
		r.txn.Comments[0].Untold = r.meta.Rev
	}
}

// addComment adds the notices of an AddComment.
func (q *noticeQueue) addComment(op *todo.Op) {
	e := &q.r.txn.Entries[0]
	l := q.audience(e.Num)
	for _, person := range q.r.by.concerned(l.list, &e.Entry, &op.Comments[0]) {
		if on, chosen := l.choice[person]; person != "" && person != Root && (!chosen || on&NoticeAssigned != 0) {
			q.tell(person, l, &e.Entry, NoticeComment)
		}
	}
}

// addComments adds an item for each comment of somebody else that concerns the reader. The history finds their entries.
func (n *newsRead) addComments() {
	seen := map[todo.ThreadKey]bool{}
	me, _ := n.rows.person(n.me)
	myMentions := n.rows.mentionsOf(me)

	scanned := 0
	size := 0
	n.rows.ScanKeysBack(after(string(tabTraces)), string(tabTraces), func(key string) bool {
		scanned++
		if scanned > maxNewsScan || len(seen) > maxNewsReads || size > maxNewsBytes {
			n.cut = true
			return false
		}
		place := placeOfTrace(key)
		if !n.spend(0) {
			return false
		}
		if scanned%newsAgeEvery == 0 && n.trace(place).At < n.since { // the rest of the history is too old
			return false
		}

		at := todo.ThreadKey{Num: place.num, ID: place.id}
		l := n.newsList(at.Num)
		if l == nil || !l.comments || seen[at] {
			return true
		}
		seen[at] = true

		thread := n.rows.thread(at.Num, at.ID)
		if thread == nil {
			return true
		}

		e, live := n.rows.entry(at.Num, at.ID)
		follows := live && slices.Contains(n.as.followers(&l.List, &e), n.me)
		for _, c := range thread {
			size += rowCharge + c.Size()
			if !n.spend(c.Size()) {
				return false
			}
			follows = follows || c.By == n.me // a commenter follows the rest of the thread
			if !live || c.By == n.me || c.Imported || c.Time < n.since {
				continue
			}
			// A comment that concerned no other reader is news for all who could write the list by then.
			forWriters := l.assignments && c.Untold > l.sharedAt
			if follows || forWriters || len(myMentions(&c)) > 0 {
				x := NewsItem{
					What:    NewsComment,
					At:      c.Time,
					By:      n.as.personName(c.By),
					List:    l.called,
					ID:      e.ID,
					Title:   e.Title,
					Date:    e.Date,
					Comment: c.Number,
				}
				x.Text, x.FileType = c.Excerpt()
				n.items = append(n.items, x)
			}
		}
		return true
	})
}
