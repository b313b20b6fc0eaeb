package reminders

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"todod/fsm"
)

const (
	// hookPause is the pause after each change, so that a target gets at most ten a second.
	hookPause = 100 * time.Millisecond
	// maxHookRetry is the longest pause before a change is sent again. The pause begins at retryPause, and doubles.
	maxHookRetry = 10 * time.Minute
	// hookPatience is how long a 404 is tried again, and how long a failing reset holds up the changes. A receiver behind a proxy
	// answers 404 while it restarts.
	hookPatience = 5 * time.Minute
	// The cursor is proposed at most every saveSent after an attempt, and every saveIdle if it only passed the changes of others.
	saveSent = 5 * time.Second
	saveIdle = time.Hour
)

// sendChanges runs a goroutine for each hook, a webhook that receives changes, so that no receiver waits for another.
func (l *Leader) sendChanges(ctx context.Context) {
	var done sync.WaitGroup
	defer done.Wait()
	running := map[fsm.HookID]context.CancelFunc{}
	for l.EncodeChange != nil && ctx.Err() == nil {
		_, replicaChanged := l.Replica.Window()
		var hookIDs []fsm.HookID
		if l.Replica.Read(func(v *fsm.View) { hookIDs = v.Hooks() }) != nil {
			return // the replica is damaged, and the node stops
		}

		// Carry over the hooks that still exist, start the new ones, and stop the rest.
		ended := running
		running = make(map[fsm.HookID]context.CancelFunc, len(hookIDs))
		for _, id := range hookIDs {
			running[id] = ended[id]
			if running[id] == nil {
				hookCtx, cancel := context.WithCancel(ctx)
				running[id] = cancel
				done.Go(func() {
					h := &hook{Leader: l, cursor: fsm.HookCursor{HookID: id}, savedAt: time.Now()}
					h.run(hookCtx)
				})
			}
			delete(ended, id)
		}
		for _, cancel := range ended {
			cancel()
		}

		wait(ctx, clockCheck, replicaChanged, nil)
	}
}

// hook sends changes to one target, in order. It reads a change again for each attempt, so the rights of that moment apply.
//
// After a skipped message, cursor.Missed is set, and a reset is tried before each further change until one arrives. A reset that fails
// after a change has arrived is not waited for. If it is refused then, the receiver takes no resets, and cursor.Missed ends.
type hook struct {
	*Leader
	cursor        fsm.HookCursor // the position and the last result
	savedRev      uint64
	savedAt       time.Time
	retryDelay    time.Duration // the last pause after a failure; 0 after a success
	nextAttemptAt time.Time     // of the next attempt

	loaded       bool      // cursor.Missed was read from the replica
	resetFailed  bool      // the next attempt is a change, although cursor.Missed is set
	wasIdle      bool      // there was nothing to send since the last attempt
	lastArrived  bool      // the last attempt succeeded, not counting extra resets
	sendShort    bool      // the receiver answered 413 to this change
	failingSince time.Time // when the present series of failures that hookPatience limits began
}

// hookPost is an encoded message. It is all that an attempt holds while it waits for the receiver.
type hookPost struct {
	target         fsm.Target
	id             string // "" if there is nothing to send
	body           []byte
	epoch, rev     uint64 // where the hook goes on
	reset          bool
	resetAfterSkip bool // a reset for a skipped message
}

// run sends changes to the hook's target until ctx ends. From time to time it saves its cursor through the log, so that
// the next leader continues from there.
func (h *hook) run(ctx context.Context) {
	for ctx.Err() == nil {
		window, replicaChanged := h.Replica.Window()
		pause := time.Until(h.nextAttemptAt)
		if pause > 0 {
			replicaChanged = nil // a change of the replica must not cut this pause short
		} else {
			pause = clockCheck
			if h.step(ctx, window) {
				pause = 0
			}
		}

		saveEvery := saveIdle
		if h.cursor.Tried { // the result of an attempt is saved sooner than a mere position
			saveEvery = saveSent
		}
		untilSave := saveEvery - time.Since(h.savedAt)
		unsaved := h.cursor.Tried || h.cursor.Rev != h.savedRev
		if unsaved {
			pause = min(pause, untilSave)
			if untilSave <= 0 {
				h.save(ctx)
			}
		}

		if pause > 0 {
			wait(ctx, pause, replicaChanged, nil)
		}
	}
}

// read returns the encoded message that follows the hook's cursor. ok is false if the hook may get nothing now.
func (h *hook) read() (post hookPost, ok bool) {
	var m fsm.HookMessage
	now, err := h.Now()
	if err != nil {
		return post, false
	}
	err = h.Replica.Read(func(v *fsm.View) {
		m, ok = v.NextForHook(h.cursor.HookID, h.cursor.Epoch, h.cursor.Rev, now.UnixMilli())
	})
	if err != nil || !ok {
		return post, false
	}
	if !h.loaded { // an earlier leader may have skipped a message
		h.cursor.Missed = m.Missed
		h.loaded = true
	}
	// After a skipped message, a reset comes first, which tells the receiver that it has missed changes. If that reset
	// has just failed, the change gets its turn.
	resetAfterSkip := h.cursor.Missed && !h.resetFailed && !m.Reset
	if resetAfterSkip {
		m = m.ResetInstead()
	}
	post = hookPost{target: m.Target, id: m.ID, epoch: m.Epoch, rev: m.Rev, reset: m.Reset, resetAfterSkip: resetAfterSkip}
	m.Short = h.sendShort // set after the receiver has refused this change as too large
	if m.ID != "" {       // else there is nothing to send, and only the cursor moves
		post.body = h.EncodeChange(&m)
	}
	return post, true
}

