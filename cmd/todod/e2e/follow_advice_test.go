// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"todod/httpapi/api"
)

const (
	oldSegment = "log/0000000000000001.log"
	newSegment = "log/0000000000000002.log"
)

// fault is what happens to one file in the folder of a node.
type fault struct {
	crashed bool   // the node was killed, and its replica lacks the last writes
	how     string // flip, cut, remove or sync
	file    string
}

// quickFaults are those of 'make check', by the size of the cluster.
var quickFaults = map[int][]fault{
	1: {{false, "flip", oldSegment}, {true, "flip", oldSegment}, {true, "cut", newSegment}, {true, "remove", newSegment}, {true, "remove", "raft.db"},
		{true, "cut", "replica.db"}, {true, "cut", "node.json"}, {true, "remove", "node.key"}, {false, "sync", newSegment},
		{true, "sync", "log/manifest"}},
	3: {{true, "cut", newSegment}, {true, "remove", newSegment}, {true, "sync", newSegment}},
}

// Each file of a sole node, and of one node of three, gets a flipped bit, is cut or removed, or fails to sync. The test then does
// what the messages say. In the end the cluster has all acknowledged writes, or a message has named the loss beforehand.
//
// With DAMAGE_RUNS=n, each file gets each fault n times, at seeded places.
func TestE2EFollowTheAdvice(t *testing.T) {
	slow(t)
	skipInShortRace(t)
	random := diskRandom(t)
	runs, _ := strconv.Atoi(os.Getenv("DAMAGE_RUNS"))
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			stopped := map[bool]*stoppedCluster{}
			stopped[false], stopped[true] = stopCluster(t, size, random)
			faults := quickFaults[size]
			if runs > 0 {
				faults = slices.Repeat(allFaults(t, stopped[true]), runs)
			}
			for _, f := range faults {
				seed := random.Uint64()
				t.Run(fmt.Sprintf("%s %s crashed=%v", f.how, filepath.Base(f.file), f.crashed), func(t *testing.T) {
					newOperator(t, stopped[f.crashed], rand.New(rand.NewPCG(seed, 0))).run(f)
				})
			}
		})
	}
}

func allFaults(t *testing.T, c *stoppedCluster) (all []fault) {
	for _, crashed := range []bool{false, true} {
		for _, file := range filesOf(t, filepath.Join(c.dir, c.nodes[0].ID)) {
			for _, how := range []string{"flip", "cut", "remove", "sync"} {
				all = append(all, fault{crashed, how, file})
			}
		}
		all = append(all, fault{crashed, "remove", "log"}, fault{crashed, "sync", "log"}, fault{crashed, "sync", "."})
	}
	return all
}

// filesOf returns the regular files below a folder.
func filesOf(t *testing.T, dir string) (names []string) {
	t.Helper()
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			names = append(names, name)
		}
		return err
	}))
	return names
}

// copyFiles copies the regular files below a folder.
func copyFiles(t *testing.T, from, to string) {
	t.Helper()
	for _, name := range filesOf(t, from) {
		b, err := os.ReadFile(filepath.Join(from, name))
		must(t, cmp.Or(err, os.MkdirAll(filepath.Dir(filepath.Join(to, name)), 0o700)))
		must(t, os.WriteFile(filepath.Join(to, name), b, 0o600))
	}
}

// stoppedCluster is a copy of the folders of a cluster, and what it had acknowledged. The first node gets the fault. Of three, only
// it and the second have the last writes.
type stoppedCluster struct {
	nodes   []*node
	dir     string
	acked   map[string]uint64 // the titles in the list home, with a log index that is not below that of their write
	photo   []byte
	flushed uint64 // the index of the first node's replica
}

// stopCluster fills a cluster with a restore, two segments of log and some to-dos. It returns its state after a clean stop, and
// after a later crash.
func stopCluster(t *testing.T, size int, random *rand.Rand) (clean, crashed *stoppedCluster) {
	g := newGroup(t, size)
	n, running := g.nodes[0], g.nodes[:min(size, 2)]
	state := stoppedCluster{nodes: g.nodes, acked: map[string]uint64{}, photo: randomBytes(random, 8<<20)}
	write := func(count int) {
		for range count {
			title := fmt.Sprint("to-do ", len(state.acked))
			waitFor(t, "a write", func() error { return addLong(n, title) })
			var at api.Hash
			must(t, json.Unmarshal([]byte(n.must(200, "GET", "/v1/hash", "").body), &at))
			state.acked[title] = at.Index
		}
	}
	save := func() *stoppedCluster {
		c := state
		c.dir, c.acked = t.TempDir(), maps.Clone(state.acked)
		for _, n := range g.nodes {
			copyFiles(t, filepath.Join(n.Data, n.ID), filepath.Join(c.dir, n.ID))
		}
		return &c
	}
	write(5)
	backup := filepath.Join(t.TempDir(), "backup")
	wantCommand(t, 0, "backup", backup, "--server", n.HTTP)
	wantCommand(t, 0, "restore", backup, "--yes", "--server", n.HTTP)
	c := n.Client()
	defer c.Close()
	_, _, err := c.Attach(t.Context(), "home", 1, "photo", bytes.NewReader(state.photo), api.WriteOptions{})
	must(t, err)
	g.wantSameHashes(g.nodes...)
	for _, behind := range g.nodes[len(running):] {
		behind.terminate()
	}
	write(5)
	for _, n := range running {
		n.terminate()
	}
	state.flushed = n.recoverInfo().Applied
	clean = save()

	for _, n := range running {
		n.start()
	}
	write(20)
	for _, n := range running {
		n.Kill()
	}
	crashed = save()
	old, err := os.ReadFile(filepath.Join(clean.dir, n.ID, "replica.db")) // as if the crash had come before the next flush
	must(t, cmp.Or(err, os.WriteFile(filepath.Join(crashed.dir, n.ID, "replica.db"), old, 0o600)))
	return clean, crashed
}

