package server

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/datadir"
	"todod/server/nodeerr"
)

// faultyFSM is a state machine that can be made to apply an entry of the log wrongly, once.
type faultyFSM struct {
	raft.BatchingFSM
	mu           sync.Mutex
	fault        func(*machine.EntryHeader, *machine.Command) bool // reports whether it changed something; nil for no fault
	changedIndex uint64                                            // of the entry that was applied wrongly
}

func (p *faultyFSM) ApplyBatch(logs []*raft.Log) []any {
	logs = slices.Clone(logs)
	for i, log := range logs {
		logs[i] = p.corrupt(log)
	}
	return p.BatchingFSM.ApplyBatch(logs)
}

// corrupt returns the log entry to apply in place of log. A test may have set p.fault, a function that alters a to-do
// command or its entry's header, and reports whether it did. corrupt tries it on each to-do command until it has altered
// one, and then clears it. The original entry stays intact.
func (p *faultyFSM) corrupt(log *raft.Log) *raft.Log {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.fault == nil || log.Type != raft.LogCommand {
		return log
	}
	header, cmds, err := machine.DecodeLogEntry(log.Data)
	if err != nil { // the real state machine deals with it
		return log
	}

	var all []*machine.Command
	for i := range cmds {
		if p.fault != nil && cmds[i].Type == fsm.TypeTodo && p.fault(&header, &cmds[i]) {
			p.fault = nil // the fault strikes only once
			p.changedIndex = log.Index
		}
		all = append(all, &cmds[i])
	}

	corrupted := *log
	corrupted.Data = machine.EncodeLogEntry(header, all)
	return &corrupted
}

func (p *faultyFSM) inject(wrong func(*machine.EntryHeader, *machine.Command) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fault = wrong
}

// faultIndex returns the index of the entry that was applied wrongly, or 0.
func (p *faultyFSM) faultIndex() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.changedIndex
}

// applyFaults are the faults that can be injected into a state machine. Each reports whether it changed something.
var applyFaults = []func(*machine.EntryHeader, *machine.Command) bool{applyOtherTitle, applyOtherTime, applyEmptySweep}

func applyOtherTitle(_ *machine.EntryHeader, c *machine.Command) bool {
	spoiled := bytes.Replace(c.Payload, []byte("t"), []byte("T"), 1)
	changed := !bytes.Equal(spoiled, c.Payload)
	c.Payload = spoiled
	return changed
}

func applyOtherTime(header *machine.EntryHeader, _ *machine.Command) bool {
	header.Time += 1000
	return true
}

// applyEmptySweep leaves the command out, by putting one without effect in its place.
func applyEmptySweep(_ *machine.EntryHeader, c *machine.Command) bool {
	c.Type, c.Version, c.Payload = fsm.TypeSweep, 1, fsm.Sweep{}.Encode()
	return true
}

// faultySim is a cluster whose nodes can be made to apply entries wrongly.
type faultySim struct {
	*sim
	machines map[string]*faultyFSM
}

// newFaultySim starts a cluster whose nodes compare the hashes of their data at the interval markEvery.
func newFaultySim(t *testing.T, size int, markEvery time.Duration) *faultySim {
	s := &faultySim{sim: newSim(t), machines: map[string]*faultyFSM{}}
	s.markEvery = markEvery
	for i := range size {
		s.startNode(fmt.Sprintf("n%d", i+1))
	}
	s.awaitVoters(size)
	return s
}

// startNode starts or restarts a node.
func (s *faultySim) startNode(id string) {
	s.t.Helper()
	p := &faultyFSM{}
	s.machines[id] = p
	if _, err := s.start(id, func(c *Config) {
		c.machine = func(real raft.BatchingFSM) raft.BatchingFSM { p.BatchingFSM = real; return p }
		if id != "n1" {
			c.Join = []string{"n1:80"}
		}
	}); err != nil {
		s.t.Fatal(err)
	}
}

// diverge makes some nodes apply the next write wrongly in the same way, and waits until they have.
func (s *faultySim) diverge(wrong func(*machine.EntryHeader, *machine.Command) bool, ids ...string) {
	s.t.Helper()
	for _, id := range ids {
		s.machines[id].inject(wrong)
	}
	_, _ = s.add(s.resolve("leader"), "bob", WriteOptions{}) // a faulty leader may return an error
	for _, id := range ids {
		s.await(id+" to apply the fault", func() bool { return s.machines[id].faultIndex() > 0 })
	}
}

