package alerts

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"todod/fsm"
	"todod/server/internal/tick"
	"todod/server/jobs/reminders"
	"todod/server/raft/consensus"
)

// Without a leader nothing can be committed. So the reachable node with the lowest ID sends that alert itself, to the targets in
// its replica. Each side of a partition may do so. The node notes the alert in node.json, and reports its end through the log.

const (
	// The pause after a failed attempt starts at minSendPause, and doubles up to maxSendPause.
	minSendPause = 10 * time.Second
	maxSendPause = 10 * time.Minute
)

// reportLeader tells admins that the cluster has no leader, or has one again. Nothing can be committed without a
// leader, so one node sends that alert directly. Only the end of the outage goes through the log.
func (a *Alerter) reportLeader() {
	g := a.group
	key := alertKey{kind: fsm.AlertNoLeader}
	outage := a.observed[key]
	if !outage.present {
		a.endSending()
	}
	since := a.cfg.Noted() // when the reported outage began, or 0 if none is open
	switch {
	case since != 0 && g.LeaderID() != "":
		if err := a.cfg.WriteEnd(g.Context(), a.closingAlert(key, since)); err == nil { // else the next tick tries again
			a.cfg.Note(0)
		}
	case since != 0 || a.stopSending != nil: // the alert was sent, or is being sent
	case !a.hasBegun(key) || outage.lasted <= consensus.DownAfter: // too early to tell
	case a.cfg.Yields(): // a recovered cluster has replaced this one
	case !a.anotherSends(): // no live member has sent the alert or has a lower ID
		outage.detail = strings.TrimSpace(a.reachText() + " " + a.cfg.MovedAdvice())
		a.stopSending = a.sendWithoutLeader(a.openingAlert(key, outage))
	}
}

// anotherSends reports whether a live member has sent the alert, or has a lower ID.
func (a *Alerter) anotherSends() bool {
	for id, notes := range a.group.LiveNotes() {
		if id < a.cfg.ID || notes.Alerted {
			return true
		}
	}
	return false
}

func (a *Alerter) endSending() {
	if a.stopSending != nil {
		a.stopSending()
		a.stopSending = nil
	}
}

// reachText says how many voters this node reaches.
func (a *Alerter) reachText() string {
	all, up := a.group.VoterIDs(), 0
	for _, id := range all {
		if !a.observed[alertKey{alertNodeDown, id}].present {
			up++
		}
	}
	return fmt.Sprintf("Node %s finds %d of %d voters up.", a.cfg.ID, up, len(all))
}

// sendWithoutLeader sends an alert to each target, and retries until stop is called or the group stops.
func (a *Alerter) sendWithoutLeader(alert fsm.Alert) (stop func()) {
	g := a.group
	var targets []fsm.Target
	_ = g.Replica().Read(func(v *fsm.View) { targets = v.AlertTargets(g.Now()) }) // an error has already stopped the node
	a.cfg.Log.Info("alerting the admins", "alert", alert.Title)

	ctx, cancel := context.WithCancel(g.Context())
	var senders sync.WaitGroup
	send := a.cfg.Sender()
	for _, target := range targets {
		senders.Go(func() {
			for pause := minSendPause; ctx.Err() == nil; pause = min(2*pause, maxSendPause) {
				attempt, cancel := context.WithTimeout(ctx, reminders.Timeout(&target))
				err := send(attempt, &target, alert.MessageTo(&target))
				cancel()
				if err == nil {
					a.cfg.Note(alert.Since) // so that the end is reported too, even after a restart
					return
				}

				a.cfg.Log.Warn("an alert was not delivered", "kind", target.Kind, "target", target.ID, "err", err)
				wait := pause
				if failed, ok := errors.AsType[*reminders.Failed](err); ok {
					if failed.Final || failed.Gone { // a retry cannot succeed
						return
					}
					wait = max(pause, failed.After)
				}
				tick.Wait(ctx, wait)
			}
		})
	}

	return func() {
		cancel()
		senders.Wait()
	}
}
