package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"runtime/debug"
	"unicode/utf8"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// Message carries reminders to one target. It stays in the outbox until it is delivered or delivery is abandoned. All
// delivery attempts use the same ID.
type Message struct {
	Number uint64
	ID     string
	Owner  string // of the target
	Target string // its ID
	Next   int64  // when to try, Unix ms
	Tries  uint64 // so far
	Error  string // of the last attempt

	Reminders []Reminder // none in the first message of a target
	More      uint64     // number of reminders omitted from Reminders
	Alert     *Alert     // in place of reminders
	Notices   []Notice   // in place of reminders; More then counts omitted notices
	Summary   string     // the date of the daily summary that Notices holds; "" for other messages

	// Deliverable sets these. They are not stored.
	Language     string            // the recipient's preference
	DisplayNames map[string]string // by account name, of the people who have one
	ListTitles   map[string]string // by the name in Reminders or Notices: what the recipient's page calls the list
}

// Reminder describes an entry whose alarm rang.
type Reminder struct {
	List           string
	ID             uint64
	Title          string // truncated to maxReminderTitle
	Date, Time, TZ string // due date and time; for a repeating entry, of the occurrence that rang
	At             int64  // of the alarm, Unix ms
	Assignee       string // the name of its assignee, unless that is the recipient. Not stored

	// Deliverable sets these if there is a time. They are not stored.
	ListTZ   string // the time zone of the list, "" for UTC
	ReaderTZ string // the time zone of the recipient, "" if it is unknown

	listNum uint64 // of the list; 0 in version 1
}

const (
	// maxOutbox limits the pending messages. Further messages fail immediately.
	maxOutbox = 100_000
	// maxFailed and failedDays limit the number and age of stored failed messages.
	maxFailed  = 1000
	failedDays = 30
	// maxPerMessage limits the reminders listed in one message. The rest are only counted.
	maxPerMessage = 200
	// maxReminderTitle limits a title in a message, in bytes. Notification services accept about 4 KB.
	maxReminderTitle = 200
	// maxAlarmDelay is the delay beyond which an alarm creates no message, for example after all nodes were down.
	maxAlarmDelay = dayMS
	minute        = 60_000
	// minuteMargin delays the digest message past the end of its minute, because commands with earlier times may still
	// be in flight.
	minuteMargin = 1000
)

// messageID identifies a message by its target and its first reminder.
func messageID(target string, first []byte) string {
	sum := sha256.Sum256(append(appendBytes(nil, target), first...))
	return hex.EncodeToString(sum[:16])
}

// queueMessages queues messages about a list's alarms for everybody who can read the list and has not muted it. The
// alarms of an assigned entry may go to one person only: see soleRecipient. rang has an item for each alarm.
func (r *Replica) queueMessages(list *todo.List, rang []todo.Item) {
	var all []Reminder
	var soleRecipients []string // for each of all
	for i := range rang {
		item := &rang[i]
		if r.meta.Time-item.Alarm.At > maxAlarmDelay { // far too late, as after an outage of all nodes
			continue
		}
		e := &item.Entry
		fields := item.Entry.More.Get()
		soleRecipients = append(soleRecipients, r.sender.soleRecipient(list, e))
		all = append(all, Reminder{
			ID:    e.ID,
			Title: truncateTitle(e.Title),
			Date:  item.Alarm.Date,
			Time:  fields.Time,
			TZ:    fields.TZ,
			At:    item.Alarm.At,
		})
	}
	if len(all) == 0 {
		return
	}

	for _, person := range r.readers(list) {
		var reminders []Reminder
		for i := range all {
			if soleRecipients[i] == "" || soleRecipients[i] == person.id {
				reminders = append(reminders, all[i])
			}
		}
		if len(reminders) == 0 || r.rows().muted(list.Num, person.settingsOwner()) {
			continue
		}

		targets := r.rows().targets(person.settingsOwner())
		for i := range reminders {
			reminders[i].List = person.displayName(list.Name)
			// From version 2 a reminder stores the list's number, which still finds the list after a rename.
			if r.meta.has(rule.ReminderListNumbers) {
				reminders[i].listNum = list.Num
			}
		}

		for i := range targets {
			if t := &targets[i]; t.enabled() && r.rows().getsReminder(t, &reminders[0]) { // all are of one list
				r.queueReminders(t, list.Identity, reminders)
				r.storeTarget(t)
			}
		}
	}
}

// readers returns the people who see a list. Without accounts that is one person without an ID.
func (r *Replica) readers(list *todo.List) (people []actor) {
	all := actor{rows: r.rows(), firstPerson: r.meta.First}
	owner, _ := all.owner(list.Name)
	for _, id := range append([]string{owner}, r.rows().sharers(list.Num)...) {
		if p, _ := r.rows().person(id); p.Role != Dismissed {
			people = append(people, actor{rows: r.rows(), firstPerson: all.firstPerson, id: id})
		}
	}
	return people
}