// step sends the webhook's next message, if there is one. That is a change, or a reset, which tells the receiver that
// it has missed changes. step returns false if there is nothing to do until the replica changes.
func (h *hook) step(ctx context.Context, window fsm.Window) bool {
	post, ok := h.read()
	if !ok {
		return false
	}

	if post.id == "" { // the changes that were read have nothing for this target
		h.cursor.Epoch, h.cursor.Rev = post.epoch, post.rev
		h.retryDelay = 0
		h.wasIdle = true
		return post.rev < window.Rev // the replica has more changes to read
	}
	if h.resetFailed && h.wasIdle { // the receiver may be back by now, so try the reset again first
		h.resetFailed = false
		return true
	}

	h.wasIdle = false
	sending, cancel := context.WithTimeout(ctx, Timeout(&post.target))
	err := h.Post(sending, &post.target, post.id, post.body)
	cancel()
	if ctx.Err() != nil {
		return false // the next leader tries again
	}

	missedBefore := h.cursor.Missed // a message was skipped, and the receiver is owed a reset
	finished := h.recordAttempt(&post, err)
	if finished {
		h.cursor.Epoch, h.cursor.Rev = post.epoch, post.rev
	}
	// Save at once what the next read or the next leader depends on.
	finishedRegularReset := finished && post.reset && !post.resetAfterSkip
	if h.cursor.Gone || finishedRegularReset || missedBefore != h.cursor.Missed {
		h.save(ctx)
	}
	return true
}

// recordAttempt puts the result of an attempt into the cursor, and sets the time of the next attempt. It reports
// whether the message is finished, because it arrived or is skipped. After a skip, cursor.Missed records that the
// receiver is owed a reset, the message that tells it about missed changes.
func (h *hook) recordAttempt(post *hookPost, err error) (finished bool) {
	failed, ok := errors.AsType[*Failed](err)
	if !ok {
		failed = &Failed{}
	}
	reason := ""
	if err != nil {
		reason = strings.ToValidUTF8(err.Error()[:min(len(err.Error()), maxReason)], "")
	}

	if err != nil && h.cursor.Error == "" { // only the first of a series
		h.Log.Warn("a change was not delivered", "target", h.cursor.Target, "err", reason)
	}
	h.cursor.Tried = true
	h.cursor.Error = reason
	h.cursor.Gone = failed.Gone

	// A receiver that accepted the last change and refuses the reset does not support resets, so it is owed none. A 404
	// does not count, because a proxy answers so while the receiver restarts.
	refusesResets := post.resetAfterSkip && h.lastArrived && failed.Final && failed.Status != http.StatusNotFound
	finished = h.isFinished(post, failed, err == nil)
	h.resetFailed = post.resetAfterSkip && finished && err != nil // the next attempt then sends a change, not the reset again
	if !post.resetAfterSkip {
		h.lastArrived = err == nil
	}

	if finished {
		skipped := err != nil
		stillOwesReset := h.cursor.Missed && !post.reset
		h.cursor.Missed = !refusesResets && (skipped || stillOwesReset)
		h.nextAttemptAt = time.Now().Add(hookPause)
		if !h.resetFailed { // a failed reset leaves the same change pending, so its retry state stays
			h.retryDelay = 0
			h.sendShort = false
		}
		return true
	}

	h.retryDelay = min(max(2*h.retryDelay, retryPause), maxHookRetry)
	h.nextAttemptAt = time.Now().Add(min(max(h.retryDelay, failed.After), maxHookRetry))
	return false
}

// isFinished reports whether a webhook's message needs no further attempt, because it arrived or is given up. Two
// failures are retried only for hookPatience: a 404, and a temporary failure of the reset, the message that tells the
// receiver that a change was skipped. Other failures are retried unless they are final.
func (h *hook) isFinished(post *hookPost, failed *Failed, arrived bool) bool {
	notFound := failed.Status == http.StatusNotFound // a proxy answers so while the receiver restarts
	retryableReset := post.resetAfterSkip && !failed.Final
	retriesLimited := !arrived && !failed.Gone && (notFound || retryableReset)
	// failingSince times a series of those two failures across messages, so that each message does not wait anew. A
	// success ends the series, and so does any other failure of a regular message.
	endsSeries := !retriesLimited && !post.resetAfterSkip
	if retriesLimited && h.failingSince.IsZero() {
		h.failingSince = time.Now()
	} else if arrived || endsSeries {
		h.failingSince = time.Time{}
	}

	switch {
	case retriesLimited:
		onlyResetFails := post.resetAfterSkip && h.lastArrived // changes arrive, so do not hold them up
		return onlyResetFails || time.Since(h.failingSince) >= hookPatience
	case failed.Status == http.StatusRequestEntityTooLarge && !post.reset && !h.sendShort:
		h.sendShort = true // try again with the short form of the change
		return false
	}
	return arrived || failed.Final
}

// save proposes the cursor until it is applied, or until the hook or the leadership ends.
func (h *hook) save(ctx context.Context) {
	cursor := h.cursor
	for ctx.Err() == nil && h.commit(fsm.TypeHookCursor, cursor.Encode()) != nil {
		wait(ctx, retryPause, nil, nil)
	}
	h.cursor.Tried = false
	h.cursor.Gone = false
	h.savedRev = h.cursor.Rev
	h.savedAt = time.Now()
}
