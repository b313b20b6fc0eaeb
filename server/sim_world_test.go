package server

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/internal/tick"
	"todod/server/raft/consensus"
	"todod/server/raft/joining/jointoken"
)

// world is the cluster of a story with its clients.
type world struct {
	*sim
	*lockedRand
	*scenario
	*history
	background sync.WaitGroup  // actions that run concurrently with the story
	ctx        context.Context // ends with the clients
	warnings   lockedBuffer    // logged by any node

	// The faults of the nodes, by ID.
	lifecycle         chan struct{}   // see lockStartsAndKills
	toRevive          map[string]bool // killed, and to be started again
	removed           map[string]bool // the story has asked for the node's removal, which may have failed
	lostFolder        map[string]bool // wiped, and started with an empty folder
	folderIDAfterWipe string          // of the story's only wiped node
	diskFails         map[string]bool
	replicaSpoiled    map[string]bool

	stateMu       sync.Mutex // guards the next four fields
	trace         []string
	traps         map[string]*trap // nodes that will be killed at a step
	leaderOfTerm  map[uint64]string
	inWatchedPart bool // the story is between "watch" or "trap", and "disarm"

	// The races around the log.
	late    lateMessages
	pauses  sync.Map // a node's ID -> *senderPause
	inboxes sync.Map // a node's ID -> *inbox
	rules   sync.Map // a cluster's name -> *logRules

	// What the checks need to know about the other clients and actions.
	streams    []*stream
	guests     guests
	restoring  restoring
	fileModel  fileModel
	bytesModel bytesModel
	away       absence
}

// lockStartsAndKills keeps other goroutines from starting or killing a node. The lock is a channel, because virtual
// time does not pass while a goroutine waits for a mutex.
func (w *world) lockStartsAndKills() { w.lifecycle <- struct{}{} }

func (w *world) unlockStartsAndKills() { <-w.lifecycle }

// hasRemovedOrWipedNode reports whether the story has given up a node permanently. It does that at most once.
func (w *world) hasRemovedOrWipedNode() bool { return len(w.removed)+len(w.lostFolder) > 0 }

// splitVotes is the line of a story whose cluster stays at a version with format 1 of the log.
const splitVotes = "split votes"

// newWorld prepares the simulator for a scenario. It keeps the nodes' warnings for later checks, and installs the hooks
// with which a story crashes a node at a chosen step. It starts no nodes.
func newWorld(t *testing.T, s *scenario) *world {
	dir := memoryDir(t) // removed after its nodes have stopped
	w := &world{
		sim:            newSim(t),
		lockedRand:     &lockedRand{r: rand.New(rand.NewPCG(s.seed, 2))},
		scenario:       s,
		lifecycle:      make(chan struct{}, 1),
		toRevive:       map[string]bool{},
		removed:        map[string]bool{},
		lostFolder:     map[string]bool{},
		diskFails:      map[string]bool{},
		replicaSpoiled: map[string]bool{},
		traps:          map[string]*trap{},
		leaderOfTerm:   map[uint64]string{},
	}

	warnings := slog.NewTextHandler(&w.warnings, &slog.HandlerOptions{Level: slog.LevelWarn})
	w.log = slog.New(slog.NewMultiHandler(w.log.Handler(), warnings))
	w.history = newHistory(w.errorf)
	w.dir = dir
	w.markEvery = time.Second      // how often the members compare hashes of their data
	w.scrubEvery = 3 * time.Second // how often each node looks for damage in its replica

	// Sends, durable writes and slow syncs are reported to w.step, which may crash the node there.
	w.net.beforeSend = func(addr string) { w.step(strings.TrimSuffix(addr, ":70"), "send") }
	w.set = func(c *Config) {
		id := c.ID
		c.Secret = jointoken.Hash("a secret") // without one a cluster with accounts admits nobody
		c.step = func(_ context.Context, step string) { w.step(id, step) }
		c.delay = w.delayWithTrap(id, c.disk.(*fakeDisk))
		c.engine = w.watchEngine
		if slices.Contains(s.lines, splitVotes) {
			c.otherMaxVersion = versionOfSplitVotes
		}
	}
	return w
}

// watchEngine lets the story see and delay all that a node's Raft receives, stores and reads.
func (w *world) watchEngine(engine *consensus.Config) {
	rules := w.rulesOf(engine.ClusterID)
	in := &inbox{w: w, id: engine.ID, folder: engine.Folder.Current().Folder, rules: rules}
	engine.Simulation.Inbox = in.open
	engine.Simulation.Logs = func(log raft.LogStore) raft.LogStore { return storyLog{log, w, engine.ID, rules} }
}

