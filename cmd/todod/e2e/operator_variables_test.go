package e2e_test

import (
	"os"
	"strings"
	"testing"
)

// A misspelled variable gets a warning without its value. Those of serve and of other commands get none.
func TestE2EUnknownVariableIsLogged(t *testing.T) {
	t.Parallel()
	n := newNode(t, "n1")
	n.Env = []string{"TODOD_HOLD_VERSON=a-secret", "TODOD_HOLD_VERSION=false", "TODOD_SERVER=" + n.HTTP, "TODO_OTHER=1"}
	n.start()
	waitReady(t, n)
	n.terminate()
	b, err := os.ReadFile(n.Log)
	must(t, err)
	log := string(b)
	if strings.Count(log, "unknown variable") != 1 || !strings.Contains(log, "TODOD_HOLD_VERSON") || strings.Contains(log, "a-secret") {
		t.Errorf("the log is:\n%s", log)
	}
}
