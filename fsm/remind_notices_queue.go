package fsm

import (
	"slices"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

const (
	// MaxNotices is how many notices one message lists by title. It only counts further ones. The limit keeps writes
	// cheap, because each write that adds a notice stores the whole waiting message again.
	MaxNotices = 50
	// maxNoticeRuns limits the runs that a waiting message keeps beyond MaxNotices, from version 3.
	maxNoticeRuns = 200
	// maxOutboxForNotices is the size of the outbox from which notices fail. The rest is reserved for reminders and alerts.
	maxOutboxForNotices = maxOutbox / 2
)

// noticeWindow is the minute in which a target collects notices. It is separate from that of reminders, so that notices never
// delay an alarm.
type noticeWindow struct {
	start        int64  // Unix ms
	sent         uint64 // messages that did not wait for its end
	digestNumber uint64 // number of the message at its end, 0 for none
}

// personNotices holds the notices of one command for one person.
type personNotices struct {
	owner   string // as in actor.settingsOwner
	notices []Notice
	omitted uint64
	urgent  bool // it has an assignment or a comment
}

// listAudience is a list with the people who get its notices.
type listAudience struct {
	list        *todo.List
	choice      map[string]NoticeKind // by person; people with the default are absent
	listNames   map[string]string     // by person: their name for the list, or "" if they get nothing of it
	subscribers []string              // people who chose more than the default, in the order of the rows
}

// wantsAssignments reports whether a person gets a notice when a to-do of the list is assigned to them. That is the default.
func (l *listAudience) wantsAssignments(person string) bool {
	on, chosen := l.choice[person]
	return !chosen || on&NoticeAssigned != 0
}

// queueNotices queues messages that tell other people about the changes in r.txn. It collects each person's notices, and
// then queues them for those of the person's targets that take notices. A command on lists that only its author reads
// costs no lookup, and any other list without subscribers costs one.
func (r *Replica) queueNotices(cmd *todo.Command, changed []todo.Item, readers *audience) {
	if readers == nil { // a cluster without accounts
		return
	}
	onlyAuthorReads := len(readers.people) == 1 && readers.people[0].id == r.sender.id
	silent := cmd.Quiet || cmd.Ops[0].Kind == todo.Undo        // Quiet is set by imports, for example
	if onlyAuthorReads || silent || !r.follows(rule.Notices) { // version 1 has no notices
		return
	}
	q := noticeQueue{replica: r, moved: movedAssignees(changed)}
	for i := range r.txn.Entries {
		q.addEntry(&r.txn.Entries[i])
	}
	if op := &cmd.Ops[0]; op.Kind == todo.AddComment {
		q.addComment(op)
	}
	for _, recipient := range q.recipients {
		for _, t := range r.rows().targets(recipient.owner) {
			if t.Notices && t.trusted() {
				r.queueForTarget(&t, recipient)
			}
		}
	}
}

// noticeQueue works out who gets which notices of a command.
type noticeQueue struct {
	replica    *Replica
	moved      map[todo.Ref]string
	lists      []*listAudience
	recipients []*personNotices // in a fixed order, because messages are numbered
	byOwner    map[string]*personNotices
	author     string // the name of the sender; "" for Root
}

// addEntry adds notices of a changed entry: one for a new assignee, and one for each subscriber who wants to know that
// the entry was added or completed. A person who is both gets only the assignment.
func (q *noticeQueue) addEntry(e *todo.TxnEntry) {
	if e.Gone || e.Back != 0 { // the entry leaves its list, or returns to it
		return
	}
	kind := noticeKindOf(e) // NoticeAdded, NoticeDone, or 0 for any other change
	assignee := q.newAssignee(e)
	if kind == 0 && assignee == "" {
		return
	}

	readers := q.audience(e.Num)
	notified := ""
	if assignee != "" && readers.wantsAssignments(assignee) {
		q.notify(assignee, readers, &e.Entry, NoticeAssigned)
		notified = assignee
	}

	for _, person := range readers.subscribers {
		if readers.choice[person]&kind != 0 && person != notified {
			q.notify(person, readers, &e.Entry, kind)
		}
	}
}

// noticeKindOf returns NoticeAdded, NoticeDone or 0. A repeating entry stays open and gets a new time of completion.
func noticeKindOf(e *todo.TxnEntry) NoticeKind {
	switch {
	case !e.Existed:
		return NoticeAdded
	case !e.Old.Done && (e.Entry.Done || e.Entry.More.Get().Completed > e.Old.More.Get().Completed):
		return NoticeDone
	}
	return 0
}

// newAssignee returns the ID of the person to whom the command assigned an open entry, or "". A move assigns nothing.
func (q *noticeQueue) newAssignee(e *todo.TxnEntry) string {
	now := e.Entry.More.Get().Assignee
	// A turn comes to the same person again if nobody else can take it.
	again := q.replica.follows(rule.RepeatedTurnNotice) && e.Entry.More.Get().Rotation != nil && noticeKindOf(e) == NoticeDone
	if now == "" || e.Entry.Done || e.Existed && e.Old.More.Get().Assignee == now && !again {
		return ""
	}
	list := q.audience(e.Num).list
	if q.moved[todo.Ref{List: list.Name, ID: e.Entry.ID}] == now || !q.replica.sender.mayBeAssigned(list, now) {
		return ""
	}
	return now
}

// movedAssignees returns the assignees that entries had when a command moved them, by their new places.
func movedAssignees(changed []todo.Item) (moved map[todo.Ref]string) {
	for i := range changed {
		if it := &changed[i]; it.Kind == todo.Move && it.Changed && it.Entry.More.Get().Assignee != "" {
			if moved == nil {
				moved = map[todo.Ref]string{}
			}
			moved[todo.Ref{List: it.List, ID: it.Entry.ID}] = it.Entry.More.Assignee
		}
	}
	return moved
}

// audience returns a changed list with the kinds of notice that people have chosen for it. It reads them once for each
// command.
func (q *noticeQueue) audience(listNum uint64) *listAudience {
	if i := slices.IndexFunc(q.lists, func(l *listAudience) bool { return l.list.Num == listNum }); i >= 0 {
		return q.lists[i]
	}

	l := &listAudience{list: &todo.List{Num: listNum}}
	lists := q.replica.txn.Lists
	if i := slices.IndexFunc(lists, func(l todo.List) bool { return l.Num == listNum }); i >= 0 {
		l.list = &lists[i]
	}

	prefix := notifyKey(listNum, "")
	q.replica.rows().Scan(prefix, prefixEnd(prefix), func(key string, payload []byte) bool {
		person := key[len(prefix):]
		kinds := decodeNotify(payload)
		if person == "" {
			person = q.replica.meta.First // the first person's rows have no ID
		}
		if l.choice == nil {
			l.choice = map[string]NoticeKind{}
		}
		l.choice[person] = kinds
		if kinds&^defaultNotices != 0 { // a subscriber wants some kind beyond those that everybody gets
			l.subscribers = append(l.subscribers, person)
		}
		return true
	})

	q.lists = append(q.lists, l)
	return l
}

// nameFor returns a person's name for a list. It returns "" for the author, and if the person may not read the list or has muted it.
func (q *noticeQueue) nameFor(person string, l *listAudience) string {
	name, cached := l.listNames[person]
	if cached {
		return name
	}
	recipient, active := q.replica.rows().recipient(person, q.replica.meta.First)
	isAuthor := person == q.replica.sender.id
	live := l.list.Name != "" && !l.list.InTrash()
	if active && !isAuthor && live && recipient.mayRead(l.list.Name) && !recipient.rows.muted(l.list.Num, recipient.settingsOwner()) {
		name = recipient.displayName(l.list.Name)
	}
	if l.listNames == nil {
		l.listNames = map[string]string{}
	}
	l.listNames[person] = name
	return name
}

// notify adds a notice about an entry to those that a person gets for this command. It does nothing for the author, and for
// a person who may not read the list or has muted it.
func (q *noticeQueue) notify(person string, l *listAudience, e *todo.Entry, kind NoticeKind) {
	listName := q.nameFor(person, l)
	if listName == "" {
		return
	}

	owner := (&actor{firstPerson: q.replica.meta.First, id: person}).settingsOwner()
	pending := q.byOwner[owner]
	if pending == nil {
		if q.byOwner == nil {
			q.byOwner = map[string]*personNotices{}
		}
		pending = &personNotices{owner: owner}
		q.byOwner[owner] = pending
		q.recipients = append(q.recipients, pending)
	}

	if pending.notices == nil { // saves a lookup for each further notice
		author, _ := q.replica.rows().person(q.replica.sender.id)
		q.author = author.Name
	}

	pending.urgent = pending.urgent || kind == NoticeAssigned || kind == NoticeComment
	notice := Notice{What: kind, List: listName, ID: e.ID, Title: truncateTitle(e.Title), By: q.author, listNum: l.list.Num}
	// Record which completion or comment is meant, so that the notice can be dropped if that is gone before sending.
	if kind == NoticeDone {
		notice.completed = e.More.Get().Completed
	} else if kind == NoticeComment {
		notice.comment = e.More.Thread.Last
	}
	q.replica.addNotice(&pending.notices, &pending.omitted, notice)
}

// addNotice appends a notice to those of a message, or only counts it in omitted. From version 3, notices beyond MaxNotices
// are kept without titles as runs of consecutive IDs, so that they can be checked again before they are sent.
func (r *Replica) addNotice(notices *[]Notice, omitted *uint64, notice Notice) {
	n := len(*notices)
	if n < MaxNotices {
		*notices = append(*notices, notice)
		return
	}
	last := &(*notices)[n-1]
	notice.Title = ""
	continuesRun := last.Title == "" && last.listNum == notice.listNum && last.ID+last.furtherIDs+1 == notice.ID
	sameEvent := last.What == notice.What && last.By == notice.By && last.completed == notice.completed && last.comment == notice.comment
	switch {
	case !r.follows(rule.NoticeRuns): // only count it
	case continuesRun && sameEvent:
		last.furtherIDs += 1 + notice.furtherIDs
		return
	case n < MaxNotices+maxNoticeRuns:
		*notices = append(*notices, notice)
		return
	}
	*omitted += 1 + notice.furtherIDs
}

// queueForTarget queues the notices of the current rev for a target. An assignment or a comment is sent at once, up to
// maxPerMinute times a minute. Everything else waits for the end of that minute.
func (r *Replica) queueForTarget(t *Target, pending *personNotices) {
	window := &t.window
	now := r.meta.Time
	if now-window.start >= minute {
		*window = noticeWindow{start: now}
	}
	id := messageID(t.ID, appendUvarints([]byte("notice"), r.meta.Epoch, r.meta.Rev))
	// The margin lets commands from the end of the minute, which may still be in flight, join the message.
	m := Message{
		ID:      id,
		Owner:   t.Owner,
		Target:  t.ID,
		Next:    window.start + minute + minuteMargin,
		Notices: pending.notices,
		More:    pending.omitted,
	}
	if pending.urgent && window.sent < maxPerMinute {
		window.sent++
		m.Next = now
		r.addMessage(&m)
	} else if waiting, ok := r.rows().message(tabOutbox, m.Next, window.digestNumber); ok {
		// Join the message that waits already. The target's row does not change.
		waiting.More += m.More
		for _, x := range m.Notices {
			r.addNotice(&waiting.Notices, &waiting.More, x)
		}
		r.store.Put(messageKey(tabOutbox, &waiting), r.messageRow(&waiting))
		return
	} else {
		r.addMessage(&m)
		window.digestNumber = m.Number // later notices of this minute join this message
	}
	r.storeTarget(t)
}
