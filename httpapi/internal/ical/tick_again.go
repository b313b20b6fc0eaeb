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

// tickedBefore returns the past occurrence that the upload ticks (completes) a second time, or nil. That happens if an
// answer was lost or somebody else was faster. It searches the history, newest first, until the series last moved backwards.
func (u *upload) tickedBefore() *occurrence {
	// A client that has sent an ETag knows the present state.
	if u.Conditional || u.uploaded.rule() == "" || u.onlyEdits() {
		return nil
	}
	// Each change led from the occurrence earlier to the occurrence later.
	later := u.present
	ticks := 0
	var tick Change // the first tick after the occurrence earlier
	for change := range u.Changes {
		earlier := u.view.occurrence(change.Before)
		if earlier == nil || change.TakenBack {
			return nil
		}
		if !change.Ticked && later.date() < earlier.date() {
			return nil
		}
		if change.Ticked {
			tick = change
			ticks++
		}

		switch {
		// The empty cases skip this change, because the upload is an edit: a new rule, a new time, or a new DUE alone.
		case !sameRule(earlier.shown, u.uploaded, ignoreCount) && !sameRule(u.present.shown, u.uploaded, ignoreCount):
		// The upload marks the earlier occurrence as completed.
		case ticks > 0 && u.completesAgain(earlier, later, &tick):
			return earlier
		case !earlier.keepsTimes(u.uploaded) && !u.present.keepsTimes(u.uploaded):
		case !earlier.keepsTimes(u.uploaded) && u.present.movesOnlyDue(u.uploaded):
		// The upload has the date after the earlier occurrence, which is how Tasks.org ticks.
		case ticks > 0 && u.advancesAgain(earlier, &tick, ticks == 1):
			return earlier
		// The first copy of the upload was recorded as a move, and not as a tick.
		case !change.Ticked && u.movedTo(earlier, later, ticks) && u.isSentAgain(earlier, &change, ticks == 0):
			return earlier
		}
		later = earlier
	}
	return nil
}

// date returns the due date that the rule gives the occurrence.
func (p *occurrence) date() string { return p.stored.masterSpan().due.date() }

// isNamedBy reports whether a client's series begins with the occurrence.
func (p *occurrence) isNamedBy(got *todoSet) bool {
	at := got.masterSpan().due
	return sameMoment(p.shown.masterSpan().due, at) || sameMoment(p.stored.masterSpan().due, at)
}

// onlyEdits reports whether the object stays at the present occurrence without ticking it. An object that has only changed its
// zone, or is open after the end of the series, may be an earlier tick again.
func (u *upload) onlyEdits() bool {
	if !u.present.isNamedBy(u.uploaded) {
		return false
	}
	if _, completes := u.completion(); completes {
		return u.Old.Done && u.uploaded.master.done() && u.present.returnedBy(u.uploaded)
	}
	isRezoned := u.present.shown.masterSpan().due.tz != u.uploaded.masterSpan().due.tz
	return !(isRezoned || u.Old.Done) || !u.present.returnedBy(u.uploaded)
}

// completion reports whether the object has a completed VTODO, and the last time of completion that it names.
func (u *upload) completion() (at time.Time, found bool) {
	for _, c := range append([]*component{u.uploaded.master}, u.uploaded.overrides...) {
		if !c.done() || c.cancelled() {
			continue
		}
		found = true
		if completed := u.uploaded.stamp(c.get("COMPLETED")); completed.After(at) {
			at = completed
		}
	}
	return at, found && !u.uploaded.master.cancelled()
}

// completesAgain reports whether the object completes an occurrence that a tick has ended. A change led from was to after.
func (u *upload) completesAgain(was, after *occurrence, tick *Change) bool {
	at, completes := u.completion()
	if !completes {
		return false
	}
	if !u.present.isNamedBy(u.uploaded) {
		day := u.uploaded.masterSpan().due.in(was.stored.masterSpan().due.tz).date()
		return was.isNamedBy(u.uploaded) || was.date() <= day && day < after.date()
	}
	return was.isNamedBy(u.uploaded) && isNoNewerThan(tick, at) // the tick has led to the same date
}

// advancesAgain reports whether the object ticks, by its next date, an occurrence that a tick has ended. A move that would not
// have counted as a tick must be older than that tick, because the user may have chosen the date since.
func (u *upload) advancesAgain(was *occurrence, tick *Change, isLast bool) bool {
	if u.ticksByDate(was) {
		return u.isSentAgain(was, tick, isLast)
	}
	if was.movesOnlyDue(u.uploaded) && u.present.movesOnlyDue(u.uploaded) { // the tick has kept DTSTART, so the move may be new
		return false
	}
	return u.hasNextDate(was) && isNoNewerThan(tick, u.modified())
}

