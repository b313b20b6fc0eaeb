package raftguard

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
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
	log.Error("failed to take snapshot", "error", raft.ErrNothingNewToSnapshot)

	got := out.String()
	if strings.Count(got, "\n") != 3 || !strings.Contains(got, "starting election") || !strings.Contains(got, "quorum") ||
		!strings.Contains(got, `level=ERROR msg="failed to take snapshot"`) {
		t.Errorf("the log is %q, want one line each for the election, the quorum and the failed snapshot", got)
	}
}

func TestHandoverAndRestartLogNoWarning(t *testing.T) {
	var out bytes.Buffer
	log := NewLogger(slog.New(slog.NewTextHandler(&out, nil)))
	log.Error("peer has newer term, stopping replication", "peer", "n2")
	log.Warn("skipping application of old log", "index", 7)
	if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, `level=INFO msg="peer has newer term`) {
		t.Errorf("the log is %q, want only the newer term, at the level INFO", got)
	}
}

// The logger renames Raft's attributes to the keys of todod's own log, whether they come with the message or through
// With.
func TestLoggerUsesStandardKeys(t *testing.T) {
	for want, args := range map[string][]any{
		"peer=n2 err=EOF": {"peer", raft.Server{ID: "n2", Address: "b:1"}, "error", "EOF"},
		"peer=n3":         {"target", raft.Server{ID: "n3"}},
		"peer=n4":         {"server-id", raft.ServerID("n4")},
		"addr=b:1":        {"peer", raft.ServerAddress("b:1")},
		"addr=c:1":        {"from", raft.ServerAddress("c:1")},
		"state=candidate": {"node", "candidate"},
		"from=7 id=error": {"from", 7, "id", "error"},
		"received=3/8":    {"received", hclog.Fmt("%d/%d", 3, 8)},
	} {
		var out bytes.Buffer
		log := NewLogger(slog.New(slog.NewTextHandler(&out, nil)))
		log.Error("failed", args...)
		log.With(args...).Error("failed")
		if got := out.String(); strings.Count(got, "msg=failed "+want+"\n") != 2 {
			t.Errorf("got %q, want two lines that end with %q", got, want)
		}
	}
}
