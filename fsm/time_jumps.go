package fsm

import (
	"cmp"
	"slices"

	"todod/fsm/boltstore"
	"todod/fsm/todo"
)

// The time of the cluster follows the headers of log entries, which never lower it. From version 3 the leader announces each jump
// forward with a command, and a row keeps the jumps. They tell a corrected clock from one that is behind, and they delay deletion
// by age while only one voter vouches for the time.

const (
	// MinJump is the shortest jump of the cluster's time that is recorded, in ms. It leaves out reboots. After a shorter error,
	// the cluster's time stands still until the clocks reach it.
	MinJump = 5 * minute
	// holdJumpFor is how long the cluster must run until an unconfirmed jump counts for deletion by age, in ms.
	holdJumpFor = dayMS
	// jumpSlack allows for the drift of a wrong clock, in ms. The time goes back unasked only by more than this.
	jumpSlack = minute
	// maxJumps limits the recorded jumps. The shortest is forgotten first.
	maxJumps = 32
)

// SetTime is the payload of TypeSetTime. It moves the time of the cluster.
type SetTime struct {
	Why TimeReason
	To  int64 // Unix ms
}

// TimeReason says why the time of the cluster is set. It is stored in the log: never renumber.
type TimeReason uint8

// The reasons.
const (
	TimeJumped    TimeReason = 1 // forward, by the clock of one voter; the jump is held
	TimeConfirmed TimeReason = 2 // two voters agree on the time; records a jump if there is one, and releases the held jumps
	TimeCorrected TimeReason = 3 // back, if that undoes a recorded jump
	TimeForced    TimeReason = 4 // back in any case, at the request of an admin
)

// AuditTime is the action of an AuditRecord for TimeForced. It is stored.
const AuditTime = "set time back"

// Command implements AccountCommand.
func (p SetTime) Command(principal string) Command {
	return Command{Type: TypeSetTime, Version: 3, Principal: principal, Payload: appendUvarints([]byte{byte(p.Why)}, uint64(p.To))}
}

func (r *reader) setTime() SetTime {
	p := SetTime{Why: TimeReason(r.byte()), To: r.int()}
	r.bad = r.bad || p.Why < TimeJumped || p.Why > TimeForced
	return p
}

// jump is a span that the time of the cluster skipped. Either the cluster was off, or a clock was wrong.
type jump struct {
	from, to int64 // Unix ms
	held     bool  // no second voter has confirmed it
}

func (j jump) length() int64 { return j.to - j.from }

// jumps are the recorded jumps, oldest first. Published states share the slice, so it is replaced and never changed.
type jumps []jump

// held returns the total length of the jumps that are still held at now. The cluster's running time since a jump is the time that
// has passed without later jumps.
func (all jumps) held(now int64) (total int64) {
	for _, j := range slices.Backward(all) {
		if now-j.to >= holdJumpFor {
			break
		}
		if j.held {
			total += j.length()
		}
		now -= j.length()
	}
	return total
}

// undone returns the index of the jump that a step back from now corrects, or -1. The step must end inside the jump. It cannot be
// longer than that jump and the later ones, because the time that the cluster has run did pass.
func (all jumps) undone(now, to int64) int {
	skipped := int64(0)
	for i, j := range slices.Backward(all) {
		skipped += j.length()
		if to < j.to && now-to <= skipped+jumpSlack && now-max(to, j.from) > jumpSlack {
			return i
		}
	}
	return -1
}

// without returns the jumps that remain after the cluster's time has stepped back. The step undoes the jumps that end
// after the last right time. If it is shorter than their sum, the difference remains as one jump.
func (all jumps) without(back *stepBack) jumps {
	firstUndone := slices.IndexFunc(all, func(j jump) bool { return j.to > back.floor })
	if firstUndone < 0 {
		return all
	}
	kept := slices.Clip(all[:firstUndone])
	undone := all[firstUndone:]

	var skipped int64
	for _, j := range undone {
		skipped += j.length()
	}
	rest := undone[0]
	rest.to = rest.from + skipped - back.by
	if rest.length() <= MinJump {
		return kept
	}
	return append(kept, rest)
}

// ageTime returns the time by which the age of a row is judged: now, without the held jumps.
func (m *meta) ageTime(now int64) int64 { return now - m.jumps.held(now) }

// age returns how old a row from a given time is, for deletion by age. It is negative for a row from after a held jump.
func (m *meta) age(at int64) int64 { return m.ageTime(m.Time) - at }

func (r *Replica) applySetTime(p SetTime, by *actor) Result {
	m := &r.meta
	switch undone := m.jumps.undone(m.Time, p.To); {
	case p.Why == TimeJumped || p.Why == TimeConfirmed:
		r.jumpForward(p.To, p.Why == TimeJumped)
		return r.result(todo.OK)
	case undone >= 0: // the step back corrects a recorded jump
		j := m.jumps[undone]
		r.goBack(max(p.To, j.from), j)
	case p.Why == TimeForced && p.To < m.Time:
		r.goBack(p.To, jump{from: p.To, to: p.To})
	default:
		return r.result(todo.OK)
	}
	if p.Why == TimeForced && m.hasAccounts() {
		r.audit(by.id, AuditTime, "", "")
	}
	return r.result(todo.OK)
}

func (r *Replica) jumpForward(to int64, held bool) {
	m := &r.meta
	all := slices.Clone(m.jumps)
	for i := range all {
		all[i].held = all[i].held && held
	}
	if to-m.Time > MinJump {
		if len(all) == maxJumps {
			shortest := slices.Index(all, slices.MinFunc(all, func(a, b jump) int { return cmp.Compare(a.length(), b.length()) }))
			all = slices.Delete(all, shortest, shortest+1)
		}
		all = append(all, jump{m.Time, to, held})
	}
	m.Time = max(m.Time, to)
	r.storeJumps(all)
}

func (r *Replica) storeJumps(all jumps) {
	r.meta.jumps = all
	if len(all) == 0 {
		r.store.Delete(string(tabJumps))
		return
	}
	b := boltstore.NewRow(16 * len(all))
	for _, j := range all {
		b = appendBool(appendUvarints(b, uint64(j.from), uint64(j.to)), j.held)
	}
	r.store.Put(string(tabJumps), b)
}

func (r rows) jumps() (all jumps) {
	in := &reader{b: r.Get(string(tabJumps))}
	for len(in.b) > 0 && !in.bad {
		all = append(all, jump{in.int(), in.int(), in.bool()})
	}
	in.must()
	return all
}

// HeldTime returns the total length of the jumps that do not count for deletion by age at now, both in ms.
func (r *Replica) HeldTime(now int64) int64 { return r.newest().jumps.held(now) }

// UndoesJump reports whether TimeCorrected would set the time of the cluster back to a given time (Unix ms).
func (r *Replica) UndoesJump(to int64) bool {
	m := r.newest()
	return m.jumps.undone(m.Time, to) >= 0
}
