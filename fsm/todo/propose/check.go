// Package propose prepares commands before they are proposed. It validates them and computes the next dates of
// repeating to-dos. That needs time zone data, which may differ between nodes, so the results are stored in the command
// and Apply needs none.
package propose

import (
	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/fsm/todo/recur"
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

// checkTimes validates the time-related fields. Fields that a patch does not name are "", which is valid.
func checkTimes(op *todo.Op) error {
	if f := op.ListFields; f != nil && f.TZ != "" {
		if _, err := due.Zone(f.TZ); err != nil {
			return err
		}
	}

	m := op.Fields.More
	if m == nil {
		return nil
	}
	c := *m // it may be shared
	if c.Time != "" {
		if err := due.Time(c.Time); err != nil {
			return err
		}
	}
	if c.TZ != "" {
		if _, err := due.Zone(c.TZ); err != nil {
			return err
		}
	}

	var err error
	if c.Repeat != "" {
		if c.Repeat, err = recur.Check(c.Repeat); err != nil {
			return err
		}
	}
	if c.Remind, err = due.Reminds(c.Remind); err != nil {
		return err
	}

	op.Fields.More = &c
	return nil
}
