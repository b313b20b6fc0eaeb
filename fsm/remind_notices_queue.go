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
	from int64  // Unix ms
	sent uint64 // messages that did not wait for its end
	last uint64 // number of the message at its end, 0 for none
}

// news holds the notices of one command for one person.
type news struct {
	owner   string // as in actor.settings
	notices []Notice
	more    uint64
	urgent  bool // it has an assignment or a comment
}

// listAudience is a list with the people who get its notices.
type listAudience struct {
	list   *todo.List
	choice map[string]NoticeKind // by person; people with the default are absent
	told   map[string]string     // by person: their name for the list, or "" if they get nothing of it
	extra  []string              // people who chose more than the default, in the order of the rows
}

// wantsAssignments reports whether a person gets a notice when a to-do of the list is assigned to them. That is the default.
func (l *listAudience) wantsAssignments(person string) bool {
	on, chosen := l.choice[person]
	return !chosen || on&NoticeAssigned != 0
}

// queueNotices tells people about the changes in r.txn. A command on lists that only its author reads costs no lookup, and any other
// list without subscribers costs one.
func (r *Replica) queueNotices(cmd *todo.Command, changed []todo.Item, to *audience) {
	if to == nil { // a cluster without accounts
		return
	}
	onlyAuthorReads := len(to.people) == 1 && to.people[0].id == r.by.id
	silent := cmd.Quiet || cmd.Ops[0].Kind == todo.Undo
	if onlyAuthorReads || silent || !r.follows(rule.Notices) {
		return
	}
	q := noticeQueue{r: r, moved: movedAssignees(changed)}
	for i := range r.txn.Entries {
		q.addEntry(&r.txn.Entries[i])
	}
	if op := &cmd.Ops[0]; op.Kind == todo.AddComment {
		q.addComment(op)
	}
	for _, n := range q.news {
		for _, t := range r.rows().targets(n.owner) {
			if t.Notices && t.enabled() {
				r.sendNews(&t, n)
			}
		}
	}
}

// noticeQueue works out who gets which notices of a command.
type noticeQueue struct {
	r       *Replica
	moved   map[todo.Ref]string
	lists   []*listAudience
	news    []*news // in a fixed order, because messages are numbered
	byOwner map[string]*news
	author  string // the name of the sender; "" for Root
}

