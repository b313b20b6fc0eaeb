package server

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/internal/tick"
)

// The simulator's cluster has accounts. The clients of a story are the first person, who owns its lists. A guest writes to one
// more list. Meanwhile that right is granted and revoked, and the guest's tokens expire.

const (
	owner     = "ann"
	guest     = "eve"
	guestList = "guests"
)

// guests records the guest's rights and tokens over time.
type guests struct {
	person       string       // ID
	currentToken atomic.Int64 // its number, 0 before the first

	mu           sync.Mutex
	expiryMillis map[int64]int64  // by token, in Unix time
	revokedAtRev map[int64]uint64 // by token: the newest rev when it was revoked
	unshared     []unsharedSpan
	acked        map[string]bool // titles
}

// unsharedSpan is a range of revs in which the list was not shared with the guest.
type unsharedSpan struct{ after, upTo uint64 }

// createAccounts creates the accounts of a story.
func (w *world) createAccounts() {
	w.signIn("n1", owner)
	w.guests = guests{
		person:       w.signIn("n1", guest),
		expiryMillis: map[int64]int64{}, revokedAtRev: map[int64]uint64{}, acked: map[string]bool{},
	}
}

// runGuest runs a second user, the guest, until the story ends. Two writers keep adding to a list of the owner, while
// the guest's tokens and right to write come and go. It records when each ended, so that checkGuest can find a write
// that was accepted too late.
func (w *world) runGuest() {
	var writers sync.WaitGroup
	defer writers.Wait()
	for i := range 2 {
		writers.Go(func() {
			for n := 0; tick.Wait(w.ctx, time.Duration(w.intN(60))*time.Millisecond); n++ {
				w.writeAsGuest(fmt.Sprintf("%d.%d", i, n))
			}
		})
	}

	// Each round makes a token, shares the list, and withdraws the right again. A step fails when the story ends.
	for w.newToken() && w.share(todo.Write) && w.pause() {
		switch w.intN(3) { // in the third case, the right is withdrawn at once
		case 0: // a longer wait, in which the token may expire
			w.pause()
		case 1: // the owner revokes the token
			token := w.guests.currentToken.Load()
			res, ok := w.retryUntilKnown(func(n *process) (fsm.Result, error) {
				revoke := fsm.SignOut{Hash: fsm.HashSecret(secretOf(token))}
				return n.ChangeAccounts(context.Background(), revoke, fsm.HashSecret(owner))
			})
			if !ok { // the story has ended, or failed
				return
			}
			w.guests.mu.Lock()
			w.guests.revokedAtRev[token] = res.Rev
			w.guests.mu.Unlock()
			w.pause()
		}
		if !w.share(todo.NoRight) || !w.pause() {
			return
		}
	}
}

// pause waits for a random time. It returns false if the story has ended.
func (w *world) pause() bool { return tick.Wait(w.ctx, time.Duration(w.intN(700))*time.Millisecond) }

func secretOf(token int64) string { return fmt.Sprint("token ", token) }

// retryUntilKnown repeats a request at random running nodes until one answers without an error, and records the
// answer's revision as seen. It returns false if the story ends first, or if the answer is a refusal, which fails the
// test.
func (w *world) retryUntilKnown(do func(*process) (fsm.Result, error)) (res fsm.Result, ok bool) {
	for tick.Wait(w.ctx, time.Duration(w.intN(30))*time.Millisecond) {
		ids := w.running()
		if len(ids) == 0 {
			continue
		}
		n := w.connect(w.pick(ids))
		if n == nil { // it has just crashed
			continue
		}

		res, err := do(n)
		if err != nil { // faults may fail any request
			continue
		}
		if res.Code != todo.OK {
			w.errorf("account change: got code %d, want OK", res.Code)
			return res, false
		}
		w.observeRev(res.Rev)
		return res, true
	}
	return res, false
}

// newToken makes a token for the guest that expires soon, and reports whether that succeeded. Each attempt has its own
// secret, as each request of the API does. Otherwise an attempt with an unknown outcome could be applied after its
// retry, and prolong the token.
func (w *world) newToken() bool {
	token := w.guests.currentToken.Load() // a number, from which the secret is derived
	lifetimeMillis := int64(200 + w.intN(1500))
	res, ok := w.retryUntilKnown(func(n *process) (fsm.Result, error) {
		token++
		credential := fsm.Credential{
			Hash: fsm.HashSecret(secretOf(token)), Person: w.guests.person, Token: true, End: lifetimeMillis,
		}
		cmd := fsm.SignIn{Credential: credential, Password: passwordHash}
		const noPrincipal = "" // the password authorizes a sign-in
		return n.ChangeAccounts(context.Background(), cmd, noPrincipal)
	})
	if !ok {
		return false
	}

	// Record the expiry for checkGuest, and hand the token to the writers.
	w.guests.mu.Lock()
	w.guests.expiryMillis[token] = res.Time + lifetimeMillis
	w.guests.mu.Unlock()
	w.guests.currentToken.Store(token)
	return true
}

