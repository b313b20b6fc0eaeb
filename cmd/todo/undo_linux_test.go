package main

import "testing"

// A put whose output is redirected counts as a heartbeat. An undo of the same script or shell must not skip that put,
// because it would take back an unrelated change.
func TestUndoOfRedirectedPutAtTerminal(t *testing.T) {
	lab := newLockLab(t, 1)
	const put = "todo put app $KEY up --ttl 1h"

	// With set -m, each command has its own process group, as at a prompt.
	for name, test := range map[string]struct{ line, want string }{
		"script":         {put + " >/dev/null", "undid: put"},
		"subshell":       {"output=$(" + put + " 2>&1; true)", "undid: put"},
		"prompt":         {"set -m; " + put + " -o json | cat", "undid: put"},
		"another_script": {"set -m; sh -c '" + put + "; true' >/dev/null", "undid: add Milk"},
	} {
		lab.run(name, func(l lockLab) {
			shell := l.atTerminal("todo add -l home Milk -y; " + test.line + "; todo undo; echo ended")
			shell.waitFor("ended")
			shell.wantExit(0, test.want)
		})
	}
}
