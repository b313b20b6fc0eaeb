// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"fmt"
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

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/httpapi/api"
)

const (
	oldSegment = "log/0000000000000001.log"
	newSegment = "log/0000000000000002.log"
)

// fault is what happens to the folders of a cluster.
type fault struct {
	crashed bool // the nodes were killed, and the replica of the first lacks the last writes
	// how is flip, cut, remove, zero (the last block), erase (the last entries, whole), sync (it fails), spoil (a block cannot be read),
	// glitch (at one start only) or forget (entries that were not applied, while the intact node is late).
	how      string
	files    string // one for each damaged node, with spaces between them; "." is the whole folder
	manifest string // the file in deploy whose settings the nodes have, if any
}

// quickFaults are those of 'make check', by the size of the cluster.
var quickFaults = map[int][]fault{
	1: {
		{how: "flip", files: oldSegment},
		{how: "flip", files: oldSegment, crashed: true},
		{how: "cut", files: newSegment, crashed: true},
		{how: "remove", files: newSegment, crashed: true},
		{how: "remove", files: "raft.db", crashed: true},
		{how: "cut", files: "replica.db", crashed: true},
		{how: "cut", files: "node.json", crashed: true},
		{how: "remove", files: "node.key", crashed: true},
		{how: "sync", files: newSegment},
		{how: "sync", files: "log/manifest", crashed: true},
		{how: "zero", files: newSegment, crashed: true},
		{how: "erase", files: newSegment, crashed: true},
		{how: "spoil", files: newSegment, crashed: true},
		{how: "spoil", files: "raft.db", crashed: true},
	},
	3: {
		{how: "cut", files: newSegment, crashed: true},
		{how: "remove", files: newSegment, crashed: true, manifest: "compose.yaml"},
		{how: "sync", files: newSegment, crashed: true},
		{how: "erase", files: newSegment, crashed: true},
		{how: "forget", files: newSegment, crashed: true},
		{how: "spoil", files: "replica.db"},
		{how: "cut", files: oldSegment + " " + oldSegment, crashed: true},
		{how: "remove", files: ".", manifest: "kubernetes.yaml"},
	},
}

// Each file of a sole node, and of one or more nodes of three, gets a fault. The test then does what the messages say, and fails if
// they lead in a circle. In the end the cluster has all acknowledged writes, or a message has named the loss beforehand.
//
// Healthy nodes that lag, are cut off or are asked twice must get no advice that would harm them.
//
// With DAMAGE_RUNS=n, each file gets each fault n times, at seeded places.
// A read that fails with EIO counts as damage. Other errors do not.
func TestE2EFollowTheAdvice_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	random := testseed.Rand(t, 0)
	runs, _ := strconv.Atoi(os.Getenv("DAMAGE_RUNS"))
	t.Run("healthy nodes", adviseHealthyNodes)
	t.Run("the right node", adviseTheRightNode)
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			orderly, crashed := stopCluster(t, size, random)
			faults := quickFaults[size]
			if runs > 0 {
				faults = slices.Repeat(allFaults(t, crashed), runs)
			}
			for _, f := range faults {
				seed := random.Uint64()
				name := fmt.Sprintf("%s %s crashed=%v %s", f.how, strings.ReplaceAll(f.files, "log/", ""), f.crashed, f.manifest)
				t.Run(strings.TrimSpace(name), func(t *testing.T) {
					stopped := orderly
					if f.crashed {
						stopped = crashed
					}
					newOperator(t, stopped, rand.New(rand.NewPCG(seed, 0))).run(f)
				})
			}
		})
	}
}

func allFaults(t *testing.T, c *stoppedCluster) (all []fault) {
	for _, crashed := range []bool{false, true} {
		add := func(manifest, files string, hows ...string) {
			for _, how := range hows {
				all = append(all, fault{crashed, how, files, manifest})
			}
		}
		for _, file := range filesOf(t, filepath.Join(c.dir, c.nodes[0].ID)) {
			add("", file, "flip", "cut", "remove", "sync", "spoil", "glitch")
		}
		add("", "log", "remove", "sync", "spoil")
		add("", ".", "sync")
		add("", newSegment, "zero", "erase")
		if len(c.nodes) == 1 {
			continue
		}
		if crashed {
			add("", newSegment, "forget")
		}
		twoLogs := newSegment + " " + newSegment
		for _, files := range []string{twoLogs, twoLogs + " " + newSegment, "raft.db node.key", oldSegment + " replica.db",
			"replica.db replica.db " + oldSegment, "replica.db replica.db replica.db"} {
			add("", files, "cut", "spoil")
		}
		for _, manifest := range []string{"compose.yaml", "kubernetes.yaml"} {
			add(manifest, ".", "remove")
			for _, files := range []string{newSegment, "node.json", "replica.db", twoLogs} {
				add(manifest, files, "cut")
			}
		}
	}
	return all
}