// share grants or revokes the guest's right to write to the list, and reports whether that succeeded. For checkGuest, it
// records the spans of revisions in which the guest certainly had no right.
func (w *world) share(right todo.Right) bool {
	revBefore := w.newestSeenRev.Load() // the change can only take effect after this revision
	op := todo.Op{Kind: todo.Share, List: guestList, To: guest, May: right}
	res, ok := w.retryUntilKnown(func(n *process) (fsm.Result, error) {
		return n.Write(context.Background(), todo.Command{Ops: []todo.Op{op}}, asOwner(noIdempotencyKey))
	})

	w.guests.mu.Lock()
	defer w.guests.mu.Unlock()
	last := len(w.guests.unshared) - 1
	switch {
	case right == todo.NoRight && ok: // a revocation opens a span without an end
		const noEnd = 1 << 60
		w.guests.unshared = append(w.guests.unshared, unsharedSpan{after: res.Rev, upTo: noEnd})
	case right != todo.NoRight && last >= 0: // a grant ends the span, even a failed one: it may have been applied
		w.guests.unshared[last].upTo = min(w.guests.unshared[last].upTo, revBefore)
	}
	return ok
}

// asOwner are the options of a write of the first person.
func asOwner(key string) WriteOptions {
	return WriteOptions{Key: key, Principal: fsm.HashSecret(owner)}
}

// writeAsGuest adds an entry with the guest's current token at a random node, and records an acknowledgement. The title
// begins with the number of the token. The write may be refused because the list is not shared or the token has ended.
func (w *world) writeAsGuest(title string) {
	ids := w.running()
	token := w.guests.currentToken.Load()
	if len(ids) == 0 || token == 0 { // no node runs, or the guest has no token yet
		return
	}
	n := w.connect(w.pick(ids))
	if n == nil { // it has just crashed
		return
	}

	title = fmt.Sprintf("%d.%s", token, title)
	asGuest := WriteOptions{Principal: fsm.HashSecret(secretOf(token))}
	res, err := n.Write(context.Background(), addCommand(owner+"/"+guestList, title), asGuest)
	switch {
	case err != nil: // faults may fail any write
	case res.Code == todo.OK:
		w.guests.mu.Lock()
		w.guests.acked[title] = true
		w.guests.mu.Unlock()
	case res.Code != todo.NoList && res.Code != fsm.SignedOut:
		w.errorf("guest write: got %+v, want OK, NoList or SignedOut", res)
	}
}

// checkGuest compares the list to which the guest wrote with the record of the guest's tokens and rights. Each entry
// must have been written before its token expired or was revoked, and while the list was shared. No acknowledged entry
// may be missing.
func (w *world) checkGuest(v *fsm.View) {
	page, _ := v.Entries(guestList, fsm.Query{Limit: allEntriesLimit})
	w.guests.mu.Lock()
	defer w.guests.mu.Unlock()
	for _, e := range page {
		var token int64 // the title begins with the token's number and a dot
		if _, err := fmt.Sscan(strings.Replace(e.Title, ".", " ", 1), &token); err != nil {
			w.errorf("the guest's list holds %q", e.Title)
		}
		delete(w.guests.acked, e.Title) // what remains in the end was lost
		if end, ok := w.guests.expiryMillis[token]; ok && e.Created >= end {
			w.errorf("%s was written %d ms after its token expired", e.Title, e.Created-end)
		}
		if rev, ok := w.guests.revokedAtRev[token]; ok && e.Rev > rev {
			w.errorf("%s took rev %d after its token was revoked at %d", e.Title, e.Rev, rev)
		}
		for _, span := range w.guests.unshared {
			if e.Rev > span.after && e.Rev <= span.upTo {
				w.errorf("%s took rev %d while the list was not shared, from %d to %d",
					e.Title, e.Rev, span.after, span.upTo)
			}
		}
	}
	for title := range w.guests.acked {
		w.errorf("the guest's list lost %s, which was acknowledged", title)
	}
}
