package httpapi

import (
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/httpapi/api"
	"todod/server"
)

// defaultReminder validates the preference DefaultRemind and returns it in its normal form. "" removes the preference.
func defaultReminder(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	one, err := due.Reminds([]string{text})
	if err != nil || !strings.Contains(one[0], "P") {
		return "", &todo.Invalid{Field: fsm.DefaultRemind, Reason: "must be a duration like -PT15M, or empty"}
	}
	return one[0], nil
}

// addDefaultReminder gives a typed to-do with a time the caller's default reminder, unless it names its own.
func (req *request) addDefaultReminder(e *api.NewEntry) error {
	if e.Time == "" || e.Date == "" || e.Remind != nil {
		return nil
	}
	ctx, cancel := req.bounded()
	defer cancel()
	r, err := req.open(ctx, server.ReadOptions{Level: server.Stale})
	if err != nil {
		return err
	}
	defer r.Close()
	if remind, _ := defaultReminder(r.Preference(fsm.DefaultRemind)); remind != "" { // an edited backup may hold anything
		e.Remind = []string{remind}
	}
	return nil
}