// addEntry adds at most one notice of an entry for each person. An assignment comes first.
func (q *noticeQueue) addEntry(e *todo.TxnEntry) {
	if e.Gone || e.Back != 0 { // the entry leaves its list, or returns to it
		return
	}
	kind := noticeKindOf(e)
	assignee := q.newAssignee(e)
	if kind == 0 && assignee == "" {
		return
	}

	l := q.audience(e.Num)
	told := ""
	if assignee != "" && l.wantsAssignments(assignee) {
		q.tell(assignee, l, &e.Entry, NoticeAssigned)
		told = assignee
	}

	for _, person := range l.extra {
		if l.choice[person]&kind != 0 && person != told {
			q.tell(person, l, &e.Entry, kind)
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
	again := q.r.follows(rule.RepeatedTurnNotice) && e.Entry.More.Get().Rotation != nil && noticeKindOf(e) == NoticeDone
	if now == "" || e.Entry.Done || e.Existed && e.Old.More.Get().Assignee == now && !again {
		return ""
	}
	list := q.audience(e.Num).list
	if q.moved[todo.Ref{List: list.Name, ID: e.Entry.ID}] == now || !q.r.by.mayBeAssigned(list, now) {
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

// audience returns the audience of a list, which it reads once for each command.
func (q *noticeQueue) audience(num uint64) *listAudience {
	if i := slices.IndexFunc(q.lists, func(l *listAudience) bool { return l.list.Num == num }); i >= 0 {
		return q.lists[i]
	}

	l := &listAudience{list: &todo.List{Num: num}}
	lists := q.r.txn.Lists
	if i := slices.IndexFunc(lists, func(l todo.List) bool { return l.Num == num }); i >= 0 {
		l.list = &lists[i]
	}

	prefix := notifyKey(num, "")
	q.r.rows().Scan(prefix, after(prefix), func(key string, payload []byte) bool {
		person := key[len(prefix):]
		on := decodeNotify(payload)
		if person == "" {
			person = q.r.meta.First // the first person's rows have no ID
		}
		if l.choice == nil {
			l.choice = map[string]NoticeKind{}
		}
		l.choice[person] = on
		if on&^defaultNotices != 0 {
			l.extra = append(l.extra, person)
		}
		return true
	})

	q.lists = append(q.lists, l)
	return l
}

// nameFor returns a person's name for a list. It returns "" for the author, and if the person may not read the list or has muted it.
func (q *noticeQueue) nameFor(person string, l *listAudience) string {
	name, known := l.told[person]
	if known {
		return name
	}
	to, active := q.r.rows().recipient(person, q.r.meta.First)
	isAuthor := person == q.r.by.id
	live := l.list.Name != "" && !l.list.InTrash()
	if active && !isAuthor && live && to.reads(l.list.Name) && !to.rows.muted(l.list.Num, to.settings()) {
		name = to.displayName(l.list.Name)
	}
	if l.told == nil {
		l.told = map[string]string{}
	}
	l.told[person] = name
	return name
}

func (q *noticeQueue) tell(person string, l *listAudience, e *todo.Entry, kind NoticeKind) {
	name := q.nameFor(person, l)
	if name == "" {
		return
	}

	owner := (&actor{first: q.r.meta.First, id: person}).settings()
	n := q.byOwner[owner]
	if n == nil {
		if q.byOwner == nil {
			q.byOwner = map[string]*news{}
		}
		n = &news{owner: owner}
		q.byOwner[owner] = n
		q.news = append(q.news, n)
	}

	if n.notices == nil { // saves a lookup for each further notice
		author, _ := q.r.rows().person(q.r.by.id)
		q.author = author.Name
	}

	n.urgent = n.urgent || kind == NoticeAssigned || kind == NoticeComment
	x := Notice{What: kind, List: name, ID: e.ID, Title: truncateTitle(e.Title), By: q.author, num: l.list.Num}
	if kind == NoticeDone {
		x.completed = e.More.Get().Completed
	} else if kind == NoticeComment {
		x.comment = e.More.Thread.Last
	}
	q.r.addNotice(&n.notices, &n.more, x)
}

// addNotice appends a notice to those of a message, or only counts it in more. From version 3 those beyond MaxNotices are kept as
// runs of consecutive IDs without titles, so that the sender can check them too.
func (r *Replica) addNotice(all *[]Notice, more *uint64, x Notice) {
	n := len(*all)
	if n < MaxNotices {
		*all = append(*all, x)
		return
	}
	last := &(*all)[n-1]
	x.Title = ""
	continuesRun := last.Title == "" && last.num == x.num && last.ID+last.following+1 == x.ID
	sameEvent := last.What == x.What && last.By == x.By && last.completed == x.completed && last.comment == x.comment
	switch {
	case !r.follows(rule.NoticeRuns): // only count it
	case continuesRun && sameEvent:
		last.following += 1 + x.following
		return
	case n < MaxNotices+maxNoticeRuns:
		*all = append(*all, x)
		return
	}
	*more += 1 + x.following
}

// sendNews queues the notices of the current rev for a target. An assignment or a comment is sent at once, up to maxMinute times a minute.
// Everything else waits for the end of that minute.
func (r *Replica) sendNews(t *Target, n *news) {
	w := &t.window
	now := r.meta.Time
	if now-w.from >= minute {
		*w = noticeWindow{from: now}
	}
	id := messageID(t.ID, appendUvarints([]byte("notice"), r.meta.Epoch, r.meta.Rev))
	m := Message{ID: id, Owner: t.Owner, Target: t.ID, Next: w.from + minute + minuteMargin, Notices: n.notices, More: n.more}
	if n.urgent && w.sent < maxMinute {
		w.sent++
		m.Next = now
		r.addMessage(&m)
	} else if waiting, ok := r.rows().message(tabOutbox, m.Next, w.last); ok {
		// Join the message that waits already. The target's row does not change.
		waiting.More += m.More
		for _, x := range m.Notices {
			r.addNotice(&waiting.Notices, &waiting.More, x)
		}
		r.store.Put(messageKey(tabOutbox, &waiting), r.messageRow(&waiting))
		return
	} else {
		r.addMessage(&m)
		w.last = m.Number
	}
	r.storeTarget(t)
}
