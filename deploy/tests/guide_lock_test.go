package deploy_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
)

// The lock in JavaScript excludes a second copy through a kill of the leader, releases its key, and fences a former holder.
func TestGuideLockInJavaScript_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "bash", "node")
	t.Parallel()
	c := newGuideCluster(t)
	saveText(t, filepath.Join(c.dir, "lock.mjs"), partOf(t, recipesGuide, "(?s)`lock.mjs`.*?```js\n(.*?)```"))
	startCopy := func() *process { return start(t, c.programEnv, c.dir, "node", "lock.mjs") }

	first := startCopy()
	waitForLine(t, "step 1", first)
	second := startCopy()
	c.leader.Kill()
	waitForLine(t, "step 1", second)
	if !strings.Contains(first.output(), "step 3\n") {
		t.Errorf("the second copy has begun when the first had printed only %q", first.output())
	}
	for _, p := range []*process{first, second} {
		if code := p.wait(time.Minute); code != 0 {
			t.Errorf("a copy has exited with %d: %s", code, p.output())
		}
	}
	c.asAnn("todo lock app job.lock --wait 0 -- true") // the key is gone long before it would expire

	former := startCopy()
	waitForLine(t, "step 1", former)
	c.asAnn("todo rm app key:job.lock; todo put app job.step taken")
	if code := former.wait(time.Minute); code == 0 {
		t.Errorf("a holder without its key has succeeded: %s", former.output())
	}
	if got := c.asAnn("todo get app job.step"); got != "taken" {
		t.Errorf("a former holder has stored %q, want its write refused", got)
	}
}

// The guide's function gives a test in another module a node of its own.
func TestGuideNodeInAGoTest_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	const rest = `package main

import (
	"os/exec"
	"path/filepath"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/api/kv"
)

func TestEachStoreIsEmpty(t *testing.T) {
	for range 2 {
		if err := newStore(t).Commit(t.Context(), kv.If("key", ""), kv.Put("key", "1")); err != nil {
			t.Error(err)
		}
	}
}
`
	dir := vendoredProgram(t, keyValueGuide, func(text string) string { return text })
	saveText(t, filepath.Join(dir, "main_test.go"), rest+partOf(t, recipesGuide, "(?s)```go\n(func newStore.*?)```"))
	path := "PATH=" + filepath.Dir(program(t, "todod")) + ":" + os.Getenv("PATH")
	mustRun(t, dir, "env", "GOPROXY=off", path, "go", "test", "-count=1")
}
