package server

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"runtime/pprof"
	"testing"
)

// nameInPanics makes a panic name the story, although it ends the process without any cleanup. The story is in a file
// while it runs, and each of its goroutines has that path as the label SIM_STORY. A panic prints all goroutines with
// their labels, its own first. It returns a function that ends this.
func (s *scenario) nameInPanics(t *testing.T) (end func()) {
	file, err := os.CreateTemp("", fmt.Sprintf("seed_%d_*.txt", s.seed))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.WriteString(s.String()); err != nil {
		t.Fatal(err)
	}

	debug.SetTraceback("all")
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("SIM_STORY", file.Name())))
	return func() {
		pprof.SetGoroutineLabels(context.Background())
		if err := os.Remove(file.Name()); err != nil {
			t.Error(err)
		}
	}
}

// A goroutine of a story panics. The output names a file, and that file repeats the panic.
func TestPanicNamesItsStory(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "seed_7.txt")
	story := (&scenario{seed: 7, size: 1, lines: []string{"pass 1ms", "panic", "pass 1ms"}}).String()
	if err := os.WriteFile(path, []byte(story), 0o600); err != nil {
		t.Fatal(err)
	}

	firstGoroutine := regexp.MustCompile(`panic: forced by the story\s+goroutine .*\{SIM_STORY: "?([^"}]+)`)
	for _, run := range []string{"the story", "its replay"} {
		cmd := exec.Command(os.Args[0], "-test.run", "^TestSimulator$")
		cmd.Env = append(os.Environ(), "SIM_STORY="+path, "TMPDIR="+dir)
		output, _ := cmd.CombinedOutput() // the panic makes it fail
		match := firstGoroutine.FindSubmatch(output)
		if match == nil {
			t.Fatalf("%s gave no panic that names a file:\n%.2000s", run, output)
		}

		path = string(match[1])
		if saved, err := os.ReadFile(path); err != nil || string(saved) != story {
			t.Fatalf("after %s, %s holds %q, want %q: %v", run, path, saved, story, err)
		}
	}
}
