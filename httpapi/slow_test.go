package httpapi

import "testing"

// slow marks a test for `make slow-test` in place of `make test`. The Makefile finds the tests that call it.
func slow(*testing.T) {}