// truncateTitle truncates a title to maxReminderTitle bytes and adds an ellipsis.
func truncateTitle(title string) string {
	if len(title) <= maxReminderTitle {
		return title
	}
	end := maxReminderTitle
	for !utf8.RuneStart(title[end]) {
		end--
	}
	return title[:end] + "…"
}

// queueReminders queues reminders for one target. Up to maxPerMinute reminders get a message each, and more share one
// message. After maxPerMinute messages in a minute, further reminders go into a digest at the end of that minute.
func (r *Replica) queueReminders(t *Target, listIdentity uint64, reminders []Reminder) {
	now := r.meta.Time
	// From is the start of the target's minute, Sent counts its messages, and Last is the number of its digest.
	if now-t.From >= minute {
		t.From, t.Sent, t.Last = now, 0, 0 // a new minute begins
	}
	perMessage := 1
	if len(reminders) > maxPerMinute {
		perMessage = len(reminders)
	}
	for ; len(reminders) > 0; reminders = reminders[perMessage:] {
		batch := reminders[:perMessage]
		if t.Sent >= maxPerMinute {
			r.addToDigest(t, listIdentity, batch)
			continue
		}
		t.Sent++
		r.addMessage(newMessage(t, listIdentity, batch, now))
	}
}

func newMessage(t *Target, identity uint64, reminders []Reminder, next int64) *Message {
	first := appendUvarints(nil, identity, reminders[0].ID, uint64(reminders[0].At))
	m := &Message{ID: messageID(t.ID, first), Owner: t.Owner, Target: t.ID, Next: next}
	m.add(reminders)
	return m
}

func (m *Message) add(reminders []Reminder) {
	room := min(maxPerMessage-len(m.Reminders), len(reminders))
	m.Reminders = append(m.Reminders, reminders[:room]...)
	m.More += uint64(len(reminders) - room)
}

// addToDigest adds reminders to the digest at the end of the target's minute.
func (r *Replica) addToDigest(t *Target, identity uint64, reminders []Reminder) {
	end := t.From + minute + minuteMargin
	if m, ok := r.rows().message(tabOutbox, end, t.Last); ok && t.Last != 0 {
		m.add(reminders)
		r.store.Put(messageKey(tabOutbox, &m), r.messageRow(&m))
		return
	}
	m := newMessage(t, identity, reminders, end)
	r.addMessage(m)
	t.Last = m.Number
}

// addMessage puts a message into the outbox, or marks it as failed if the outbox is full.
func (r *Replica) addMessage(m *Message) {
	r.meta.NextMessage++
	m.Number = r.meta.NextMessage
	if r.meta.Outbox >= maxOutbox || m.Notices != nil && r.meta.Outbox >= maxOutboxForNotices {
		m.Error = "too many messages were waiting"
		r.storeFailed(m)
		return
	}
	r.store.Insert(messageKey(tabOutbox, m), r.messageRow(m))
	r.meta.Outbox++
}

// storeFailed stores a message as failed, and deletes the oldest failed messages beyond the limits.
func (r *Replica) storeFailed(m *Message) {
	m.Next = r.meta.Time // the key begins with Next, so failed messages sort by their time of failure
	r.store.Insert(messageKey(tabFailed, m), r.messageRow(m))
	r.meta.Failed++
	for r.meta.Failed > 0 {
		oldest := r.rows().firstKey(string(tabFailed))
		failedAt := int64(firstNum(oldest))
		recent := r.meta.age(failedAt) < failedDays*dayMS
		if recent && r.meta.Failed <= maxFailed {
			return
		}
		// No message has expired, but there are too many. From version 3 the person who has most loses one.
		if recent && r.follows(rule.FairFailedMessages) {
			oldest = r.rows().oldestFailedOfHeaviest()
		}
		r.store.Delete(oldest)
		r.meta.Failed--
	}
}

// oldestFailedOfHeaviest returns the key of the oldest failed message of the person who has most.
func (r rows) oldestFailedOfHeaviest() string {
	counts := map[string]int{}
	oldest := map[string]string{}
	heaviest := ""
	r.Scan(string(tabFailed), prefixEnd(string(tabFailed)), func(key string, payload []byte) bool {
		in := reader{unread: payload}
		_, _, owner := in.uvarint(), in.bytes(), in.string() // a row begins with number, ID and owner
		counts[owner]++
		if counts[owner] == 1 {
			oldest[owner] = key
		}
		if counts[owner] > counts[heaviest] {
			heaviest = owner
		}
		return true
	})
	return oldest[heaviest]
}

func messageKey(table byte, m *Message) string { return numKey(table, uint64(m.Next), m.Number) }