// movedTo reports whether the object is one that has moved the series from was to after without a tick. ticks have followed.
func (u *upload) movedTo(was, after *occurrence, ticks int) bool {
	if after.date() <= was.date() || u.uploaded.master.done() {
		return false
	}
	if was.stored.postponed() {
		return was.countTicks(u.uploaded) > 1
	}
	return ticks > 0 && after.isNamedBy(u.uploaded) && was.leadsTo(u.uploaded.masterSpan().due)
}

// isSentAgain reports whether an upload with the same effect as a past change is a resend, and not a new move to that date.
// It judges by LAST-MODIFIED. was is the occurrence before the change. isLast means that no tick has followed the change.
func (u *upload) isSentAgain(was *occurrence, change *Change, isLast bool) bool {
	to := u.uploaded.masterSpan().due
	modified := u.modified()
	// The upload may also make sense as a new tick (completion) or a new move of the present occurrence. It then is a
	// resend only if its time stamp is no newer than the change.
	mayTickPresent := !u.Old.Done && (u.present.leadsTo(to) || u.ticksByDate(u.present))
	// The tick of a postponement can have the present start too. Unlike Home Assistant's move, it has a time stamp of its own.
	mayTickPostponed := was.stored.postponed() && was.entry.Start != "" && modified.After(u.Old.Updated)
	mayKnowPresent := mayTickPresent || u.present.movesOnlyDue(u.uploaded) && !mayTickPostponed
	if mayKnowPresent && !modified.IsZero() {
		return isNoNewerThan(change, modified)
	}
	modified = cmp.Or(modified, u.Now)
	// After the last tick, a newer stamp can still be a resend: a client may update LAST-MODIFIED before it retries, or
	// its clock may be ahead. And nobody chooses a date in the past.
	if isLast {
		return u.isBeforeToday(to) || modified.Before(change.At.Add(resendWindow))
	}
	return !modified.After(change.At)
}

// isNoNewerThan reports whether a client's time stamp is that of a tick, or from an earlier second.
func isNoNewerThan(tick *Change, stamp time.Time) bool {
	return !stamp.IsZero() && (stamp.Equal(tick.Completed) || stamp.Before(tick.At.Truncate(time.Second)))
}

// dropTick discards a repeated tick (completion) of an earlier occurrence: the upload gets the dates and the status of
// the present occurrence. The client's other edits stay.
func (u *upload) dropTick(earlier *occurrence) {
	uploaded, stored := u.uploaded, u.present.stored
	// A client ticks by a completed status (completes), or else by moving the series to its next date.
	_, completes := u.completion()
	// The client's copy is outdated. A higher SEQUENCE changes the ETag, so that the client fetches the present state.
	if completes || u.Old.Done || !u.present.isNamedBy(uploaded) {
		sequence, _ := strconv.Atoi(stored.master.upperValue("SEQUENCE"))
		own, _ := strconv.Atoi(uploaded.master.upperValue("SEQUENCE"))
		uploaded.master.set("SEQUENCE", fmt.Sprint("SEQUENCE:", max(sequence, own)+1))
	}
	// First take the upload back to the regular dates of the earlier occurrence.
	if earlier.stored.postponed() && (!completes || earlier.returnedBy(uploaded)) {
		earlier.unflatten(u.object, !completes)
	} else if !completes {
		earlier.rewind(u.object)
	}

	// Then advance it to the present occurrence, so that its alarms and overrides follow.
	uploaded.advance(uploaded.masterSpan().movedTo(u.present.date()), u.Zone)
	u.present.copySeries(u.object, stored)
	for _, name := range []string{"EXDATE", "STATUS", "PERCENT-COMPLETE", "COMPLETED"} {
		uploaded.master.set(name, stored.master.rawLines(name)...)
	}

	// Bring back the stored override of the present occurrence, unless the upload has its own.
	override, storedSpan := stored.currentOccurrence()
	if own, _ := uploaded.currentOccurrence(); override == nil || own != nil {
		return
	}
	if stored.postponed() {
		uploaded.postpone(storedSpan)
	} else {
		uploaded.overrides = slices.Insert(uploaded.overrides, 0, override)
	}
}
