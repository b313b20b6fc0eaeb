package reminders

import (
	"context"
	"strings"
	"sync"
	"time"

	"todod/fsm"
)

// Sender delivers a message to a target. It must return when the context ends, which is after Timeout at the latest.
type Sender func(context.Context, *fsm.Target, *fsm.Message) error

// Timeout returns how long one attempt to reach a target may take.
func Timeout(t *fsm.Target) time.Duration {
	if t.Kind == "mail" {
		return mailTimeout
	}
	return postTimeout
}

// Failed is a Sender error that controls whether and when the delivery is retried.
type Failed struct {
	Reason string
	Status int           // of the HTTP response; 0 if there was none
	Final  bool          // trying again cannot help
	Gone   bool          // the target no longer exists and is disabled
	After  time.Duration // the retry delay that the target requested
}

func (f *Failed) Error() string { return f.Reason }

const (
	// mailTimeout limits an attempt by SMTP. Servers delay their greeting and their confirmation to check for spam, and a
	// client that gives up before the confirmation sends the mail twice (RFC 5321, section 4.5.3.2).
	mailTimeout = time.Minute
	// postTimeout limits an attempt by HTTP. Standard Webhooks recommends 15 to 30 s.
	postTimeout = 30 * time.Second
	// maxSends is how many messages are sent at a time, until people have to share: see mayStart.
	maxSends = 16
	// maxAfter is the longest wait that a target may ask for.
	maxAfter = 24 * time.Hour
	// maxReason is how many bytes of an error are kept.
	maxReason = 200
)

// retryDelays is the retry schedule. A message is abandoned if the last retry fails.
var retryDelays = []time.Duration{
	10 * time.Second, time.Minute, 5 * time.Minute, 30 * time.Minute, 2 * time.Hour, 6 * time.Hour, 12 * time.Hour,
}

// dispatcher delivers the messages in the outbox. Each attempt ends with a command that removes the message or schedules a retry.
// Until that is applied, the message is not touched.
type dispatcher struct {
	Leader
	mu          sync.Mutex
	busy        map[targetID]bool // targets with a running attempt
	busyByOwner map[string]uint64 // how many of them each person has
	wake        chan struct{}     // holds a token after a delivery
	done        sync.WaitGroup
}

type targetID struct{ owner, id string }

func newDispatcher(l Leader) *dispatcher {
	return &dispatcher{Leader: l, busy: map[targetID]bool{}, busyByOwner: map[string]uint64{}, wake: make(chan struct{}, 1)}
}

func (p *dispatcher) run(ctx context.Context) {
	defer p.done.Wait()
	for ctx.Err() == nil {
		state, newer := p.Replica.Reminders()
		pause := clockCheck
		if state.Outbox > 0 {
			pause = p.deliver(ctx)
		}
		wait(ctx, pause, newer, p.wake)
	}
}

// delivery is a message with its target.
type delivery struct {
	message  fsm.Message
	readable fsm.Message // the part that the recipient may still read
	target   fsm.Target  // without a Kind if there is nothing to send
}

// deliver starts sending due messages, up to the concurrency limits. It returns how long to wait for the next message.
func (p *dispatcher) deliver(ctx context.Context) time.Duration {
	now, err := p.Now()
	if err != nil {
		return retryPause
	}

	pause := clockCheck
	var starts []delivery
	// Lock before opening the view. An attempt that finished in between would still be in the view, but no longer busy.
	p.mu.Lock()
	defer p.mu.Unlock()
	err = p.Replica.Read(func(v *fsm.View) {
		v.Outbox(func(m *fsm.Message) bool {
			if untilDue := time.UnixMilli(m.Next).Sub(now); untilDue > 0 {
				pause = min(pause, untilDue) // the outbox is sorted by time, so no later message is due either
				return false
			}
			if p.mayStart(m) {
				target, readable := v.Deliverable(m, now)
				p.busy[targetID{m.Owner, m.Target}] = true
				p.busyByOwner[m.Owner]++
				starts = append(starts, delivery{message: *m, readable: readable, target: target})
			}
			return true
		})
	})
	if err != nil {
		return retryPause
	}

	for i := range starts {
		p.done.Go(func() { p.attempt(ctx, &starts[i]) })
	}
	return pause
}

// mayStart reports whether a message can be sent now. A target gets one at a time, and everybody can send at least one. So a target
// that hangs delays no other person.
func (p *dispatcher) mayStart(m *fsm.Message) bool {
	own := p.busyByOwner[m.Owner]
	return !p.busy[targetID{m.Owner, m.Target}] && (own == 0 || fsm.FairShare(own, uint64(len(p.busy)), maxSends, len(p.busyByOwner)))
}

// attempt delivers a message and records the outcome.
func (p *dispatcher) attempt(ctx context.Context, d *delivery) {
	defer func() { // frees the target, and wakes the dispatcher for the next message
		p.mu.Lock()
		owner := d.message.Owner
		delete(p.busy, targetID{owner, d.message.Target})
		p.busyByOwner[owner]--
		if p.busyByOwner[owner] == 0 {
			delete(p.busyByOwner, owner)
		}
		p.mu.Unlock()
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}()

	hasContent := d.target.Kind != "" // the target is empty if there is nothing to send
	disabled := d.target.Off != ""
	var err error
	if hasContent && !disabled {
		sending, cancel := context.WithTimeout(ctx, Timeout(&d.target))
		err = p.Send(sending, &d.target, &d.readable)
		cancel()
	}
	if ctx.Err() != nil {
		return // the next leader tries again
	}

	now, _ := p.Now()
	out := outcome(&d.message, err, now)
	if !hasContent {
		out.Error = "nothing to send"
	}
	if p.Metrics != nil && hasContent {
		p.Metrics.Deliveries.WithLabelValues(d.target.Kind, resultNames[out.Result]).Inc()
	}
	if err != nil {
		p.Log.Warn("a reminder was not delivered",
			"kind", d.target.Kind, "target", d.target.ID, "tries", d.message.Tries+1, "err", out.Error)
	}

	p.record(ctx, out)
}

var resultNames = [...]string{fsm.Delivered: "delivered", fsm.Postponed: "postponed", fsm.GivenUp: "given_up", fsm.TargetOff: "target_off"}

// outcome converts the result of a delivery attempt into the command that records it.
func outcome(m *fsm.Message, err error, now time.Time) fsm.Delivery {
	// Next and Number identify the message in the outbox.
	out := fsm.Delivery{Next: uint64(m.Next), Number: m.Number, Result: fsm.Delivered, Named: uint64(len(m.Reminders) + len(m.Notices))}
	if err == nil {
		return out
	}
	failed, ok := err.(*Failed)
	if !ok {
		failed = &Failed{Reason: err.Error()}
	}
	out.Error = strings.ToValidUTF8(failed.Reason[:min(len(failed.Reason), maxReason)], "")
	switch {
	case failed.Gone:
		out.Result = fsm.TargetOff
	case failed.Final || m.Tries >= uint64(len(retryDelays)):
		out.Result = fsm.GivenUp
	default:
		out.Result = fsm.Postponed
		out.Again = now.Add(max(retryDelays[m.Tries], min(failed.After, maxAfter))).UnixMilli()
	}
	return out
}

// record proposes the outcome of an attempt until it is applied, or until the leadership ends.
func (p *dispatcher) record(ctx context.Context, d fsm.Delivery) {
	for ctx.Err() == nil {
		if p.commit(fsm.TypeDelivery, d.Encode()) == nil {
			return
		}
		wait(ctx, retryPause, nil, nil)
	}
}
