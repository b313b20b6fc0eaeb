package httpapi

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/alarm"
	"todod/fsm/todo/due"
	"todod/httpapi/api"
	"todod/server"
	"todod/server/dial"
	"todod/server/reminders/deliver"
)

const (
	// nextReminders limits the upcoming reminders in a response.
	nextReminders = 20
	// waitingReminders limits the postponed messages in a response.
	waitingReminders = 100
	// remindersRead limits the entries scanned to find them.
	remindersRead = 50_000
)

// getReminders sends the caller's targets and their upcoming and failed reminders.
var getReminders = view(func(req *request, r *server.Reading) (api.Reminders, error) {
	out := api.Reminders{Targets: []api.Target{}, Next: []api.NextReminder{}, Failed: []api.FailedReminder{}, Muted: []string{}, PushKey: deliver.PublicPushKey(r.View, req.s.cfg.Now())}
	for _, t := range r.Targets() {
		one := wireTarget(&t)
		one.Alerts = r.Version() >= 2 && r.GetsAlerts(&t)
		out.Targets = append(out.Targets, one)
	}
	for _, m := range r.Undelivered() {
		out.Failed = append(out.Failed, api.FailedReminder{Target: m.Target, Titles: titlesIn(&m), Error: m.Error, GivenUp: time.UnixMilli(m.Next).UTC()})
	}
	for _, m := range r.Postponed(waitingReminders) {
		out.Waiting = append(out.Waiting, api.WaitingReminder{Target: m.Target, Titles: titlesIn(&m), Error: m.Error, NextTry: time.UnixMilli(m.Next).UTC()})
	}
	if out.PushKey != "" {
		address := r.ClusterAddress().URL
		if own := req.s.cfg.Advertised; address == "" && len(own) > 0 {
			address = dial.URL(own[0])
		}
		out.PushWarning = deliver.PushWarning(r.View, address)
	}
	out.Snoozed = wireSnoozes(r.View)
	left := remindersRead
	for last, more := "", true; more && left > 0; {
		var lists []todo.List
		lists, more = r.Lists("", last, todo.MaxPage)
		for i := range lists {
			if last = lists[i].Name; r.Muted(last) {
				out.Muted = append(out.Muted, last)
			} else {
				addNext(&out, r, &lists[i], &left)
			}
		}
	}
	return out, nil
})

func titlesIn(m *fsm.Message) []string {
	if m.Alert != nil {
		return []string{m.Alert.Title}
	}
	titles := []string{}
	for _, one := range m.Reminders {
		titles = append(titles, one.Title)
	}
	for _, one := range m.Notices {
		titles = append(titles, one.Title)
	}
	return titles
}

// addNext adds the next reminder of each entry of a list and keeps the earliest. It scans at most *left entries.
func addNext(out *api.Reminders, r *server.Reading, l *todo.List, left *int) {
	next, clock, floats := out.Next, due.ClockOf(l, r.RemindAt(l.Name)), false
	r.Ringing(l.Name, 0, func(e *todo.Entry, m todo.Watermark) bool {
		if r.RemindsOther(l.Name, e) {
			*left--
			return *left > 0
		}
		if a, ok := alarm.Next(e, m, clock); ok {
			next = append(next, api.NextReminder{List: l.Name, ID: e.ID, Title: strings.Clone(e.Title), At: time.UnixMilli(a.At).UTC(), Date: strings.Clone(a.Date)})
			floats = floats || a.Wall != 0
		}
		if len(next) >= 2*nextReminders {
			next = earliest(next)
		}
		*left--
		return *left > 0
	})
	if floats && l.Zone() == "" {
		out.UTC = append(out.UTC, l.Name)
	}
	out.Next = earliest(next)
}

func earliest(next []api.NextReminder) []api.NextReminder {
	slices.SortStableFunc(next, func(a, b api.NextReminder) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.List, b.List), cmp.Compare(a.ID, b.ID))
	})
	return next[:min(len(next), nextReminders)]
}

func wireTarget(t *fsm.Target) api.Target {
	out := api.Target{ID: t.ID, Kind: t.Kind, Address: t.Address, Since: time.UnixMilli(t.Made).UTC(), Off: t.Off, LastError: t.Error, Notices: t.Notices}
	if t.Tried != 0 {
		out.LastTried = time.UnixMilli(t.Tried).UTC()
	}
	return out
}

// postTarget adds a target for the caller. It generates a missing webhook secret, which appears only in this response.
func postTarget(req *request, in *api.NewTarget) (out api.MadeTarget, err error) {
	t := fsm.Target{ID: strings.ToLower(fsm.NewID())[:12], Kind: in.Kind, Address: in.Address, Secret: in.Secret, Notices: in.Notices}
	if t.Kind == deliver.Webhook && t.Secret == "" {
		t.Secret = deliver.NewSecret()
		out.Secret = t.Secret
	}
	if err := deliver.Check(&t); err != nil {
		return out, err
	}
	t.Made = req.s.cfg.Now().UnixMilli()
	out.Target = wireTarget(&t)
	_, err = req.changeAccounts(t, req.principal)
	return out, err
}

func deleteTarget(req *request, _ *nothing) (none nothing, err error) {
	_, err = req.changeAccounts(fsm.Target{ID: req.vars.id}, req.principal)
	return none, err
}

func testTarget(req *request, _ *nothing) (none nothing, err error) {
	_, err = req.changeAccounts(fsm.ProbeTarget{Target: req.vars.id}, req.principal)
	return none, err
}

// chooseAlerts returns a handler that turns alerts on or off for a target of the caller.
func chooseAlerts(on bool) handler {
	return accept(func(req *request, _ *nothing) (none nothing, err error) {
		_, err = req.changeAccounts(fsm.ChooseAlerts{Target: req.vars.id, On: on}, req.principal)
		return none, err
	})
}

// postRetry resends the caller's undelivered messages.
func postRetry(req *request, _ *nothing) (out api.Retried, err error) {
	ctx, cancel := req.bounded()
	defer cancel()
	r, err := req.open(ctx, server.ReadOptions{Level: server.Linearizable})
	if err != nil {
		return out, err
	}
	failed := r.Undelivered()
	r.Close()
	for _, m := range failed {
		again := fsm.Delivery{Next: uint64(m.Next), Number: m.Number, Result: fsm.SendAgain}
		if _, err := req.changeAccounts(again, req.principal); err != nil {
			return out, err
		}
		out.Messages++
	}
	return out, nil
}

// muteList returns a handler that mutes or unmutes the reminders of a list for the caller.
func muteList(off bool) handler {
	return accept(func(req *request, _ *nothing) (none nothing, err error) {
		_, err = req.changeAccounts(fsm.Mute{List: req.list, On: off}, req.principal)
		return none, err
	})
}