// The nodes compare the hashes of their data at marks in the log. A node whose data diverged is found within two marks,
// and is fenced: it exits, records the difference in its folder, and does not start again. The other nodes keep
// running.
func TestDivergedNodeIsFenced_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	seed, runs := testseed.Get(t), uint64(15)
	if testing.Short() { // the race detector takes six times as long
		runs = 3
	}
	for run := range runs {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed+run, 2))
			markEvery := time.Duration(1+r.IntN(30)) * time.Second
			s := newFaultySim(t, 3+2*r.IntN(2), markEvery) // three or five nodes
			s.addAtLeader(r.IntN(10))
			s.awaitAgreement("n1", 0)

			// A random node applies one write wrongly.
			wrong := fmt.Sprintf("n%d", 1+r.IntN(len(s.ids)))
			kind := r.IntN(len(applyFaults))
			began := time.Now()
			s.diverge(applyFaults[kind], wrong)
			s.await(wrong+" to exit", func() bool { return s.node(wrong).Err() != nil })
			took := time.Since(began)
			if why := s.node(wrong).Err(); why.Code != nodeerr.ExitFenced {
				t.Fatalf("seed %d: %s exited with %d: %s", seed+run, wrong, why.Code, why)
			}
			if took > 2*markEvery+markTimeout {
				t.Errorf("seed %d: found after %v, with a mark every %v", seed+run, took, markEvery)
			}
			if _, err := s.node(wrong).Read(t.Context(), ReadOptions{Level: Stale}); err == nil {
				t.Errorf("%s still serves", wrong)
			}

			// Its report places the fault after the last agreement, and no later than the mark that differed.
			report := s.report(wrong)
			faultIndex := s.machines[wrong].faultIndex()
			enclosesFault := report.Agreed < faultIndex && faultIndex <= report.Index
			if !enclosesFault || !report.History || report.Node != wrong {
				t.Errorf("seed %d: wrong at %d, kind %d, reported as %+v", seed+run, faultIndex, kind, report)
			}

			s.crash(wrong)
			_, err := s.start(wrong, nil)
			why, isExit := errors.AsType[*nodeerr.Exit](err)
			if !isExit || why.Code != nodeerr.ExitFenced {
				t.Errorf("the next start gave %v, want ExitFenced", err)
			}

			// The others agree at a later mark.
			now := s.appliedIndex(s.resolve("leader"))
			for _, id := range s.running() {
				s.awaitAgreement(id, now)
				if why := s.node(id).Err(); why != nil {
					t.Errorf("%s exited: %s", id, why)
				}
			}
			s.awaitEqualReplicas()
		})
	}
}

// fenceReport is a part of datadir.FenceFile.
type fenceReport struct {
	Node    string `json:"node"`
	History bool   `json:"history_differs"`
	Divergence
}

// report reads the file that a fenced node has left in its folder.
func (s *faultySim) report(id string) (r fenceReport) {
	s.t.Helper()
	b, err := os.ReadFile(filepath.Join(s.dir, id, id, datadir.FenceFile))
	if err == nil {
		err = json.Unmarshal(b, &r)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return r
}

// awaitDivergence waits until a node reports diverged data, and returns the report.
func (s *faultySim) awaitDivergence(id string) *Divergence {
	s.t.Helper()
	s.await(id+" to report the divergence", func() bool { return s.node(id).Cluster().Diverged != nil })
	return s.node(id).Cluster().Diverged
}

// If no majority has the same data, no node is fenced: all report it, and no snapshot is sent. Once there is a majority, it
// decides.
func TestDivergenceWithoutMajority_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Run("two voters", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := newFaultySim(t, 2, 5*time.Second)
			s.awaitAgreement("n1", 0)
			s.diverge(applyOtherTitle, "n2")
			for _, id := range s.ids {
				d := s.awaitDivergence(id)
				if len(d.Hashes) != 2 || d.Hashes["n1"] == d.Hashes["n2"] || d.Agreed == 0 {
					t.Errorf("%s reports %+v, want two different hashes after an agreement", id, d)
				}
				_, _, err := s.node(id).group().replica.Snapshots().Open("replica")
				if err == nil || !strings.Contains(err.Error(), "no majority agrees") {
					t.Errorf("%s opening a snapshot: got %v, want a refusal", id, err)
				}
				_, err = s.node(id).Backup(t.Context(), ReadOptions{Level: Stale})
				if err == nil || nodeerr.As(err).Kind != nodeerr.Conflict {
					t.Errorf("a backup at %s gave %v, want Conflict", id, err)
				}
				if err := s.node(id).Ready(); err != nil {
					t.Errorf("%s is not ready: %v", id, err)
				}
			}

			// Without n2, n1 is a majority by itself.
			if err := s.node("n1").RemoveMember(t.Context(), "n2"); err != nil {
				t.Fatal(err)
			}
			s.await("n1 to clear the divergence", func() bool { return s.node("n1").Cluster().Diverged == nil })
			if _, rc, err := s.node("n1").group().replica.Snapshots().Open("replica"); err != nil {
				t.Error(err)
			} else {
				rc.Close()
			}
		})
	})

	t.Run("2-2-1", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := newFaultySim(t, 5, 5*time.Second)
			s.diverge(applyOtherTitle, "n1", "n2")
			s.diverge(applyOtherTime, "n3")
			now := s.appliedIndex(s.resolve("leader"))
			for _, id := range s.ids {
				s.await(id+" to have all five hashes", func() bool {
					d := s.node(id).Cluster().Diverged
					return d != nil && d.Index > now && len(d.Hashes) == 5
				})
			}
			for _, id := range s.ids {
				if why := s.node(id).Err(); why != nil {
					t.Errorf("%s exited: %s", id, why)
				}
			}
		})
	})

	t.Run("one is away", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := newFaultySim(t, 3, 5*time.Second)
			s.resolve("leader")
			away, wrong := s.followers()[0], s.followers()[1]
			s.crash(away)
			s.diverge(applyEmptySweep, wrong)
			s.awaitDivergence(s.leader().id)
			s.awaitDivergence(wrong)

			// The third node returns, and breaks the tie.
			s.startNode(away)
			s.await(wrong+" to exit", func() bool { return s.node(wrong).Err() != nil })
			if why := s.node(wrong).Err(); why.Code != nodeerr.ExitFenced {
				t.Errorf("the diverged node ended with %v, want ExitFenced", why)
			}
			for _, id := range []string{s.leader().id, away} {
				s.await(id+" to clear the divergence", func() bool {
					return s.node(id).Cluster().Diverged == nil &&
						s.node(id).group().hooks().Agreed() > s.machines[wrong].faultIndex()
				})
			}
		})
	})
}