// addLong adds a to-do that fills several sectors of the log. It may be repeated.
func addLong(n *node, title string) error {
	body := fmt.Sprintf(`{"title":%q,"notes":%q}`, title, strings.Repeat("notes", 800))
	return wantStatus(201)(n.do("POST", entriesPath("home"), body, "Idempotency-Key", "the-key-of-"+strings.ReplaceAll(title, " ", "-")))
}

// operator runs a copy of a stopped cluster, and follows its messages.
type operator struct {
	*group
	was      *stoppedCluster
	random   *rand.Rand
	victim   *node
	acked    map[string]uint64
	lostFrom uint64 // the first log entry that a message has named as lost
	repairs  int    // how often the advice was more than another start
}

func newOperator(t *testing.T, was *stoppedCluster, random *rand.Rand) *operator {
	o := &operator{group: &group{t: t}, was: was, random: random, acked: maps.Clone(was.acked), lostFrom: math.MaxUint64}
	for _, old := range was.nodes {
		n := newNode(t, old.ID)
		n.HTTP, n.Raft = old.HTTP, old.Raft
		copyFiles(t, filepath.Join(was.dir, n.ID), filepath.Join(n.Data, n.ID))
		o.nodes = append(o.nodes, n)
	}
	o.victim = o.nodes[0]
	return o
}

func (o *operator) sole() bool { return len(o.nodes) == 1 }

func (o *operator) run(f fault) {
	t := o.t
	if f.how == "sync" {
		o.failSync(f.file)
	} else {
		o.damage(f)
	}
	// The node that lacks the last writes starts first. With the vote of a victim that has forgotten them, it would lead.
	if !o.sole() && !o.nodes[2].Running() {
		o.nodes[2].start()
	}
	o.startVictim()
	startAll(o.group)
	o.waitReady(o.nodes...)
	o.waitVoters(len(o.nodes))
	if lostLog := f.crashed && strings.HasPrefix(f.file, "log") && o.sole() && o.lostFrom > o.was.flushed; o.lostFrom != math.MaxUint64 && !lostLog {
		t.Errorf("entries from %d on were given up, although the replica had those up to %d", o.lostFrom, o.was.flushed)
	}
	if f.how == "sync" && o.repairs > 0 {
		t.Error("a failed sync has damaged the folder")
	}
	waitFor(t, "a write", func() error { return addLong(o.victim, "afterwards") })
	o.acked["afterwards"] = 0
	o.wantSameHashes(o.nodes...)
	var all []api.Entry
	waitFor(t, "a read", func() (err error) { all, err = o.victim.entries("home", "linearizable"); return err })
	for title, index := range o.acked {
		if index < o.lostFrom && !slices.ContainsFunc(all, func(e api.Entry) bool { return e.Title == title }) {
			t.Errorf("%q was acknowledged at log entry %d, and is lost without a word", title, index)
		}
	}
	wantAttachment(o.victim, "home", 1, o.was.photo)
}

// damage changes a file of the victim, in the part that is not preallocated.
func (o *operator) damage(f fault) {
	path := filepath.Join(o.victim.Data, o.victim.ID, f.file)
	if f.how == "remove" {
		must(o.t, os.RemoveAll(path))
		return
	}
	b, err := os.ReadFile(path)
	must(o.t, err)
	at := o.random.IntN(max(1, len(bytes.TrimRight(b, "\x00\n"))))
	switch {
	case f.how == "cut" && at > 2*sector:
		b = b[:at-o.random.IntN(2)*(at%sector)]
	case f.how == "cut":
		b = b[:at]
	case len(b) > 0:
		b[at] ^= 1 << o.random.IntN(8)
	}
	o.t.Logf("at byte %d", at)
	must(o.t, os.WriteFile(path, b, 0o600))
}

