package reminders

import (
	"cmp"
	"context"
	"slices"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/calendar/due"
)

const (
	// maxSummaryScan limits the entries that are read for one summary, and again for its overdue part.
	maxSummaryScan = 50_000
	// zoneDays is how many days the date of an entry may differ from the date on which it is due in another time zone.
	zoneDays = 2
)

// sendSummaries proposes each person's daily summary when it is due. It reads the plans again only at that time, or after a
// preference has changed.
func (l *Leader) sendSummaries(ctx context.Context) {
	var jumps jumpDetector
	var planned fsm.ReminderState
	for next := int64(0); ctx.Err() == nil; {
		state, newer := l.Replica.Reminders()
		if state.Epoch != planned.Epoch || state.Clocks != planned.Clocks {
			planned = state
			next = 0 // after a restore or a changed preference, read the plans now
		}
		now, pause := l.trustedNow(&jumps) // pause is 0 unless the clock cannot be trusted yet
		if pause == 0 && next <= now.UnixMilli() {
			var err error
			if next, err = l.sendDueSummaries(ctx, now); err != nil {
				l.Log.Warn("a daily summary was not sent yet, trying again", "err", err)
				next = now.Add(retryPause).UnixMilli()
			}
		}
		wait(ctx, cmp.Or(pause, untilNext(next, now)), newer, nil)
	}
}

// sendDueSummaries proposes the summaries that are due, and returns when the next one is, in Unix ms.
func (l *Leader) sendDueSummaries(ctx context.Context, now time.Time) (next int64, err error) {
	var plans []fsm.SummaryPlan
	if err := l.Replica.Read(func(v *fsm.View) { plans = v.SummaryPlans() }); err != nil {
		return 0, err
	}

	next = never
	for i := 0; i < len(plans) && ctx.Err() == nil; i++ {
		plan := &plans[i]
		zone, err := due.Zone(plan.TZ)
		if err != nil {
			zone = time.UTC
		}
		year, month, day := now.In(zone).Date()
		today := time.Date(year, month, day, 0, 0, 0, 0, time.UTC) // the person's local date; due.Instant applies the zone
		timeOfDay := due.ClockOf(&todo.List{}, plan.At).Morning    // parses a time such as "07:30"
		dueAt := due.Instant(today.Add(timeOfDay), zone)

		if dueAt.After(now) {
			next = min(next, dueAt.UnixMilli())
			continue
		}
		next = min(next, due.Instant(today.AddDate(0, 0, 1).Add(timeOfDay), zone).UnixMilli())
		sentToday := today.Format(time.DateOnly) <= plan.Last
		if sentToday || dueBeforePlanned(plan, today.Add(timeOfDay), zone) {
			continue
		}

		var payload []byte
		if err := l.Replica.Read(func(v *fsm.View) { payload = summarize(v, plan, today, zone).Encode() }); err != nil {
			return 0, err
		}
		if err := l.commit(fsm.TypeSummary, payload); err != nil {
			return 0, err
		}
	}
	return next, nil
}

// dueBeforePlanned reports whether a summary's date and time of day had passed when the person chose that time, or when a backup
// was restored. After a move, they must have passed in both zones.
func dueBeforePlanned(plan *fsm.SummaryPlan, wallTime time.Time, zone *time.Location) bool {
	hadPassedIn := func(zone *time.Location) bool { return due.Instant(wallTime, zone).UnixMilli() <= plan.Since }
	former, err := due.Zone(cmp.Or(plan.FormerTZ, plan.TZ))
	if err != nil {
		former = zone
	}
	return hadPassedIn(zone) && hadPassedIn(former)
}

// dueEntry is an open entry with the date and time at which it is due for a person.
type dueEntry struct {
	list        *todo.List
	entry       todo.Entry
	date, clock string
}

// summarize returns a person's open to-dos that are due today or overdue. Those of today come first, by their time, and then the most
// recently missed. The result is valid as long as the view.
func summarize(v *fsm.View, plan *fsm.SummaryPlan, today time.Time, zone *time.Location) fsm.Summary {
	v.AsRecipient(plan)
	summary := fsm.Summary{Owner: plan.Owner, Date: today.Format(time.DateOnly)}
	day := func(offset int) string { return today.AddDate(0, 0, offset).Format(time.DateOnly) }

	var found []dueEntry
	lists := unmutedLists(v)
	recipient, _ := v.Who()
	// Scan the days around today, which other time zones may shift, and then all earlier days. Each scan has its own
	// budget, so that old to-dos cannot crowd out today's.
	for _, dates := range []fsm.Query{{From: day(-zoneDays), To: day(zoneDays)}, {To: day(-zoneDays - 1)}} {
		budget := maxSummaryScan
		for i := 0; i < len(lists) && budget > 0; i++ {
			listZone := due.ZoneOf(&lists[i])
			v.Scan(lists[i].Name, &dates, func(e *todo.Entry) bool {
				date, clock := due.Local(e, listZone, zone)
				if !e.Done && date <= summary.Date && concerns(v, &recipient, lists[i].Name, e) {
					found = append(found, dueEntry{&lists[i], todo.Entry{ID: e.ID, Title: e.Title}, date, clock})
				}
				budget--
				return budget > 0
			})
		}
	}

	const allDay = "24:00" // sorts after every time of day
	slices.SortStableFunc(found, func(a, b dueEntry) int {
		return cmp.Or(cmp.Compare(b.date, a.date), cmp.Compare(cmp.Or(a.clock, allDay), cmp.Or(b.clock, allDay)))
	})
	for i := range found {
		summary.Add(found[i].list, &found[i].entry, found[i].date, found[i].clock)
	}
	return summary
}

// concerns reports whether an entry is assigned to a person or to nobody.
func concerns(v *fsm.View, me *fsm.Person, list string, e *todo.Entry) bool {
	assignee := e.More.Get().Assignee
	return assignee == "" || assignee == me.Name || !v.MayBeAssigned(list, assignee)
}

// unmutedLists returns the lists with open to-dos that the view's principal has not muted.
func unmutedLists(v *fsm.View) (all []todo.List) {
	for last, more := "", true; more; {
		var page []todo.List
		page, more = v.Lists("", last, todo.MaxPage)
		for _, l := range page {
			last = l.Name
			if l.Open > 0 && !v.Muted(l.Name) {
				all = append(all, l)
			}
		}
	}
	return all
}
