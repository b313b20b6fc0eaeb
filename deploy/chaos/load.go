package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	mathrand "math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"todod/deploy/chaos/history"
	"todod/httpapi/api"
)

// The timeout for one attempt, and how long a client with a key retries a write.
const (
	tryTimeout    = 1500 * time.Millisecond
	insistTimeout = 20 * time.Second
)

// acknowledged is the name of the counter of acknowledged writes.
const acknowledged = "writes acknowledged"

// load is a set of clients that read and write registers and lists on all nodes. Half of them send an Idempotency-Key and retry
// until they know the outcome. The others try once and rely on the outcome in the response.
type load struct {
	r    *run
	part int // of the run
	web  *httpClient
	ctx  context.Context
	stop context.CancelFunc
	done sync.WaitGroup

	regs, lists history.History
	keyOps      history.History
	followers   []*follower // first one for each of listOwners
	mover       *mover
	alarms      *alarms
	chores      *chores
	caldav      *phone
	guests      *guests
	album       *album
	program     *program
	rev         atomic.Uint64 // the highest rev that an answer showed
	hushed      sync.RWMutex  // see hush

	mu        sync.Mutex
	registers [inUse]*register
	keys      [keysInUse]*register
	keysMade  int
	books     [inUse]*book
	all       []*book           // includes books that are no longer in use
	revs      map[uint64]string // the write that each rev belongs to
	refused   map[string]bool   // titles whose write was answered as not applied
}

// newLoad starts the load for one part of a run. Its histories are checked at the end of the part.
func newLoad(r *run, part int) *load {
	l := &load{r: r, part: part, web: newHTTPClient(r), revs: map[uint64]string{}, refused: map[string]bool{}}
	l.ctx, l.stop = context.WithCancel(r.ctx)

	for _, person := range listOwners {
		l.follow(person, 600*time.Millisecond)
	}
	l.follow(owner, 20*time.Second)
	l.follow(greedy, 5*time.Second)

	l.done.Go(l.beGreedy)
	l.mover = l.startMover()
	l.alarms = l.remind()
	l.chores = l.takeTurns()
	l.caldav = l.phone()
	l.guests = l.invite()
	l.album = l.fillAlbum()
	l.program = l.runProgram()

	for i := range r.opt.clients {
		c := l.client(i, i%2 == 0)
		l.done.Go(func() {
			for n := 0; l.ctx.Err() == nil; n++ {
				l.whenLoud(func() { c.step(fmt.Sprintf("%d.%d.%d", part, i, n)) })
			}
		})
	}

	return l
}

func (l *load) end() {
	l.stop()
	l.done.Wait()
}

// client is a load client that picks a random node for each attempt.
type client struct {
	l       *load
	id      int
	retries bool // sends keys and repeats writes
	guest   bool // uses HTTPS and short-lived tokens
	random  *mathrand.Rand
	etags   map[string]string // the last ETag seen for each register
}

func (l *load) client(id int, insists bool) *client {
	return &client{l: l, id: id, retries: insists, etags: map[string]string{},
		random: mathrand.New(mathrand.NewPCG(l.r.opt.seed, uint64(l.part*1000+id)))}
}

// try sends one request and returns its outcome. The response's rev must be at least floor, a rev seen earlier.
func (c *client) try(floor uint64, method, path, body string, header ...string) (response, string) {
	// Do not use the load's context. Requests in flight must finish when the load ends.
	ctx, cancel := context.WithTimeout(context.Background(), tryTimeout)
	defer cancel()
	members := c.l.r.members()
	addr := members[c.random.IntN(len(members))].HTTP
	if c.guest {
		addr = httpsPrefix + addr
	}
	began := time.Now()
	a, err := c.l.web.do(ctx, addr, method, path, body, append(header, "Prefer", "wait=1")...)
	good := err == nil && a.status < 500 && a.status != http.StatusTooManyRequests
	c.l.r.tape.Note(time.Since(c.l.r.began), time.Since(began), good)
	if !good && (err == nil || isDialError(err)) {
		c.pause()
	}
	switch {
	case err == nil:
		return a, c.classify(a, floor, method+" "+path+" at "+addr)
	case isDialError(err):
		return a, history.NotApplied
	}
	return a, history.Unknown
}

