package todo

// reminderDefaults is implemented by a View that has preferences.
type reminderDefaults interface {
	// DefaultReminder returns the default reminder of the person with an ID, or "" for none. The person "" is the command's sender.
	DefaultReminder(person string) string
}

// withDefaultReminder returns the fields of e, the result of an operation on old. old is nil for a new entry.
// With Op.DefaultReminder, an open entry without reminders gets the assignee's default when its time or its assignee is new.
// A new time falls back to the sender's default. Other changes add nothing, so a removed reminder stays removed.
func (tx *Txn) withDefaultReminder(op *Op, list *List, e, old *Entry) *More {
	if !op.DefaultReminder {
		return e.More
	}
	after, before := e.More.Get(), old.more()
	defaults, hasPreferences := tx.view.(reminderDefaults)
	canRing := !e.Done && after.Time != ""
	hasReminders := len(after.Remind) > 0
	timeIsNew := before.Time == ""
	assigneeChanged := after.Assignee != before.Assignee
	if !hasPreferences || !canRing || hasReminders {
		return e.More
	}
	if !timeIsNew && !assigneeChanged {
		return e.More
	}

	remind := ""
	if after.Assignee != "" && tx.mayBeAssigned(*list, after.Assignee) {
		remind = defaults.DefaultReminder(after.Assignee)
	}
	if remind == "" && timeIsNew {
		const sender = ""
		remind = defaults.DefaultReminder(sender)
	}
	if remind == "" {
		return e.More
	}
	return e.More.set(FieldRemind, &More{Remind: []string{remind}})
}
