package deploy_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"todod/deploy/need"
)

func TestRunTargetsGoesOnAfterAFailure(t *testing.T) {
	need.Programs(t, "bash", "make")
	script, err := filepath.Abs("run-targets")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	const makefile = "bad:\n\t@echo tried; false\ngood:\n\t@echo in $$PLACE\n"
	if err := os.WriteFile(filepath.Join(dir, "Makefile"), []byte(makefile), 0o644); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		targets []string
		code    int
		output  string
	}{
		{[]string{"good PLACE=Oslo"}, 0, `^in Oslo\n== good +passed +\d+ s\n`},
		{[]string{"bad", "good"}, 1, `^tried\n== bad +FAILED +\d+ s\n\nin\n== good +passed.*\n\nbad +FAILED`},
	} {
		cmd := exec.Command(script, c.targets...)
		cmd.Dir = dir
		out, err := cmd.Output()
		if cmd.ProcessState.ExitCode() != c.code || !regexp.MustCompile(c.output).Match(out) {
			t.Errorf("%q: %v, want exit code %d and %s\n%s", c.targets, err, c.code, c.output, out)
		}
	}
}
