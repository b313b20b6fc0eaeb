package main

import (
	"testing"

	"todod/cmd/internal/clitest"
	"todod/deploy/need"
)

func TestSessions_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	clitest.Run(t, "testdata")
}
