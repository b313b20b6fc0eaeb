package e2e_test

import "testing"

// slow marks a test for `make slow-test` in place of `make test`. The Makefile finds the tests that call it.
func slow(*testing.T) {}

// timed marks a test that has a limit in seconds. It belongs to `make slow-test`, and must not call t.Parallel, so that it has
// the cores to itself. `make race` runs it after all others.
func timed(*testing.T) {}
