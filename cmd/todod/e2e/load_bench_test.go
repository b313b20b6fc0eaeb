package e2e_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"todod/deploy/need"
)

// The leader of three real nodes is killed during a short load. Every acknowledged write is stored, the page shows the fault, and
// bench cleans up.
func TestE2EBench_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	dir := t.TempDir()
	page := filepath.Join(dir, "bench.html")
	data := filepath.Join(dir, "data")
	if err := os.Mkdir(data, 0o700); err != nil {
		t.Fatal(err)
	}
	out := wantCommand(t, 0, "bench", "--faults", "kill", "--mix", "70", "--rate", "300", "--conns", "16", "--lists", "20", "--duration", "2500ms",
		"--data", data, "--html", page, "--output", "json")
	var report struct {
		All    struct{ Ops int }
		Faults []struct {
			Kind, Node string
			Back       float64 `json:"back_s"`
			Pause      float64 `json:"pause_ms"`
		}
		Audit   struct{ Acknowledged, Stored, Lost, Doubled int }
		Per1000 float64 `json:"nodes_cpu_s_per_1000"`
	}
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		t.Fatalf("the report is no JSON: %v: %s", err, out)
	}
	a := report.Audit
	if report.All.Ops < 100 || a.Acknowledged < 100 || a.Stored < a.Acknowledged || a.Lost+a.Doubled != 0 {
		t.Errorf("the report is %+v, want at least 100 acknowledged writes, none lost or doubled", report)
	}
	if len(report.Faults) != 1 || report.Faults[0].Kind != "kill" || report.Faults[0].Back == 0 || report.Faults[0].Pause == 0 {
		t.Errorf("faults %+v", report.Faults)
	}
	html, err := os.ReadFile(page)
	if err != nil || strings.Count(string(html), "<title>kill "+report.Faults[0].Node+"<") != 2 {
		t.Errorf("the page does not mark the fault: %v", err)
	}
	if left, err := os.ReadDir(data); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	out = wantCommand(t, 0, "bench", "--nodes", "1", "--lists", "10", "--duration", "1s", "--output", "json")
	if err := json.Unmarshal([]byte(out), &report); err != nil || report.Per1000 <= 0 {
		t.Errorf("the CPU of the nodes is %v, %v", report.Per1000, err)
	}
}

func TestE2EBenchBookKeepsItsLists(t *testing.T) {
	skipInShortRace(t)
	n := newNode(t, "n1")
	n.start()
	waitReady(t, n)
	wantCommand(t, 2, "bench", "--reads", "--writes")
	wantCommand(t, 2, "bench", "--keep")
	out := wantCommand(t, 0, "bench", "--server", n.HTTP, "--book", "--keep", "--warmup", "0s", "--lists", "1", "--rate", "200", "--duration", "1s")
	lists, _ := n.get("/v1/lists")
	metrics, _ := n.get("/metrics")
	if !strings.Contains(out, "70 % writes") || !strings.Contains(lists.body, `"bench-`) || !strings.Contains(metrics.body, "/add_entry") {
		t.Errorf("%s\nlists: %s", out, lists.body)
	}
}