func (r rows) message(table byte, next int64, number uint64) (m Message, ok bool) {
	return decodeRow(r.Get(numKey(table, uint64(next), number)), decodeMessage)
}

// One of these numbers marks what follows in a row without reminders.
const (
	contentAlert   = 1
	contentNotices = 2
)

// append appends the row of a message: a header that ends with the count of reminders, and then the reminders. An alert or
// notices take their place, after a byte that says which.
func (m *Message) append(b []byte) []byte {
	b = appendBytes(appendBytes(appendBytes(appendUvarints(b, m.Number), m.ID), m.Owner), m.Target)
	b = appendBytes(appendUvarints(b, uint64(m.Next), m.Tries), m.Error)
	b = appendUvarints(b, m.More, uint64(len(m.Reminders)))
	if m.Alert != nil {
		return m.Alert.append(append(b, contentAlert))
	}
	if m.Notices != nil {
		return appendNotices(appendBytes(append(b, contentNotices), m.Summary), m.Notices)
	}
	for i := range m.Reminders {
		reminder := &m.Reminders[i]
		b = appendBytes(appendUvarints(appendBytes(b, reminder.List), reminder.ID), reminder.Title)
		b = appendUvarints(appendBytes(appendBytes(appendBytes(b, reminder.Date), reminder.Time), reminder.TZ), uint64(reminder.At))
	}
	// The numbers of the lists come last, because version 1 has none.
	if n := len(m.Reminders); n > 0 && m.Reminders[n-1].listNum != noList {
		for i := range m.Reminders {
			b = appendUvarints(b, m.Reminders[i].listNum)
		}
	}
	return b
}

// decodeMessage decodes the row of a message: a header, and then reminders, an alert or notices. It panics if the row is
// corrupt.
func decodeMessage(b []byte) Message {
	in := &reader{unread: b}
	m := Message{
		Number: in.uvarint(),
		ID:     in.string(),
		Owner:  in.string(),
		Target: in.string(),
		Next:   in.int(),
		Tries:  in.uvarint(),
		Error:  in.string(),
		More:   in.uvarint(),
	}

	m.Reminders = make([]Reminder, in.count(7)) // each takes at least 7 bytes
	if len(m.Reminders) == 0 && len(in.unread) > 0 {
		switch in.byte() {
		case contentAlert:
			m.Alert = new(in.alert())
		case contentNotices:
			m.Summary = in.string()
			m.Notices = in.notices()
		}
	}
	for i := range m.Reminders {
		m.Reminders[i] = Reminder{
			List:  in.string(),
			ID:    in.uvarint(),
			Title: in.string(),
			Date:  in.string(),
			Time:  in.string(),
			TZ:    in.string(),
			At:    in.int(),
		}
	}

	if len(in.unread) > 0 { // the numbers of the lists, which version 1 lacks
		for i := range m.Reminders {
			m.Reminders[i].listNum = in.uvarint()
		}
	}

	in.mustEnd()
	return m
}

// Outbox visits all pending messages in order of their next attempt, until visit returns false.
func (v *View) Outbox(visit func(m *Message) bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	v.rows.messages(tabOutbox, visit)
}

// Undelivered returns the failed messages of the view's principal, oldest first. Next holds the time of failure. It leaves
// out reminders of lists that are no longer shared. A scoped token gets no messages.
func (v *View) Undelivered() (all []Message) {
	defer v.guard(debug.SetPanicOnFault(true))
	v.rows.messages(tabFailed, func(m *Message) bool {
		if m.Owner != v.viewer.settingsOwner() || v.viewer.cred.isScoped() {
			return true
		}
		if budget, ok := v.currentMessage(m); ok {
			all = append(all, budget)
		}
		return true
	})
	return all
}

func (r rows) messages(table byte, visit func(m *Message) bool) {
	r.ScanShared(string(rune(table)), prefixEnd(string(rune(table))), func(_ string, payload []byte) bool {
		m := decodeMessage(payload)
		return visit(&m)
	})
}

// ReminderState summarises the state of alarms and messages.
type ReminderState struct {
	Epoch, Rev     uint64 // of the newest state
	MarkRev        uint64 // the last rev that may have changed alarm times
	Outbox, Failed uint64 // counts of pending and failed messages
	Clocks         uint64 // changes with alarm times that MarkRev misses, as when somebody sets RemindAt
}

// Reminders returns the state of reminders, and a channel that is closed when there is a newer state of the replica.
func (r *Replica) Reminders() (ReminderState, <-chan struct{}) {
	newest, newer := r.store.Newest()
	m := newest.(*meta)
	return ReminderState{m.Epoch, m.Rev, m.MarkRev, m.Outbox, m.Failed, m.Clocks}, newer
}
