package e2e_test

import (
	"fmt"
	"strings"
	"testing"

	"todod/deploy/need"
)

func TestE2EFullNameLeadsToDisplayName(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 1, "10.77.0")[0]
	m.start("n1")
	m.run("todod setup", "")
	cmd := m.command("todod user add")
	cmd.Args = append(cmd.Args, "Tom Berg")
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != 2 || !strings.Contains(string(out), `add --display-name "Tom Berg"`) {
		t.Errorf("want exit code 2 and a hint, got %v: %s", err, out)
	}
}

func TestE2EShrinkingToTwoVotersWarns_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	for line, on := range map[string]int{"todod leave": 2, "todod remove n3": 0} {
		t.Run(strings.Fields(line)[1], func(t *testing.T) {
			m := newMachines(t, 3, "10.77.0")
			for i := range m {
				m[i].start(fmt.Sprint("n", i+1))
			}
			join := lineWithPrefix(t, m[0].run("todod setup", ""), "sudo todod join ")
			m[1].run(join, "joined")
			m[2].run(join, "joined")
			m[on].await("todod status", "3 of 3 nodes, can lose 1")

			if out := m[on].runAtTerminal(line); !strings.Contains(out, "With two voters") {
				t.Errorf("%s does not warn: %s", line, out)
			}
		})
	}
}
