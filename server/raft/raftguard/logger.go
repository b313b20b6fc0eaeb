package raftguard

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Raft logs repeated warnings about peers that are down or lagging, once a second per peer if there is no majority. It also logs
// every closed connection as an error. logger demotes these and Raft's info lines to debug level. The server logs the important
// events itself, once.
//
// Tests: TestRepeatedRaftMessagesAreSuppressed, TestHealthyNodesLogNoWarnings.

type logger struct {
	hclog.Logger // a null logger for methods that Raft does not use
	to           *slog.Logger
}

// NewLogger returns a logger for Raft that writes to another one.
func NewLogger(to *slog.Logger) hclog.Logger {
	return &logger{Logger: hclog.NewNullLogger(), to: to}
}

// Log passes a line of Raft to slog. Info lines and noisy warnings are demoted to debug level, and a leader's routine
// stepping down to info level.
func (l *logger) Log(level hclog.Level, msg string, args ...any) {
	ourLevel := slog.LevelDebug
	switch {
	case msg == lostMajority: // also when the whole cluster is stopped
		ourLevel = slog.LevelInfo
	case msg == newerTerm: // also after a clean handover
		ourLevel = slog.LevelInfo
	case isNoisy(msg), slices.ContainsFunc(args, isNothingNew): // these stay at debug level
	case level >= hclog.Error:
		ourLevel = slog.LevelError
	case level == hclog.Warn:
		ourLevel = slog.LevelWarn
	}
	l.to.Log(context.Background(), ourLevel, msg, standardKeys(args)...)
}

// standardKeys rewrites Raft's key-value pairs to the keys of todod's own log lines: err, peer for a node ID, addr for its address.
func standardKeys(args []any) []any {
	args = slices.Clone(args)
	for i := 0; i+1 < len(args); i += 2 {
		args[i+1] = formatted(args[i+1])
		switch args[i] {
		case "error":
			args[i] = "err"
		case "node": // every line has this key already
			args[i] = "state"
		case "peer", "target", "from", "candidate", "id", "server-id", "server-addr":
			switch v := args[i+1].(type) {
			case raft.Server:
				args[i], args[i+1] = "peer", v.ID
			case raft.ServerID:
				args[i] = "peer"
			case raft.ServerAddress:
				args[i] = "addr"
			}
		}
	}
	return args
}

// formatted returns the text of a value from hclog.Fmt, which is a format and its arguments. Other values stay as they are.
func formatted(value any) any {
	parts, _ := value.(hclog.Format)
	if len(parts) == 0 {
		return value
	}
	return fmt.Sprintf(fmt.Sprint(parts[0]), parts[1:]...)
}

// isNothingNew reports whether a value is the error of a snapshot that was not needed.
func isNothingNew(value any) bool {
	err, _ := value.(error)
	return errors.Is(err, raft.ErrNothingNewToSnapshot)
}

// Raft's messages when a leader steps down. The lab reads them from the log.
const (
	lostMajority = "failed to contact quorum of nodes, stepping down"
	newerTerm    = "peer has newer term, stopping replication"
)

func isNoisy(msg string) bool {
	for _, known := range []string{"failed to heartbeat to", "failed to appendEntries to", "failed to contact",
		"failed to make requestVote RPC", "failed to make requestPreVote RPC", "failed to get previous log",
		"failed to pipeline appendEntries", "aborting pipeline replication", "previous log term mis-match",
		"appendEntries rejected, sending older logs", "clearing log suffix",
		"failed to decode incoming command", "failed to flush response", "skipping application of old log",
		"rejecting vote request", "rejecting pre-vote request", "failed to get log", "Election timeout reached"} {
		if strings.HasPrefix(msg, known) {
			return true
		}
	}
	return false
}

func (l *logger) Trace(msg string, args ...any) {}
func (l *logger) Debug(msg string, args ...any) {}
func (l *logger) Info(msg string, args ...any)  { l.Log(hclog.Info, msg, args...) }
func (l *logger) Warn(msg string, args ...any)  { l.Log(hclog.Warn, msg, args...) }
func (l *logger) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }

func (l *logger) With(args ...any) hclog.Logger {
	return &logger{Logger: l.Logger, to: l.to.With(standardKeys(args)...)}
}
func (l *logger) Named(string) hclog.Logger      { return l }
func (l *logger) ResetNamed(string) hclog.Logger { return l }
func (l *logger) StandardLogger(*hclog.StandardLoggerOptions) *log.Logger {
	return log.New(io.Discard, "", 0)
}
func (l *logger) StandardWriter(*hclog.StandardLoggerOptions) io.Writer { return io.Discard }
