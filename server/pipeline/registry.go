package pipeline

import (
	"container/list"
	"log/slog"
	"sort"
	"sync"
	"time"

	"todod/server/nodeerr"
)

// Registry holds the list processes of a leader. Followers have none, and a new leader starts with none. A process
// holds no data: it passes the commands of its list to the proposer in order, so it may die at any time.
type Registry struct {
	next    func(*Request) // takes each command after its process; guarded by mu
	expiry  time.Duration
	max     int // live processes
	log     *slog.Logger
	metrics Metrics

	mu     sync.Mutex
	procs  map[string]*process
	idlest *list.List // of *process, least recently used first
	closed bool
	done   sync.WaitGroup
}

// Process describes a live list process.
type Process struct {
	List    string
	Started time.Time
	Handled uint64 // commands passed on
	Waiting int    // commands
}

// process is the goroutine of one list.
type process struct {
	list    string
	started time.Time
	wake    chan struct{} // holds a token while the mailbox is not empty
	leave   chan struct{} // closed when the process was removed from the registry
	place   *list.Element

	// Guarded by Registry.mu.
	mailbox []*Request // nil while empty, since most lists have nothing waiting
	handled uint64
	waiting int // in the mailbox or being passed on
	used    time.Time
}

// NewRegistry returns an empty registry. Its processes pass commands to next, and end after they were idle for expiry.
func NewRegistry(next func(*Request), expiry time.Duration, log *slog.Logger, metrics Metrics) *Registry {
	return &Registry{next: next, expiry: expiry, max: MaxProcesses, log: log, metrics: metrics,
		procs: map[string]*process{}, idlest: list.New()}
}

// Send puts a command into the mailbox of its list's process, and starts the process if there is none. It does not
// block. If it returns an error, the command was not accepted and Done is not called.
func (r *Registry) Send(c *Request) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return notLeader()
	}

	p := r.procs[c.List]
	if p == nil {
		if len(r.procs) >= r.max && !r.evict() {
			return nodeerr.Refuse(nodeerr.Overloaded, "too many lists are busy at once: try again")
		}
		p = r.start(c.List)
	}

	if len(p.mailbox) >= MaxMailbox {
		return nodeerr.Refuse(nodeerr.MailboxFull, "the list %q has too many commands waiting: try again", c.List)
	}
	r.deliver(p, c)
	return nil
}

func notLeader() error { return nodeerr.Refuse(nodeerr.NoLeader, "this node is no longer the leader") }

// deliver is called with mu held.
func (r *Registry) deliver(p *process, cs ...*Request) {
	p.mailbox = append(p.mailbox, cs...)
	p.waiting += len(cs)
	p.used = time.Now()
	r.idlest.MoveToBack(p.place)
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// start is called with mu held.
func (r *Registry) start(name string) *process {
	p := &process{list: name, started: time.Now(), wake: make(chan struct{}, 1), leave: make(chan struct{})}
	p.place = r.idlest.PushBack(p)
	r.procs[name] = p
	r.metrics.Processes.Set(float64(len(r.procs)))
	r.done.Go(func() { r.run(p) })
	return p
}

// evict removes the process that was idle longest. It returns false if all are busy. It is called with mu held.
func (r *Registry) evict() bool {
	for e := r.idlest.Front(); e != nil; e = e.Next() {
		if p := e.Value.(*process); p.waiting == 0 {
			r.remove(p)
			return true
		}
	}
	return false
}

// remove removes a process, so that the next command starts another. It is called with mu held.
func (r *Registry) remove(p *process) {
	if r.procs[p.list] != p {
		return
	}
	delete(r.procs, p.list)
	r.idlest.Remove(p.place)
	close(p.leave)
	r.metrics.Processes.Set(float64(len(r.procs)))
}

// run is the main loop of a process.
func (r *Registry) run(p *process) {
	timer := time.NewTimer(r.expiry)
	defer timer.Stop()
	for {
		select {
		case <-p.wake:
			if !r.work(p) {
				return
			}
		case <-p.leave:
			return
		case <-timer.C:
			left, expired := r.expire(p)
			if expired {
				return
			}
			timer.Reset(left)
		}
	}
}

// work passes on the commands in the mailbox, in order. A panic ends this process only: another one continues where it
// stopped.
func (r *Registry) work(p *process) (ok bool) {
	r.mu.Lock()
	batch, next := p.mailbox, r.next
	p.mailbox = nil
	r.mu.Unlock()
	passed := 0
	defer func() {
		cause := recover()
		r.mu.Lock()
		p.waiting -= passed
		p.handled += uint64(passed)
		r.mu.Unlock()
		if ok = cause == nil; !ok {
			r.log.Error("list process died", "list", p.list, "panic", cause)
			r.replace(p, batch[passed:])
		}
	}()
	for _, c := range batch {
		next(c)
		passed++
	}
	return true
}

// replace starts another process for one that died. It gets the commands that were left, then those in the mailbox. A
// command that killed two processes is refused.
func (r *Registry) replace(dead *process, left []*Request) {
	cause := left[0]
	r.mu.Lock()
	left = append(left, dead.mailbox...)
	dead.mailbox = nil
	r.remove(dead)
	twice := cause.retried
	cause.retried = true
	if twice {
		left = left[1:]
	}
	if !r.closed && len(left) > 0 {
		r.deliver(r.start(dead.list), left...)
		left = nil
	}
	r.mu.Unlock()
	if twice {
		cause.Fail(nodeerr.Refuse(nodeerr.Internal, "the command could not be handled"))
	}
	for _, c := range left {
		c.Fail(notLeader())
	}
}

// expire removes an idle process, or returns how long it may still be idle.
func (r *Registry) expire(p *process) (left time.Duration, expired bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	idle := time.Since(p.used)
	if p.waiting > 0 || idle < r.expiry {
		return max(r.expiry-idle, time.Millisecond), false
	}
	r.remove(p)
	return 0, true
}

// Close stops all processes, waits for them, and fails the commands in their mailboxes.
func (r *Registry) Close() {
	r.mu.Lock()
	r.closed = true
	procs := make([]*process, 0, len(r.procs))
	for _, p := range r.procs {
		procs = append(procs, p)
	}
	for _, p := range procs {
		r.remove(p)
	}
	r.mu.Unlock()
	r.done.Wait()
	for _, p := range procs {
		for _, c := range p.mailbox { // no other goroutine uses it any more
			c.Fail(notLeader())
		}
	}
}

// Alive reports whether a list has a process.
func (r *Registry) Alive(list string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.procs[list] != nil
}

// Processes returns the live processes, sorted by list.
func (r *Registry) Processes() []Process {
	r.mu.Lock()
	all := make([]Process, 0, len(r.procs))
	for _, p := range r.procs {
		all = append(all, Process{List: p.list, Started: p.started, Handled: p.handled, Waiting: p.waiting})
	}
	r.mu.Unlock()
	sort.Slice(all, func(i, j int) bool { return all[i].List < all[j].List })
	return all
}

// Intercept wraps the function to which processes pass commands. It is for tests.
func (r *Registry) Intercept(wrap func(next func(*Request)) func(*Request)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.next = wrap(r.next)
}
