package deploy_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// followingService drives the loop of key-value.md. Each reload reports its value through the pipe loaded, and then waits
// until the test writes to the pipe resume. The test so knows when the loop is between its read and its watch.
const followingService = `
set -e
todo login "$(todod user add ann)" <<<'plums in the icebox'
todo put app db/host first
{
%s
} >recipe
mkfifo loaded resume
printf '#!/bin/sh\njq -r ".values[0].value" "$1" >loaded\ncat resume\n' >reload
chmod +x reload
HOME=$PWD/service TODO_TOKEN=$(tail -n 1 recipe) bash loop >watched &
expect() { test "$(cat loaded)" = "$1"; }

expect first
todo put app db/host before-the-watch
: >resume
expect before-the-watch
: >resume

kill -9 %d
todo put app db/host after-the-failover
expect after-the-failover
test "$(grep -c changed watched)" = 2 # the watch saw both, so the loop did not merely poll
echo followed
`

// TestGuideLoopOutlastsAFailover runs the recipe for a program's account and the loop of key-value.md against three nodes.
func TestGuideLoopOutlastsAFailover(t *testing.T) {
	need.Programs(t, "bash", "jq")
	t.Parallel()
	guide, err := os.ReadFile("../docs/key-value.md")
	if err != nil {
		t.Fatal(err)
	}
	recipe := regexp.MustCompile(`(?m)^    sudo todod user add billing .*\n(    .*\n)+`).FindString(string(guide))
	loop := regexp.MustCompile("(?s)```bash\n(.*?)```").FindSubmatch(guide)
	if recipe == "" || loop == nil {
		t.Fatal("the guide lacks the recipe or the loop")
	}
	env, dir, _ := newReader(t)
	if err := os.WriteFile(filepath.Join(dir, "loop"), loop[1], 0o600); err != nil {
		t.Fatal(err)
	}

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

	servers := []string{leader.HTTP} // first, so that the loop loses its own node
	for _, n := range nodes {
		if n != leader {
			servers = append(servers, n.HTTP)
		}
	}
	env = append(env,
		"PATH="+filepath.Join(dir, "bin")+":"+os.Getenv("PATH"),
		"TODO_SERVER="+strings.Join(servers, ","),
		"TODOD_SOCKET="+socketOf(leader),
	)
	script := fmt.Sprintf(followingService, strings.ReplaceAll(recipe, "sudo ", ""), leader.PID())
	service := start(t, env, dir, "bash", "-c", script)
	if code := service.wait(time.Minute); code != 0 || !strings.Contains(service.output(), "followed") {
		t.Errorf("the service did not follow its configuration, and exited with %d:\n%s", code, service.output())
	}
}
