// Package plan prepares commands before they are proposed. It validates them and computes the next dates of
// repeating to-dos. That needs time zone data, which may differ between nodes, so the results are stored in the command
// and Apply needs none.
package plan

import (
	"todod/fsm/todo"
	"todod/server/calendar/due"
	"todod/server/calendar/recur"
)

// Check validates a command and normalises it in place: names in NFC, repeats and reminders in their canonical form. It
// fails with a *todo.Invalid.
func Check(c *todo.Command) error {
	if c.Zone != "" {
		if _, err := due.Zone(c.Zone); err != nil {
			return err
		}
	}
	return c.Check(checkTimes)
}

func hasTimes(m *todo.More) bool {
	return m.Time != "" || m.TZ != "" || m.Repeat != "" || m.Remind != nil
}

// checkTimes validates the zones, the time, the repeat rule and the reminders of an operation, and makes the last two
// canonical. Fields that a patch does not name are "", which is valid.
func checkTimes(op *todo.Op) error {
	if f := op.ListFields; f != nil && f.TZ != "" {
		if _, err := due.Zone(f.TZ); err != nil {
			return err
		}
	}

	original := op.Fields.More
	if !hasTimes(original.Get()) {
		return nil
	}
	more := *original // it may be shared
	if more.Time != "" {
		if err := due.Time(more.Time); err != nil {
			return err
		}
	}
	if more.TZ != "" {
		if _, err := due.Zone(more.TZ); err != nil {
			return err
		}
	}

	var err error
	if more.Repeat != "" {
		if more.Repeat, err = recur.Check(more.Repeat); err != nil {
			return err
		}
	}
	if more.Remind, err = due.Reminds(more.Remind); err != nil {
		return err
	}

	op.Fields.More = &more
	return nil
}