// classify returns the outcome of an answer and reports answers that are not allowed.
func (c *client) classify(a response, floor uint64, what string) string {
	if c.guest && a.status == http.StatusUnauthorized {
		return history.Done
	}

	switch a.status {
	case 200, 201, 204, 404, 412:
		if a.status < 300 || a.header.Get("Todod-Index") != "" {
			rev := c.l.r.rev(a)
			if rev < floor {
				c.l.r.violation("%s: the answer shows rev %d, and %d was seen before the request", what, rev, floor)
			}
			for old := c.l.rev.Load(); rev > old && !c.l.rev.CompareAndSwap(old, rev); old = c.l.rev.Load() {
			}
		}
		return history.Done
	case 429, 503, 504, 507:
		switch p := a.problem(); p.Outcome {
		case history.NotApplied, history.Unknown:
			return p.Outcome
		case api.Applied:
			return history.Unknown // the answer to the write itself is lost
		case "":
			if strings.HasPrefix(what, "GET ") {
				return history.NotApplied
			}
		}
	}

	c.l.r.violation("%s: %d %s", what, a.status, a.body)
	return history.Unknown
}

// pause keeps a client from flooding the remaining nodes.
func (c *client) pause() {
	select {
	case <-time.After(time.Duration(2+c.random.IntN(20)) * time.Millisecond):
	case <-c.l.ctx.Done():
	}
}

// read is a linearizable read. Without an answer it counts as not done.
func (c *client) read(path string) (response, string) {
	a, outcome := c.try(c.l.rev.Load(), http.MethodGet, path, "")
	if outcome != history.Done {
		return a, history.NotApplied
	}
	c.l.r.count("reads", 1)
	return a, outcome
}

// write sends a write, with retries if c.retries is set.
func (c *client) write(method, path, body string, header ...string) (response, string) {
	floor := c.l.rev.Load()
	a, outcome := c.submit(floor, method, path, body, header...)
	if outcome == history.Done {
		switch {
		case method == http.MethodPost && a.status >= 300:
			c.l.r.violation("%s %s: %d %s", method, path, a.status, a.body)
		case method != http.MethodPatch && a.status < 300: // an entry that is done already does not change
			c.checkNewRev(a, floor, method+" "+path+" "+body)
		}
	}
	return a, outcome
}

// submit sends and counts a write that may be refused or change nothing.
func (c *client) submit(floor uint64, method, path, body string, header ...string) (response, string) {
	send := c.try
	if c.retries {
		send = c.retryWithKey
	}
	a, outcome := send(floor, method, path, body, header...)
	c.l.r.countWrite(outcome)
	return a, outcome
}

func (r *run) countWrite(outcome string) {
	r.count(map[string]string{history.Done: acknowledged, history.NotApplied: "refused", history.Unknown: "unknown"}[outcome], 1)
}

// checkNewRev checks that a write got a new, unique rev.
func (c *client) checkNewRev(a response, floor uint64, what string) {
	rev := c.l.r.rev(a)
	if rev <= floor {
		c.l.r.violation("%s got rev %d, and %d was seen before it began", what, rev, floor)
	}
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	if other, taken := c.l.revs[rev]; taken {
		c.l.r.violation("two writes got rev %d: %s and %s", rev, other, what)
	}
	c.l.revs[rev] = what
}

// retryWithKey repeats a write with its key until the outcome is known. Sometimes it sends the write once more afterwards.
func (c *client) retryWithKey(floor uint64, method, path, body string, header ...string) (response, string) {
	header = append(header, "Idempotency-Key", rand.Text())
	unsure := false
	for end := time.Now().Add(insistTimeout); ; {
		a, outcome := c.try(floor, method, path, body, header...)
		if outcome == history.Done {
			if c.random.IntN(20) == 0 {
				c.replay(a, floor, method, path, body, header)
			}
			return a, outcome
		}
		unsure = unsure || outcome == history.Unknown
		if time.Now().After(end) || c.l.ctx.Err() != nil {
			if unsure {
				outcome = history.Unknown
			}
			return a, outcome
		}
	}
}

// replay sends a write again with its key. Any node must give the same answer.
func (c *client) replay(first response, floor uint64, method, path, body string, header []string) {
	a, outcome := c.try(floor, method, path, body, header...)
	if outcome != history.Done {
		return
	}
	c.l.r.count("replays", 1)
	if a.status != first.status || string(a.body) != string(first.body) || a.header.Get("ETag") != first.header.Get("ETag") {
		c.l.r.violation("%s %s was answered %d %s, and with the same key later %d %s",
			method, path, first.status, first.body, a.status, a.body)
	}
	if a.header.Get("Idempotency-Replayed") != "true" {
		c.l.r.violation("%s %s with a key that was answered already is not marked as replayed: %d %s", method, path, a.status, a.body)
	}
}

// newEntry returns the body of a POST or PUT. Titles here need no escaping.
func newEntry(title string) string { return fmt.Sprintf(`{"title":%q}`, title) }

// decode reads the JSON of an answer.
func decode[T any](r *run, a response) (out T) {
	if err := json.Unmarshal(a.body, &out); err != nil {
		r.violation("an answer that is no JSON of the API: %d %s", a.status, a.body)
	}
	return out
}
