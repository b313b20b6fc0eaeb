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
	next         func(*Request) // takes each command after its process; guarded by mu
	expiry       time.Duration
	maxProcesses int // live processes
	log          *slog.Logger
	metrics      Metrics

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
	removed chan struct{} // closed when the process was removed from the registry
	place   *list.Element

	// Guarded by Registry.mu.
	mailbox  []*Request // nil while empty, since most lists have nothing waiting
	handled  uint64
	waiting  int // in the mailbox or being passed on
	lastUsed time.Time
}

// NewRegistry returns an empty registry. Its processes pass commands to next, and end after they were idle for expiry.
func NewRegistry(next func(*Request), expiry time.Duration, log *slog.Logger, metrics Metrics) *Registry {
	return &Registry{next: next, expiry: expiry, maxProcesses: MaxProcesses, log: log, metrics: metrics,
		procs: map[string]*process{}, idlest: list.New()}
}

// Send puts a command into the mailbox of its list's process, and starts the process if there is none. It does not
// block. If it returns an error, the command was not accepted and Done is not called.
func (r *Registry) Send(req *Request) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return notLeader()
	}

	proc := r.procs[req.List]
	if proc == nil {
		if len(r.procs) >= r.maxProcesses && !r.evict() {
			return nodeerr.Refuse(nodeerr.Overloaded, "too many lists are busy at once: try again")
		}
		proc = r.start(req.List)
	}

	if len(proc.mailbox) >= MaxMailbox {
		return nodeerr.Refuse(nodeerr.MailboxFull, "the list %q has too many commands waiting: try again", req.List)
	}
	r.deliver(proc, req)
	return nil
}

func notLeader() error { return nodeerr.Refuse(nodeerr.NoLeader, "this node is no longer the leader") }

// deliver appends requests to the mailbox of a process, and wakes the process. It is called with mu held.
func (r *Registry) deliver(p *process, requests ...*Request) {
	p.mailbox = append(p.mailbox, requests...)
	p.waiting += len(requests)
	p.lastUsed = time.Now()
	r.idlest.MoveToBack(p.place)
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// start registers and starts the process of a list. It is called with mu held.
func (r *Registry) start(listName string) *process {
	p := &process{list: listName, started: time.Now(), wake: make(chan struct{}, 1), removed: make(chan struct{})}
	p.place = r.idlest.PushBack(p)
	r.procs[listName] = p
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
	close(p.removed)
	r.metrics.Processes.Set(float64(len(r.procs)))
}

// run is the main loop of a list process. It handles the mailbox until the process panics, is removed from the
// registry, or has been idle for r.expiry.
func (r *Registry) run(proc *process) {
	timer := time.NewTimer(r.expiry)
	defer timer.Stop()
	for {
		select {
		case <-proc.wake:
			if !r.work(proc) {
				return
			}
		case <-proc.removed:
			return
		case <-timer.C:
			untilExpiry, expired := r.expire(proc)
			if expired {
				return
			}
			timer.Reset(untilExpiry)
		}
	}
}

// work passes the commands in the mailbox to r.next, in order. After a panic it returns false, and a new process
// continues with the commands that were not passed on.
func (r *Registry) work(proc *process) (survived bool) {
	r.mu.Lock()
	batch := proc.mailbox
	next := r.next
	proc.mailbox = nil
	r.mu.Unlock()

	passed := 0
	defer func() {
		panicValue := recover()
		r.mu.Lock()
		proc.waiting -= passed
		proc.handled += uint64(passed)
		r.mu.Unlock()
		survived = panicValue == nil
		if !survived {
			r.log.Error("list process died", "list", proc.list, "panic", panicValue)
			r.replace(proc, batch[passed:])
		}
	}()
	for _, req := range batch {
		next(req)
		passed++
	}
	return true
}

// replace starts a new process for one that panicked on pending[0]. The new process gets the pending commands, then
// those in the old mailbox. A command that has killed two processes is refused.
func (r *Registry) replace(dead *process, pending []*Request) {
	culprit := pending[0]
	r.mu.Lock()
	pending = append(pending, dead.mailbox...)
	dead.mailbox = nil
	r.remove(dead)

	killedTwice := culprit.retried
	culprit.retried = true
	if killedTwice {
		pending = pending[1:]
	}
	if !r.closed && len(pending) > 0 {
		r.deliver(r.start(dead.list), pending...)
		pending = nil
	}
	r.mu.Unlock()
	if killedTwice {
		culprit.Fail(nodeerr.Refuse(nodeerr.Internal, "the command could not be handled"))
	}
	for _, req := range pending { // only a closed registry leaves any
		req.Fail(notLeader())
	}
}

// expire removes an idle process, or returns how long it may still be idle.
func (r *Registry) expire(p *process) (untilExpiry time.Duration, expired bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	idle := time.Since(p.lastUsed)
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