// operator runs a copy of a stopped cluster, and follows its messages.
type operator struct {
	*group
	was      *stoppedCluster
	random   *rand.Rand
	victim   *node
	acked    map[string]uint64
	lostFrom uint64         // the first log entry that a message has named as lost
	repairs  int            // how often the advice was more than another start
	heard    map[string]int // how often each node has said each message
}

func newOperator(t *testing.T, was *stoppedCluster, random *rand.Rand) *operator {
	o := &operator{group: &group{t: t}, was: was, random: random, acked: maps.Clone(was.acked), lostFrom: math.MaxUint64, heard: map[string]int{}}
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

// useSettings gives the nodes the settings by which those of a manifest find and admit each other, with local addresses.
func (o *operator) useSettings(manifest string) {
	text, err := os.ReadFile(filepath.Join("../../../deploy", manifest))
	must(o.t, err)
	setting := func(name string) string {
		found := regexp.MustCompile(name + `(?:, value)?: "?([^"}\s]+)`).FindSubmatch(text)
		if found == nil {
			o.t.Fatalf("%s does not set %s", manifest, name)
		}
		return string(found[1])
	}
	join := strings.Split(setting("TODOD_JOIN"), ",")
	for i, addr := range join {
		join[i] = o.nodes[i].HTTP
		if strings.HasSuffix(addr, ":7454") {
			join[i] = o.nodes[i].Raft
		}
	}
	secret := filepath.Join(o.t.TempDir(), filepath.Base(setting("TODOD_SECRET_FILE")))
	must(o.t, os.WriteFile(secret, []byte(wantCommand(o.t, 0, "secret")), 0o600))
	for _, n := range o.nodes {
		n.Env = []string{"TODOD_JOIN=" + strings.Join(join, ","), "TODOD_SECRET_FILE=" + secret, "TODOD_BOOTSTRAP_EXPECT=" + setting("TODOD_BOOTSTRAP_EXPECT")}
	}
}

func (o *operator) run(f fault) {
	if f.manifest != "" {
		o.useSettings(f.manifest)
	}
	if f.how == "forget" {
		o.loseHistory()
		return
	}
	files := strings.Fields(f.files)
	for i, file := range files {
		o.inflict(o.nodes[i], f.how, file)
	}
	// The node that lacks the last writes starts first. With the vote of a victim that has forgotten them, it would lead.
	if !o.sole() && len(files) == 1 && f.files != "." {
		o.settle(o.nodes[2], o.victim)
	}
	o.settle(o.nodes...)
	o.waitReady(o.nodes...)
	o.waitVoters(len(o.nodes))
	o.check(f)
}

// mayLoseEntries reports whether some entries are only in the logs, and a fault hits each log that has them. Several nodes have
// such entries even after a clean stop: the leader hands over, and the first entries of its successor are never applied.
func (o *operator) mayLoseEntries(f fault) bool {
	files, holders := strings.Fields(f.files), min(len(o.nodes), 2)
	onlyInLogs := f.crashed || !o.sole()
	if !onlyInLogs || len(files) < holders {
		return false
	}
	return !slices.ContainsFunc(files[:holders], func(file string) bool { return !strings.HasPrefix(file, "log") })
}

// check compares the repaired cluster with what it had acknowledged.
func (o *operator) check(f fault) {
	t := o.t
	if o.lostFrom != math.MaxUint64 && (!o.mayLoseEntries(f) || o.lostFrom <= o.was.flushed) {
		t.Errorf("entries from %d on were given up, although the replica had those up to %d", o.lostFrom, o.was.flushed)
	}
	if (f.how == "sync" || f.how == "glitch") && o.repairs > 0 {
		t.Error("an error that went away has damaged the folder")
	}
	if (f.how == "zero" || f.how == "erase") && o.repairs == 0 {
		t.Error("the zeros have passed as a torn write")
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

// wantHarmlessExit checks a start that a bad block in a file has ended. It gets the checksums of the files before and after.
func (o *operator) wantHarmlessExit(n *node, file string, before, after map[string]uint32) {
	t := o.t
	first, _, _ := strings.Cut(n.LastLines(1), ifItStays)
	if n.Process().Code != 74 || !startAgain.MatchString(first) || strings.Contains(first, "'todod re") {
		t.Errorf("want 74 and another start first, got %d: %s", n.Process().Code, n.LastLines(1))
	}
	if file == "replica.db" && !o.sole() {
		t.Error("a member does not download a replica")
	}
	unchanged := []string{"node.json", "node.key", "replica.db", oldSegment, newSegment}
	if file != "replica.db" { // otherwise the sound log has noted a start and a stop
		unchanged = append(unchanged, "raft.db", "log/manifest")
	}
	for _, file := range unchanged {
		if name := filepath.Join(n.ID, file); before[name] != after[name] {
			t.Errorf("the start has changed %s", name)
		}
	}
}
