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

// concernedPeople returns the sorted IDs of the people whom a new comment concerns. They may include its sender, and
// people without rights.
func (a *actor) concernedPeople(l *todo.List, e *todo.Entry, added *todo.Comment) []string {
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
func (r *Replica) setUntold(op *todo.Op, sender *actor) {
	if !r.follows(rule.UntoldComments) || op.Kind != todo.AddComment || r.txn.Comments[0].Imported {
		return
	}
	l := &r.txn.Lists[0]
	others := slices.DeleteFunc(sender.readers(l.Name, l.Num), func(p Person) bool { return p.ID == sender.id })
	if len(others) == 0 {
		return
	}
	people := sender.concernedPeople(l, &r.txn.Entries[0].Entry, &op.Comments[0])
	if !slices.ContainsFunc(others, func(p Person) bool { return slices.Contains(people, p.ID) }) {
		r.txn.Comments[0].Untold = r.meta.Rev
	}
}

// addComment adds the notices of an AddComment.
func (q *noticeQueue) addComment(op *todo.Op) {
	e := &q.replica.txn.Entries[0]
	l := q.audience(e.Num)
	for _, person := range q.replica.sender.concernedPeople(l.list, &e.Entry, &op.Comments[0]) {
		if on, chosen := l.choice[person]; person != "" && person != Root && (!chosen || on&NoticeAssigned != 0) {
			q.notify(person, l, &e.Entry, NoticeComment)
		}
	}
}

// addComments adds an item of news for each recent comment of somebody else that concerns the reader. It finds the
// entries by scanning the history of all lists, newest first. It sets n.truncated if it reaches a limit.
func (n *newsRead) addComments() {
	seen := map[todo.ThreadKey]bool{}
	me, _ := n.rows.person(n.readerID)
	myMentions := n.rows.mentionsOf(me)

	scanned := 0
	size := 0
	n.rows.ScanKeysBack(prefixEnd(string(tabTraces)), string(tabTraces), func(key string) bool {
		scanned++
		if scanned > maxNewsScan || len(seen) > maxNewsReads || size > maxNewsBytes {
			n.truncated = true
			return false
		}
		place := placeOfTrace(key)
		if !n.throttle(0) { // throttle may pause the scan, and returns false to end it
			return false
		}
		// Stop once the changes are too old for news. Reading the time costs a lookup, so only some keys are checked.
		if scanned%newsAgeEvery == 0 && n.trace(place).At < n.since {
			return false
		}

		threadKey := todo.ThreadKey{Num: place.listNum, ID: place.entryID}
		list := n.newsList(threadKey.Num)
		if list == nil || !list.wantsComments || seen[threadKey] {
			return true
		}
		seen[threadKey] = true

		thread := n.rows.thread(threadKey.Num, threadKey.ID)
		if thread == nil {
			return true
		}

		e, live := n.rows.entry(threadKey.Num, threadKey.ID)
		follows := live && slices.Contains(n.viewer.followers(&list.List, &e), n.readerID)
		for _, comment := range thread {
			size += rowCharge + comment.Size()
			if !n.throttle(comment.Size()) {
				return false
			}
			follows = follows || comment.By == n.readerID // a commenter follows the rest of the thread
			if !live || comment.By == n.readerID || comment.Imported || comment.Time < n.since {
				continue
			}
			// A comment that concerned no other reader has its rev in Untold. Such a comment is news for the list's
			// writers (the people who can be assigned) whose share began before that rev.
			forWriters := list.wantsAssignments && comment.Untold > list.sharedAt
			if follows || forWriters || len(myMentions(&comment)) > 0 {
				item := NewsItem{
					What:    NewsComment,
					At:      comment.Time,
					By:      n.viewer.personName(comment.By),
					List:    list.displayName,
					ID:      e.ID,
					Title:   e.Title,
					Date:    e.Date,
					Comment: comment.Number,
				}
				item.Text, item.FileType = comment.Excerpt()
				n.items = append(n.items, item)
			}
		}
		return true
	})
}
