package fsm

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strconv"
	"testing"

	"todod/deploy/testseed"
)

const (
	comparedCommit  = "99db9ad6" // release 0.14.0
	comparedVersion = 10         // its highest cluster version
)

// TestSameResultsAsRelease applies random logs with a release and with this code. It compares the results and hashes
// after each entry, and a backup at the end. TESTSEED is the first seed. COMPARE_LOGS is the number of logs.
func TestSameResultsAsRelease(t *testing.T) {
	count := os.Getenv("COMPARE_LOGS")
	if count == "" {
		t.Skip("run 'make same-results'")
	}
	logs, err := strconv.ParseUint(count, 10, 32)
	if err != nil || logs == 0 {
		t.Fatalf("the number of logs is %q: set it to 1 or more", count)
	}

	program := buildReleasedReplay(t)
	firstSeed := testseed.Get(t)
	for seed := firstSeed; seed < firstSeed+logs && !t.Failed(); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Logf("print this log with: make same-results TESTSEED=%d LOGS=1 SIM_RUNS=1", seed)
			g := newRandomLog(t, seed, map[any]int{})
			defer g.printHistory()
			plan := logPlans[seed%uint64(len(logPlans))]
			g.run(plan.upTo(comparedVersion))

			input := g.replayInput()
			wantSameReplay(t, replayHere(t, input, *g.limit), replayInRelease(t, input, program))
		})
	}
}

// upTo returns a plan whose cluster never rises above a version.
func (p logPlan) upTo(highest uint64) logPlan {
	versions := map[int]uint64{}
	for step, version := range p.versions {
		versions[step] = min(version, highest)
	}
	return logPlan{p.accounts, versions}
}

func (g *randomLog) replayInput() replayInput {
	input := replayInput{Log: g.log, Backups: map[string][]byte{}}
	for _, backup := range g.backups {
		info, err := CheckBackup(bytes.NewReader(backup))
		if err != nil {
			g.t.Fatal(err)
		}
		input.Backups[info.Hash] = backup
	}
	return input
}

// replayBuildScript takes a commit and an empty folder. With -trimpath, Go's build cache serves every such folder.
const replayBuildScript = `
	git -C .. archive "$0" go.mod go.sum fsm | tar -x -C "$1"
	rm "$1"/fsm/*_test.go
	cp replay_test.go testdata/replay/main_test.go "$1/fsm"
	go -C "$1" test -c -trimpath -vet=off -o replay ./fsm`

// buildReleasedReplay compiles replayLog with the release from the git history, and returns the program's path.
func buildReleasedReplay(t *testing.T) string {
	if exec.Command("git", "cat-file", "-e", comparedCommit).Run() != nil {
		t.Fatalf("commit %s is not in this clone: run 'git fetch --unshallow'", comparedCommit)
	}
	dir := t.TempDir()
	if out, err := exec.Command("sh", "-ec", replayBuildScript, comparedCommit, dir).CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", comparedCommit, err, out)
	}
	return filepath.Join(dir, "replay")
}

func replayHere(t *testing.T, input replayInput, small limits) replayOutput {
	var output bytes.Buffer
	if err := replayLog(t.TempDir(), input, func(r *Replica) { r.limits = small }, &output); err != nil {
		t.Fatal(err)
	}
	return decodeReplay(t, output.Bytes())
}

// replayInRelease lets an earlier release apply a log, and returns its results and hashes. program is that release's
// build of replayLog, which reads and writes gob on its standard streams.
func replayInRelease(t *testing.T, input replayInput, program string) replayOutput {
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(input); err != nil {
		t.Fatal(err)
	}

	cmd := exec.Command(program)
	cmd.Dir = t.TempDir()
	cmd.Stdin = &encoded
	cmd.Stderr = t.Output()
	output, err := cmd.Output()
	if err != nil {
		t.Fatalf("the release cannot apply the log: %v", err)
	}
	return decodeReplay(t, output)
}

func decodeReplay(t *testing.T, encoded []byte) (output replayOutput) {
	if err := gob.NewDecoder(bytes.NewReader(encoded)).Decode(&output); err != nil {
		t.Fatal(err)
	}
	return output
}

func wantSameReplay(t *testing.T, current, released replayOutput) {
	for i, entry := range current.Entries {
		if !reflect.DeepEqual(entry, released.Entries[i]) {
			got, _ := json.Marshal(entry)
			want, _ := json.Marshal(released.Entries[i])
			t.Fatalf("entry %d differs:\n  this code: %s\nthe release: %s", i+1, got, want)
		}
	}
	if current.BackupHash != released.BackupHash {
		t.Fatalf("the last backup has the hash %s, and the release's has %s", current.BackupHash, released.BackupHash)
	}
	t.Logf("%d entries agree", len(current.Entries))
}
