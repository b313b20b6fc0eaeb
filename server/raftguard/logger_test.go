package raftguard

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
)

// Raft's repeated messages during the loss of a majority are suppressed. One-time messages are logged.
func TestRepeatedRaftMessagesAreSuppressed(t *testing.T) {
	var out bytes.Buffer
	log := NewLogger(slog.New(slog.NewTextHandler(&out, nil)))
	log.Warn("heartbeat timeout reached, starting election")
	for range 3 {
		log.Warn("Election timeout reached, restarting election")
		log.Error("failed to make requestVote RPC", "target", "n2")
		log.Warn("failed to contact", "server-id", "n2")
	}
	log.Warn("failed to contact quorum of nodes, stepping down")
	log.Error("failed to take snapshot")
	if got := out.String(); strings.Count(got, "\n") != 3 || !strings.Contains(got, "starting election") || !strings.Contains(got, "quorum") || !strings.Contains(got, "level=ERROR msg=\"failed to take snapshot\"") {
		t.Error(got)
	}
}
