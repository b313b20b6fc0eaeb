package server

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"todod/fsm"
	"todod/server/datadir"
	"todod/server/reminders"
)

// Without a leader nothing can be committed. So the reachable node with the lowest ID sends that alert itself, to the targets in
// its replica. Each side of a partition may do so. The node notes the alert in node.json, and reports its end through the log.

const (
	// sendTimeout bounds one attempt. The pause after a failed one starts there, and doubles up to maxSendPause.
	sendTimeout  = 10 * time.Second
	maxSendPause = 10 * time.Minute
)

// reportLeader tells admins that the cluster has no leader, or has one again.
func (a *alerter) reportLeader() {
	g, n, p := a.g, a.g.node, alertKey{kind: fsm.AlertNoLeader}
	o := a.seen[p]
	if !o.present {
		a.endSending()
	}
	since := n.noLeaderAlert.Load()
	switch {
	case since != 0 && g.leaderID() != "":
		if _, err := n.ChangeAccounts(g.ctx, a.ended(p, since), fsm.Root); err == nil { // else the next tick tries again
			n.noteNoLeaderAlert(0)
		}
	case since != 0 || a.stopSending != nil || !a.settled(p, true) || o.lasted <= downAfter || g.successor() != nil:
	case !g.peers.any(func(p *peerState) bool { return p.id < n.id || p.last.Alerted }):
		o.detail = a.reach()
		if addr := n.MovedTo(); addr != "" {
			o.detail += " This machine has a new address. " + MovedAdvice(addr)
		}
		a.stopSending = g.sendWithoutLeader(a.begun(p, o))
	}
}

func (a *alerter) endSending() {
	if a.stopSending != nil {
		a.stopSending()
		a.stopSending = nil
	}
}

// reach says how many voters this node reaches.
func (a *alerter) reach() string {
	all, up := voters(a.g.configuration()), 0
	for _, v := range all {
		if !a.seen[alertKey{alertNodeDown, string(v.ID)}].present {
			up++
		}
	}
	return fmt.Sprintf("Node %s finds %d of %d voters up.", a.g.node.id, up, len(all))
}

// sendWithoutLeader sends an alert to each target, and retries until stop is called or the group stops.
func (g *group) sendWithoutLeader(alert fsm.Alert) (stop func()) {
	n := g.node
	var targets []fsm.Target
	_ = g.replica.Read(func(v *fsm.View) { targets = v.AlertTargets(n.Now()) }) // an error has already stopped the node
	n.log.Info("alerting the admins", "alert", alert.Title)
	ctx, cancel := context.WithCancel(g.ctx)
	var all sync.WaitGroup
	send := g.sender()
	for _, t := range targets {
		all.Go(func() {
			for pause := sendTimeout; ctx.Err() == nil; pause = min(2*pause, maxSendPause) {
				attempt, cancel := context.WithTimeout(ctx, sendTimeout)
				err := send(attempt, &t, alert.MessageTo(&t))
				cancel()
				if err == nil {
					n.noteNoLeaderAlert(alert.Since)
					return
				}
				n.log.Warn("an alert was not delivered", "kind", t.Kind, "target", t.ID, "err", err)
				failed := &reminders.Failed{}
				if errors.As(err, &failed) && (failed.Final || failed.Gone) {
					return
				}
				wait(ctx, max(pause, failed.After))
			}
		})
	}
	return func() {
		cancel()
		all.Wait()
	}
}

// noteNoLeaderAlert records that admins were told of a problem that began at since. 0 means that they know of its end.
func (n *Node) noteNoLeaderAlert(since int64) {
	if n.noLeaderAlert.Swap(since) == since {
		return
	}
	if err := n.folder.Change(func(s *datadir.State) { s.NoLeaderAlert = since }); err != nil {
		n.log.Warn("could not note an alert, so a restart may repeat it", "err", err)
	}
}
