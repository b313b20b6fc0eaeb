package e2e_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var drasticStep = regexp.MustCompile(`'(sudo )?todod (reset|remove|recover|leave|token --replace)|\b(remove|recover|delete) (it|one|the|this)\b`)

// advisedLine returns the arguments of the first quoted line of a message that runs this command of todod.
func advisedLine(t *testing.T, said, name string) []string {
	t.Helper()
	found := regexp.MustCompile(`'todod (` + name + `\b[^']*)'`).FindStringSubmatch(said)
	if found == nil {
		t.Fatalf("the message does not advise 'todod %s': %s", name, said)
	}
	return strings.Fields(found[1])
}

// withToken puts a token into an advised line.
func withToken(line []string, token string) []string {
	line[slices.Index(line, "TOKEN")] = strings.TrimSpace(token)
	return line
}

// wantCheckFirst fails unless a message names this check, and does so before any drastic step.
func wantCheckFirst(t *testing.T, said, check string) {
	t.Helper()
	before, _, found := strings.Cut(said, check)
	if !found || drasticStep.MatchString(before) {
		t.Fatalf("want %q before any drastic step, got: %s", check, said)
	}
}
