package e2e_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"todod/deploy/need"
)

// The notice must come before the timeout of three seconds, whose error follows it.
func TestRefusingAddressIsNamedWhileTheCommandWaits(t *testing.T) {
	t.Parallel()
	running := startSole(t, "n1")
	stopped := newNode(t, "n2")
	for name, args := range map[string][]string{
		"status":      {"status", "--server", stopped.HTTP},
		"socket":      {"status", "--socket", stopped.socket()},
		"joining":     {"join", running.HTTP, "--server", stopped.HTTP},
		"join target": {"join", stopped.HTTP, "--server", running.HTTP},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out, said, code := command(t, append(args, "--timeout", "3s")...)
			notice, final, _ := strings.Cut(said, "; still trying, for 3s at most\n")
			namesRefusal := strings.Contains(notice, stopped.HTTP) && strings.Contains(notice, "refuse")
			if name == "socket" {
				namesRefusal = strings.Contains(notice, "admin socket")
			}
			if code != 5 || out != "" || !namesRefusal || final == "" || strings.Contains(final, "still trying") {
				t.Errorf("exit code %d, want 5, one notice and then the error:\n%s%s", code, out, said)
			}
		})
	}

	if _, said, code := command(t, "status", "--server", stopped.HTTP+","+running.HTTP); code != 0 || said != "" {
		t.Errorf("with a second address that answers, status exits with %d and says %q", code, said)
	}
}

// Swapping the addresses helps only if the other node is new. Otherwise the advice takes the to-dos along.
func TestJoinOfANodeWithToDosGetsAdviceThatWorks_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	pair := newGroup(t, 2).nodes[0]
	used, other := startSole(t, "n3"), startSole(t, "n4")
	used.add("home", "Milk")
	other.add("work", "Report")

	refusal := func(target, joining *node) string {
		t.Helper()
		_, said, code := command(t, "join", target.HTTP, "--server", joining.HTTP)
		if code != 4 || strings.Contains(said, "'todod join "+joining.HTTP) {
			t.Fatalf("join exits with %d, want 4 and no advice to swap the addresses: %s", code, said)
		}
		return said
	}
	refusal(used, pair)
	refusal(other, used)
	said := refusal(pair, used)

	dir := t.TempDir()
	follow := func(name string) {
		t.Helper()
		line := regexp.MustCompile(`'todo (` + name + `[^']*)'`).FindStringSubmatch(said)
		if line == nil {
			t.Fatalf("the message does not advise 'todo %s': %s", name, said)
		}
		cmd := exec.Command(program(t, "todo"), append(strings.Fields(line[1]), "--server", used.HTTP)...)
		cmd.Dir = dir
		cmd.Env = []string{"HOME=" + dir}
		if out, errs, code := runCommand(t, cmd); code != 0 {
			t.Fatalf("todo %s exits with %d: %s%s", line[1], code, out, errs)
		}
	}
	follow("export")
	used.terminate()
	wantCommand(t, 0, append(advisedLine(t, said, "reset"), "--yes", "--data", used.Data)...)
	used.start()
	waitReady(t, used)
	wantCommand(t, 0, "join", pair.HTTP, "--server", used.HTTP)
	follow("import")
	pair.wantTitles("home", []string{"Milk"})
}
