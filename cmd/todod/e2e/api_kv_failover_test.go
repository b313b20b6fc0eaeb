package e2e_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/httpapi/api/kv"
)

// kvCall is a get, or a write of a value. The value "" stands for a missing key.
type kvCall struct {
	key, value string
	writes     bool
}

var kvModel = porcupine.Model{
	Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
		byKey := map[string][]porcupine.Operation{}
		for _, op := range all {
			key := op.Input.(kvCall).key
			byKey[key] = append(byKey[key], op)
		}
		return slices.Collect(maps.Values(byKey))
	},
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		call := input.(kvCall)
		return call.writes || call.value == state, call.value
	},
}

// Two stores stay linearizable while answers are lost and the leader is killed.
func TestE2ECombinedCallsAreLinearizable_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	g := newKVCluster(t, 3)
	var batches, lost, done atomic.Int64
	send := func(r *http.Request) (*http.Response, error) {
		if isBatch(r) && batches.Add(1)%10 == 0 {
			lost.Add(1)
			return g.loseAnswer(r)
		}
		return g.send(r)
	}
	stores := []*kv.Store{g.store(t, send)}
	slices.Reverse(g.urls)
	stores = append(stores, g.store(t, send))

	const callers, calls, keys = 48, 100, 24
	seed := testseed.Get(t)
	began := time.Now()
	histories := make([][]porcupine.Operation, callers)
	var wg sync.WaitGroup
	for caller := range callers {
		random := rand.New(rand.NewPCG(seed, uint64(caller)))
		wg.Go(func() {
			for n := range calls {
				op := porcupine.Operation{ClientId: caller, Call: int64(time.Since(began))}
				call, err := randomKVCall(t.Context(), random, stores[caller%2], fmt.Sprint(random.IntN(keys)), fmt.Sprint(caller, ".", n))
				if err != nil {
					t.Errorf("%+v: %v", call, err)
					return
				}
				op.Input, op.Return = call, int64(time.Since(began))
				histories[caller] = append(histories[caller], op)
				done.Add(1)
			}
		})
	}
	waitIncrease(t, "calls", &done, callers*calls/3)
	victim := g.killLeader()
	atKill := done.Load()
	wg.Wait()

	if verdict := porcupine.CheckOperationsTimeout(kvModel, slices.Concat(histories...), time.Minute); verdict != porcupine.Ok {
		t.Errorf("the history is %s", verdict)
	}
	survivors := g.others(victim)
	one, other := adminOf(survivors[0]), adminOf(survivors[1])
	waitFor(t, "equal hashes", func() error {
		a, errA := one.Hash(t.Context())
		b, errB := other.Hash(t.Context())
		if a != b {
			return fmt.Errorf("the survivors have %+v and %+v", a, b)
		}
		return errors.Join(errA, errB)
	})
	t.Logf("%d calls, %d before the kill; %d batches, %d lost answers", done.Load(), atKill, batches.Load(), lost.Load())
}

// killLeader kills the node that says it leads, and returns it.
func (c *kvCluster) killLeader() (leader *node) {
	waitFor(c.t, "a leader", func() error {
		for _, n := range c.nodes {
			if view, err := adminOf(n).Cluster(c.t.Context()); err == nil && view.Leader == n.ID {
				leader = n
				return nil
			}
		}
		return errors.New("no node leads")
	})
	leader.Kill()
	return leader
}

func randomKVCall(ctx context.Context, random *rand.Rand, s *kv.Store, key, value string) (kvCall, error) {
	switch random.IntN(10) {
	case 0:
		return kvCall{key, "", true}, s.Delete(ctx, key)
	case 1, 2, 3, 4:
		return kvCall{key, value, true}, s.Put(ctx, key, value)
	}
	value, _, err := s.Get(ctx, key)
	if errors.Is(err, kv.ErrNotFound) {
		err = nil
	}
	return kvCall{key, value, false}, err
}

// A module outside the checkout counts, follows and leads while the leader is killed twice. It checks its own results.
func TestE2EKVFromAnotherModule_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	program := buildKVUser(t)
	c := newKVCluster(t, 3)

	user := exec.CommandContext(t.Context(), program, c.urls...)
	user.Env = append(os.Environ(), "TOKEN="+c.token, "AUTHORITY="+c.authority)
	var complaints strings.Builder
	user.Stderr = &complaints
	input, err := user.StdinPipe()
	must(t, err)
	output, err := user.StdoutPipe()
	must(t, err)
	must(t, user.Start())

	// The program prints a line for each state that it has followed, and stops when its input ends.
	states := bufio.NewScanner(output)
	skipStates := func(count int) {
		for i := 0; i < count && states.Scan(); i++ {
		}
	}
	for range 2 {
		skipStates(30)
		leader := c.killLeader()
		skipStates(30)
		leader.start()
		c.waitReady(leader)
	}
	input.Close()

	lastLine := ""
	for states.Scan() {
		lastLine = states.Text()
	}
	if err := user.Wait(); err != nil || lastLine != "ok" {
		t.Errorf("the program ended with %v after %q:\n%s", err, lastLine, &complaints)
	}
}

// buildKVUser builds testdata/kvuser as a module of its own, and returns the program's path.
func buildKVUser(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	checkout, err := filepath.Abs("../../..")
	must(t, err)
	must(t, os.CopyFS(dir, os.DirFS("testdata/kvuser")))
	goMod := fmt.Sprintf("module example.com/kvuser\n\ngo 1.27\n\nrequire todod v0.0.0\n\nreplace todod => %q\n", checkout)
	must(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte(goMod), 0o600))

	build := exec.Command("go", "build", "-mod=mod", "-o", "kvuser", ".")
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return filepath.Join(dir, "kvuser")
}
