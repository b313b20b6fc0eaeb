package deploy_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

const (
	keyValueGuide = "../docs/key-value.md"
	recipesGuide  = "../docs/recipes.md"
)

// partOf returns the first group of a pattern in a page.
func partOf(t *testing.T, page, pattern string) string {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	match := regexp.MustCompile(pattern).FindSubmatch(text)
	if match == nil {
		t.Fatalf("%s has nothing that matches %s", page, pattern)
	}
	return string(match[1])
}

// codeBlock returns the first block of a page in a language.
func codeBlock(t *testing.T, page, language string) string {
	t.Helper()
	return partOf(t, page, "(?s)```"+regexp.QuoteMeta(language)+"\n(.*?)```")
}

func saveText(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// guideCluster is three nodes, on which Ann has followed the guide's recipe for a program's account.
type guideCluster struct {
	t          *testing.T
	dir        string
	leader     *localnode.Node // the first address of the programs, so that they lose their own node with it
	annEnv     []string
	programEnv []string
}

func newGuideCluster(t *testing.T) *guideCluster {
	env, dir, _ := newReader(t)
	socketOf := func(n *localnode.Node) string { return filepath.Join(dir, n.ID+".sock") }
	nodes, err := localnode.StartCluster(t.Context(), program(t, "todod"), dir, 3, func(n *localnode.Node) {
		n.Args = append(n.Args, "--socket", socketOf(n))
	})
	for _, n := range nodes {
		t.Cleanup(n.Kill)
	}
	if err != nil {
		t.Fatal(err)
	}
	leader, err := localnode.Leader(t.Context(), nodes...)
	if err != nil {
		t.Fatal(err)
	}

	servers := []string{"http://" + leader.HTTP}
	for _, n := range nodes {
		if n != leader {
			servers = append(servers, "http://"+n.HTTP)
		}
	}
	env = append(env, "PATH="+filepath.Join(dir, "bin")+":"+os.Getenv("PATH"), "TODO_SERVER="+strings.Join(servers, ","))
	c := &guideCluster{t: t, dir: dir, leader: leader, annEnv: slices.Concat(env, []string{"TODOD_SOCKET=" + socketOf(leader)})}

	c.asAnn(`todo login "$(todod user add ann)" <<<'plums in the icebox'; todo put app db/host first`)
	recipe := partOf(t, keyValueGuide, `(?m)^(    sudo todod user add billing .*\n(    .*\n)+)`)
	token := regexp.MustCompile(`tdd_\S+`).FindString(c.asAnn(strings.ReplaceAll(recipe, "sudo ", "")))
	c.programEnv = slices.Concat(env, []string{"HOME=" + t.TempDir(), "TODO_TOKEN=" + token, "TODO_LIST=ann/app"})
	return c
}

// asAnn runs a script that must succeed, and returns its output.
func (c *guideCluster) asAnn(script string) string {
	c.t.Helper()
	shell := start(c.t, c.annEnv, c.dir, "bash", "-ec", script)
	if code := shell.wait(time.Minute); code != 0 {
		c.t.Fatalf("%s\nexited with %d", script, code)
	}
	return shell.output()
}

// waitForLine waits until each of the processes has printed a line.
func waitForLine(t *testing.T, line string, processes ...*process) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	err := localnode.Until(ctx, func() error {
		for i, p := range processes {
			if !strings.Contains(p.output(), line+"\n") {
				return fmt.Errorf("program %d has not printed %.100q", i+1, line)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// The watchers in the shell and in JavaScript follow a configuration through a kill of the leader.
func TestGuideWatchersOutlastAFailover(t *testing.T) {
	need.Programs(t, "bash", "jq")
	t.Parallel()
	c := newGuideCluster(t)
	watchers := []*process{start(t, c.programEnv, c.dir, "bash", "-c", codeBlock(t, recipesGuide, "bash"))}
	if need.HasPrograms(t, "node") {
		saveText(t, filepath.Join(c.dir, "watch.mjs"), codeBlock(t, recipesGuide, "js"))
		watchers = append(watchers, start(t, c.programEnv, c.dir, "node", "watch.mjs"))
	}
	waitForLine(t, `config: {"db/host":"first"}`, watchers...)

	large := strings.Repeat("ü", 40<<10) // longer than one part of a load
	saveText(t, filepath.Join(c.dir, "large"), large)
	c.asAnn("todo put app db/large - <large; todo put app db/user ''; todo put app other 1")
	waitForLine(t, `config: {"db/host":"first","db/large":"`+large+`","db/user":""}`, watchers...)

	c.leader.Kill()
	c.asAnn("todo put app db/host second; todo rm app key:db/large")
	waitForLine(t, `config: {"db/host":"second","db/user":""}`, watchers...)
}

// Two copies of the service in Go follow, register and elect through a kill of the leader.
func TestGuideServiceInGo_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "bash")
	t.Parallel()
	dir := vendoredProgram(t, keyValueGuide, func(text string) string { return text })
	mustRun(t, dir, "env", "GOPROXY=off", "go", "build")
	c := newGuideCluster(t)
	wantKeys := func(want string) {
		t.Helper()
		if got := c.asAnn("todo get app leader; echo; todo get app --prefix web/"); got != want {
			t.Fatalf("the leader and the services are %q, want %q", got, want)
		}
	}

	first := start(t, c.programEnv, dir, filepath.Join(dir, "service"), "a:80")
	waitForLine(t, "leading as a:80", first)
	waitForLine(t, "registered as a:80", first)
	second := start(t, c.programEnv, dir, filepath.Join(dir, "service"), "b:80")
	waitForLine(t, "registered as b:80", second)
	waitForLine(t, "config: map[db/host:first]", first, second)

	c.leader.Kill()
	c.asAnn("todo put app db/host second")
	waitForLine(t, "config: map[db/host:second]", first, second)
	wantKeys("a:80\nweb/a:80\ta:80\nweb/b:80\tb:80\n")

	first.terminate()
	waitForLine(t, "leading as b:80", second)
	wantKeys("b:80\nweb/b:80\tb:80\n")
}