// failSync runs the victim on a disk on which one sync of a file fails, if the node syncs that file at all. The node is started
// again and acknowledges more writes. Then its machine reboots, which empties the kernel's cache.
func (o *operator) failSync(file string) {
	t, n := o.t, o.victim
	disk := newLossyDisk(t, o.random.Uint64())
	copyFiles(t, filepath.Join(n.Data, n.ID), filepath.Join(disk.dir, n.ID))
	disk.writeBack()
	n.Data = disk.dir
	t.Cleanup(n.Kill) // before its disk is unmounted
	nth := 1 + o.random.IntN(3)
	if file == newSegment {
		nth += 4 * o.random.IntN(2) // after the first entries of a term
		if os.Getenv("DAMAGE_RUNS") == "" {
			nth = 7
		}
	}
	disk.failSync(filepath.Join(n.ID, file), nth)
	for _, other := range o.others(n) {
		other.start()
	}
	for i := range 12 {
		title := fmt.Sprint("later ", i)
		waitFor(t, "a write", func() error { o.startVictim(); return addLong(n, title) })
		o.acked[title] = 0
	}
	n.Kill()
	disk.failSync("", 0)
	disk.powerCycle()
}

// startVictim starts the victim if it does not run, and does what it says until it stays up.
func (o *operator) startVictim() {
	n := o.victim
	for range 5 {
		if n.Process() != nil && !n.Running() && n.Process().Code > 0 {
			o.follow(n.LastLines(1))
		}
		if !n.Running() {
			n.start()
		}
		waitFor(o.t, n.ID+" to be ready or to exit", func() error {
			c, err := n.cluster()
			if !n.Running() || err == nil && c.Leader != "" {
				return nil
			}
			return errors.Join(err, errors.New("it knows no leader"))
		})
		if n.Running() {
			return
		}
	}
	o.t.Fatalf("the advice does not help: %s", n.LastLines(1))
}

var (
	startAgain  = regexp.MustCompile(`start (the|this) node again`)
	namedLoss   = regexp.MustCompile(`loses (?:any )?log entr(?:y|ies) (?:from )?(\d+).*--accept-loss`)
	resetAdvice = regexp.MustCompile(`start the node, run 'todod (token[^']*)' on a member, then 'todod join TOKEN' here`)
)

// follow does what the last line of the victim says, except for starting it.
func (o *operator) follow(said string) {
	t, n := o.t, o.victim
	t.Log(said)
	switch {
	case strings.Contains(said, "run the todod that wrote it"), strings.Contains(said, "newer todod"):
		t.Skip("the flipped bit is in a format number, so the files claim to be those of a later release")
	case o.sole() && strings.Contains(said, "join"):
		t.Fatalf("a sole node has nobody to join: %s", said)
	case strings.Contains(said, "run 'todod recover' here"):
		o.repairs++
		o.recover()
	case strings.Contains(said, "'todod reset'") && strings.Contains(said, "join again"):
		o.repairs++
		o.joinAgain(strings.Contains(said, "remove this node"))
	case !startAgain.MatchString(said):
		t.Fatalf("%s exited with %d, and gives no advice: %s", n.ID, n.Process().Code, said)
	}
}

func (o *operator) recover() {
	t, n := o.t, o.victim
	before := filesOf(t, filepath.Join(n.Data, n.ID))
	out, said, code := command(t, "recover", "--yes", "--data", n.Data)
	if loss := namedLoss.FindStringSubmatch(said); code != 0 && loss != nil {
		t.Log(said)
		o.lostFrom, _ = strconv.ParseUint(loss[1], 10, 64)
		out, said, code = command(t, "recover", "--yes", "--accept-loss", "--data", n.Data)
	}
	if code != 0 || strings.Contains(out+said, "join") {
		t.Fatalf("recover exited with %d: %s%s", code, out, said)
	}
	for _, name := range before {
		if _, err := os.Stat(filepath.Join(n.Data, n.ID, "before-recover-1", name)); err != nil && (strings.HasSuffix(name, ".log") || strings.HasSuffix(name, ".db")) {
			t.Errorf("%s is not kept: %v", name, err)
		}
	}
}

func (o *operator) joinAgain(remove bool) {
	t, n := o.t, o.victim
	rest := o.others(n)
	for _, other := range rest {
		if !other.Running() {
			other.start()
		}
	}
	o.waitReady(rest...)
	if remove {
		wantCommand(t, 0, "remove", n.ID, "--server", rest[0].HTTP)
	}
	said := wantCommand(t, 0, "reset", "--yes", "--data", n.Data)
	advice := resetAdvice.FindStringSubmatch(said)
	if advice == nil {
		t.Fatalf("reset says: %s", said)
	}
	n.start()
	waitReady(t, n)
	token := wantCommand(t, 0, append(strings.Fields(advice[1]), "--server", rest[0].HTTP)...)
	wantCommand(t, 0, "join", strings.TrimSpace(token), "--server", n.HTTP)
}
