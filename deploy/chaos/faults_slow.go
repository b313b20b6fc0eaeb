package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"time"

	"todod/deploy/chaos/cable"
	"todod/httpapi/api"
)

// slowFaults limit the bandwidth of links. A link that makes progress must never be given up.
func slowFaults() []kind {
	return []kind{
		{"slow-upload", 1, "", "a photo crosses the slow link of a follower, in twice the time of its bytes", (*run).slowUpload},
		{"slow-join", 1, "", "another node joins over a slow link", (*run).slowJoin},
		{"slow-links", 1, "", "all links have little bandwidth and long round trips, one way or both", (*run).backgroundOnly},
	}
}

const (
	megabit = 1_000_000 / 8 // bytes a second
	// photoBytes need more than one message of 64 entries. At up to 2 Mbit/s, two thirds of one exceed Raft's time limit of 10 s.
	// Socket buffers still deliver a message that has timed out, so only the next one shows that the leader is stuck.
	photoBytes = 5 << 20
	// slowSlack is the time that a busy machine, and the clients that are not paused, may add to a transfer.
	slowSlack = 10 * time.Second
	// slowTransfer is about how long a replica or a backup takes over its slow link.
	slowTransfer = 8 * time.Second
	photoList    = "photos"
)

// slowLink returns a link with a rate, and with a round trip of up to 200 ms if it is used both ways.
func slowLink(f fault, rate int) cable.Link {
	return cable.Link{Rate: rate, Delay: time.Duration(f.Pick/16%3) * 50 * time.Millisecond}
}

// slowDown sets the links from all other members to a node. With bothWays, it also sets the links back.
func (r *run) slowDown(id string, link cable.Link, bothWays bool) {
	r.detail("%s at %.1f Mbit/s and %v, both ways: %v", id, float64(link.Rate)/megabit, link.Delay, bothWays)
	for _, other := range names(r.members()...) {
		r.net.Set(other, id, link)
		if bothWays {
			r.net.Set(id, other, link)
		}
	}
}

// rateFor returns the rate at which a file takes slowTransfer, and at least 1 Mbit/s.
func (r *run) rateFor(file string) int {
	info, err := os.Stat(file)
	r.must(err)
	return max(megabit, int(float64(info.Size())/slowTransfer.Seconds()))
}

// keepsLongLogs reports whether the nodes of this run keep more entries than a slow follower lags. Otherwise it gets snapshots,
// which take longer than the faults allow.
func (r *run) keepsLongLogs() bool { return r.opt.seed%3 == 0 }

// endStorm restarts the members that a snapshot storm has left with a short log.
func (r *run) endStorm() {
	for _, n := range r.members() {
		if n.stormy {
			r.restart(n)
		}
	}
}

// hush pauses the clients that write more than a slow link carries, until resume is called.
func (l *load) hush() (resume func()) {
	l.hushed.Lock()
	return l.hushed.Unlock
}

// whenLoud makes a step of such a client.
func (l *load) whenLoud(step func()) {
	l.hushed.RLock()
	defer l.hushed.RUnlock()
	step()
}

// slowUpload attaches a photo at the leader, or at the slow follower, which forwards it and gets it back.
func (r *run) slowUpload(f fault) {
	if r.skipped = f.With != "" || !r.keepsLongLogs(); r.skipped { // a background fault changes the same links
		return
	}

	r.endStorm()
	defer r.load.hush()()
	entry, rev := r.add(photoList, "Holiday")
	n, at := r.follower(f), r.leader()
	r.awaitRev(n, rev, waitTimeout)

	forwards, rate := f.forwardsPhoto(), megabit+int(f.Part*megabit)
	r.slowDown(n.ID, slowLink(f, rate), forwards || f.Pick/8%2 == 0)
	needs := photoBytes * time.Second / time.Duration(rate)
	limit := 2*needs + slowSlack
	if forwards { // the photo comes back over the same link, and the other clients go on writing
		r.detail("which forwards it")
		at, limit = n, limit+needs
	}

	ctx, cancel := context.WithTimeout(r.ctx, limit)
	defer cancel()
	photo := make([]byte, photoBytes)
	_, _ = rand.NewChaCha8([32]byte{byte(f.Pick)}).Read(photo) // it never fails
	if !forwards {                                             // as in a quiet household, no other entries come between the chunks
		r.load.web.held.Lock()
	}

	_, meta, err := r.client(at).Attach(ctx, photoList, entry.ID, "photo", bytes.NewReader(photo), api.WriteOptions{})
	if !forwards {
		r.load.web.held.Unlock()
	}
	r.must(err)

	end, _ := ctx.Deadline()
	r.awaitRev(n, meta.Index, time.Until(end))

	r.net.Heal()
	ctx, cancel = r.timeoutContext()
	defer cancel()
	_, err = r.client(r.members()...).PurgeList(ctx, photoList, api.WriteOptions{})
	r.must(err)
}

func (f fault) forwardsPhoto() bool { return f.Pick/64%3 == 0 }

// awaitRev waits until a node has applied a rev.
func (r *run) awaitRev(n *node, rev uint64, limit time.Duration) {
	for end := time.Now().Add(limit); ; r.sleep(100 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(r.ctx, tryTimeout)
		a, err := r.load.web.do(ctx, n.HTTP, "GET", "/v1/lists?consistency=stale&limit=1", "")
		cancel()
		if err == nil && a.status == 200 && r.rev(a) >= rev {
			return
		}
		if time.Now().After(end) || r.ctx.Err() != nil {
			r.fatal("%s has not caught up after %v: it is at rev %s of %d (%v)",
				n.ID, limit.Round(time.Second), a.header.Get("Todod-Index"), rev, err)
		}
	}
}

func (r *run) slowJoin(f fault) {
	if r.skipped = !r.keepsLongLogs(); r.skipped {
		return
	}
	if len(r.members()) >= maxMembers {
		r.leave(f)
		return
	}
	r.endStorm()
	defer r.load.hush()()
	r.slowDown(r.nextID(), slowLink(f, r.rateFor(r.leader().file(replicaFile))), f.Pick/8%2 == 0)
	r.join(f, nil)
}

func (r *run) nextID() string { return fmt.Sprintf("n%d", len(r.all)+1) }