// errorf records a finding.
func (w *world) errorf(format string, args ...any) {
	w.stateMu.Lock()
	w.history.findings = append(w.history.findings, fmt.Sprintf(format, args...))
	w.stateMu.Unlock()
	w.t.Errorf(format, args...)
}

// tracef adds a line to the story's trace, with the virtual time since the start.
func (w *world) tracef(format string, args ...any) {
	w.stateMu.Lock()
	defer w.stateMu.Unlock()
	start := time.Unix(946684800, 0) // virtual time begins with the year 2000
	w.trace = append(w.trace, fmt.Sprintf("%s %s", time.Since(start), fmt.Sprintf(format, args...)))
}

// pick returns a random element.
func (w *world) pick(of []string) string { return of[w.intN(len(of))] }

// run starts the cluster, and plays the story's lines while clients send requests. A line is an action such as "crash
// leader". run then repairs all faults, and checks the invariants.
func (w *world) run() {
	w.startCluster(w.size)
	var cancel context.CancelFunc
	w.ctx, cancel = context.WithCancel(context.Background())
	var clients sync.WaitGroup
	defer func() { // also when the story ends early
		cancel()
		w.mustFinish("clients", clients.Wait)
		w.disarmTraps()
	}()

	w.createAccounts()
	w.createLists()
	w.storeBytes("n1")                        // so that every snapshot and restart carries bytes
	if !slices.Contains(w.lines, "clients") { // the clients start now, unless the story has a line for that
		w.startClients(&clients)
	}
	for _, line := range w.lines {
		w.reap() // deals with nodes that have exited
		switch line {
		case "clients":
			w.startClients(&clients)
		case "lifetimes": // clients that renew expiring keys
			w.startHolders(&clients)
		case splitVotes: // it holds from the start
		case "newer", "lost " + w.lostHistoryWay(): // these endings are played below, after the other checks
		default:
			w.do(strings.Fields(line))
		}
	}

	// End the faults and the clients, and check what they have left.
	w.disarmTraps()
	w.repairAll()
	w.endDelays()
	cancel()
	w.mustFinish("clients", clients.Wait)
	if slices.Contains(w.lines, "lifetimes") {
		w.checkKeysEnd() // keys that are no longer renewed must expire
	}
	w.checkDataAgainstHistory()
	w.checkHashes()
	w.checkNoResetAdvised()

	// Two endings stop nodes permanently: a log entry of a newer program, and writes that a majority loses. The folders
	// are checked only without them.
	if slices.Contains(w.lines, "newer") {
		w.checkUnknownEntry()
		return
	}
	if way := w.lostHistoryWay(); way != "" {
		if played := w.checkLostHistory(way); played {
			return
		}
	}
	w.stopAndCheckFolders()
}

// startClients starts the guest, the streams and three clients of the owner. They run until w.ctx ends.
func (w *world) startClients(clients *sync.WaitGroup) {
	clients.Go(w.runGuest)
	w.startStreams(clients)
	for i := range 3 {
		clients.Go(func() {
			for tick.Wait(w.ctx, time.Duration(w.intN(30))*time.Millisecond) {
				w.request(i)
				w.observeLeaders()
			}
		})
	}
}

// repairAll ends the faults of the network and the nodes, and checks that each node that was neither removed nor wiped
// acknowledges a write in time. A node that is still joining gets allowances, because its request to join may hang
// until RequestTimeout.
func (w *world) repairAll() {
	w.tracef("all faults repaired")
	w.net.heal()
	w.repairNodes()

	// After a removal, only members are checked, because a joining node may be waiting for the removed node's answer.
	mustAnswer := slices.DeleteFunc(w.healthy(), func(id string) bool {
		return len(w.removed) > 0 && w.node(id).Cluster().State != StateMember
	})

	// After the fault "stall", the request to join may hang on a dead connection. So check the other nodes first, and
	// wait until that request has timed out.
	isJoining := func(id string) bool { return w.groupOf(id) == nil } // a node runs Raft only once it is admitted
	joining := slices.IndexFunc(mustAnswer, isJoining)
	if joining >= 0 && slices.Contains(w.lines, "stall") {
		joinTimedOut := time.After(w.node(mustAnswer[joining]).cfg.RequestTimeout)
		others := slices.Delete(slices.Clone(mustAnswer), joining, joining+1)
		w.wantWrites(others)
		<-joinTimedOut
	}
	w.wantWrites(mustAnswer)
}

// wantWrites checks that each of the repaired nodes acknowledges a write in time.
func (w *world) wantWrites(ids []string) {
	if wrong := w.checkLiveness(len(ids), ids); wrong != "" {
		w.errorf("after all repairs: %s", wrong)
		w.describe()
	}
}

// path returns the folder of a node.
func (w *world) path(id string) string { return filepath.Join(w.dir, id, id) }
