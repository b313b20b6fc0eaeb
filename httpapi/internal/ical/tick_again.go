package ical

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"todod/httpapi/internal/intake"
)

// A client may tick an occurrence that is over: the answer to its upload was lost, or somebody else was faster. This file finds
// such ticks in the history of the to-do. They change neither its date nor its turn.

// Change is a change of the date or the last completion of a to-do.
type Change struct {
	Before    *intake.Todo
	At        time.Time
	Ticked    bool      // it completed or skipped an occurrence
	TakenBack bool      // it took back a completion
	Completed time.Time // when the tick was made
}

// resendWindow is how long after the last tick a move to the same next date counts as that tick again. A client that merges
// before it uploads may update LAST-MODIFIED, and its clock may be ahead.
const resendWindow = time.Hour

// tickedBefore returns the earlier occurrence that the object ticks, or nil. It looks back until the series last moved backwards.
func (u *upload) tickedBefore() *occurrence {
	if u.Conditional || u.got.rule() == "" || u.onlyEdits() {
		return nil
	}
	after, ticks := u.present, 0
	var tick Change // the first one after was
	for c := range u.Changes {
		was := u.view.occurrence(c.Before)
		if was == nil || c.TakenBack || !c.Ticked && after.date() < was.date() {
			return nil
		}
		if c.Ticked {
			tick = c
			ticks++
		}

		switch {
		case !sameRule(was.shown, u.got, true) && !sameRule(u.present.shown, u.got, true):
		case ticks > 0 && u.completesAgain(was, after, &tick):
			return was
		case !was.keepsTimes(u.got) && !u.present.keepsTimes(u.got):
		case !was.keepsTimes(u.got) && u.present.movesOnlyDue(u.got):
		case ticks > 0 && u.advancesAgain(was, &tick, ticks == 1):
			return was
		case !c.Ticked && u.movedTo(was, after, ticks) && u.isSentAgain(was, &c, ticks == 0):
			return was
		}
		after = was
	}
	return nil
}

// date returns the due date that the rule gives the occurrence.
func (p *occurrence) date() string { return p.stored.regular().due.date() }

// isNamedBy reports whether a client's series begins with the occurrence.
func (p *occurrence) isNamedBy(got *todoSet) bool {
	at := got.regular().due
	return sameMoment(p.shown.regular().due, at) || sameMoment(p.stored.regular().due, at)
}

// onlyEdits reports whether the object stays at the present occurrence without ticking it. An object that has only changed its
// zone, or is open after the end of the series, may be an earlier tick again.
func (u *upload) onlyEdits() bool {
	if !u.present.isNamedBy(u.got) {
		return false
	}
	if _, completes := u.completion(); completes {
		return u.Old.Done && u.got.master.done() && u.present.returnedBy(u.got)
	}
	isRezoned := u.present.shown.regular().due.tz != u.got.regular().due.tz
	return !(isRezoned || u.Old.Done) || !u.present.returnedBy(u.got)
}

// completion reports whether the object has a completed VTODO, and the last time of completion that it names.
func (u *upload) completion() (at time.Time, found bool) {
	for _, c := range append([]*component{u.got.master}, u.got.overrides...) {
		if !c.done() || c.cancelled() {
			continue
		}
		found = true
		if completed := u.got.stamp(c.get("COMPLETED")); completed.After(at) {
			at = completed
		}
	}
	return at, found && !u.got.master.cancelled()
}

// completesAgain reports whether the object completes an occurrence that a tick has ended. A change led from was to after.
func (u *upload) completesAgain(was, after *occurrence, tick *Change) bool {
	at, completes := u.completion()
	if !completes {
		return false
	}
	if !u.present.isNamedBy(u.got) {
		day := u.got.regular().due.in(was.stored.regular().due.tz).date()
		return was.isNamedBy(u.got) || was.date() <= day && day < after.date()
	}
	return was.isNamedBy(u.got) && isNoNewerThan(tick, at) // the tick has led to the same date
}

// advancesAgain reports whether the object ticks, by its next date, an occurrence that a tick has ended. A move that would not
// have counted as a tick must be older than that tick, because the user may have chosen the date since.
func (u *upload) advancesAgain(was *occurrence, tick *Change, isLast bool) bool {
	if u.ticksByDate(was) {
		return u.isSentAgain(was, tick, isLast)
	}
	if was.movesOnlyDue(u.got) && u.present.movesOnlyDue(u.got) { // the tick has kept DTSTART, so the move may be new
		return false
	}
	return u.hasNextDate(was) && isNoNewerThan(tick, u.modified())
}

// movedTo reports whether the object is one that has moved the series from was to after without a tick. ticks have followed.
func (u *upload) movedTo(was, after *occurrence, ticks int) bool {
	if after.date() <= was.date() || u.got.master.done() {
		return false
	}
	if was.stored.postponed() {
		return was.advances(u.got) > 1
	}
	return ticks > 0 && after.isNamedBy(u.got) && was.leadsTo(u.got.regular().due)
}

// isSentAgain reports whether an object that repeats the effect of a change is no new move to that date.
func (u *upload) isSentAgain(was *occurrence, c *Change, isLast bool) bool {
	to, modified := u.got.regular().due, u.modified()
	mayTickPresent := !u.Old.Done && (u.present.leadsTo(to) || u.ticksByDate(u.present))
	// The tick of a postponement can have the present start too. Unlike Home Assistant's move, it has a time stamp of its own.
	mayTickPostponed := was.stored.postponed() && was.entry.Start != "" && modified.After(u.Old.Updated)
	mayKnowPresent := mayTickPresent || u.present.movesOnlyDue(u.got) && !mayTickPostponed
	if mayKnowPresent && !modified.IsZero() {
		return isNoNewerThan(c, modified)
	}
	modified = cmp.Or(modified, u.Now)
	if isLast {
		return u.isBeforeToday(to) || modified.Before(c.At.Add(resendWindow))
	}
	return !modified.After(c.At)
}

// isNoNewerThan reports whether a client's time stamp is that of a tick, or from an earlier second.
func isNoNewerThan(tick *Change, stamp time.Time) bool {
	return !stamp.IsZero() && (stamp.Equal(tick.Completed) || stamp.Before(tick.At.Truncate(time.Second)))
}

// dropTick moves an object that ticks the earlier occurrence was to the present one. The client's other edits stay.
func (u *upload) dropTick(was *occurrence) {
	got, stored := u.got, u.present.stored
	_, completes := u.completion()
	if completes || u.Old.Done || !u.present.isNamedBy(got) { // a new ETag makes the client fetch the present state
		sequence, _ := strconv.Atoi(stored.master.word("SEQUENCE"))
		own, _ := strconv.Atoi(got.master.word("SEQUENCE"))
		got.master.set("SEQUENCE", fmt.Sprint("SEQUENCE:", max(sequence, own)+1))
	}
	if was.stored.postponed() && (!completes || was.returnedBy(got)) {
		was.unflatten(u.object, !completes)
	} else if !completes {
		was.rewind(u.object)
	}

	got.advance(got.regular().on(u.present.date()), u.Zone)
	u.present.takeSeries(u.object, stored)
	for _, name := range []string{"EXDATE", "STATUS", "PERCENT-COMPLETE", "COMPLETED"} {
		got.master.set(name, stored.master.all(name)...)
	}

	override, at := stored.current()
	if own, _ := got.current(); override == nil || own != nil {
		return
	}
	if stored.postponed() {
		got.postpone(at)
	} else {
		got.overrides = slices.Insert(got.overrides, 0, override)
	}
}
