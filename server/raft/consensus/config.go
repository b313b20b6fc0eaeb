// Package consensus runs a replicated state machine on hashicorp/raft. It adds what an application needs beside the library.
// Section numbers are those of the Raft dissertation.
//
//   - Start and stop: [Open], [Group.Start], [Group.Close].
//   - Writes from any node, applied once (6.2, 6.3): [Group.Write].
//   - Linearizable reads by ReadIndex (6.4): [Group.AwaitReadIndex].
//   - One term of a leader: [Leadership], [Group.AwaitLeader], [Group.AskLeader].
//   - Membership changes (4.1, 4.2.1): [Group.AddMember], [Group.RemoveMember].
//   - Leadership transfer (3.10): [Group.Transfer], [Group.HandOver].
//   - Failure detection: [Group.Members], [Group.Ready], [Group.CheckDisk].
//   - The log for operators, and a snapshot on request (5.1): [Group.DescribeLog], [Group.TakeSnapshot].
//   - One time for the cluster: [Group.Now].
//
// Some parts run by themselves: fast failover (election.go, election_silence.go), log compaction (log_truncation.go), the promotion
// of new members (member_promote.go), version upgrades (upgrade.go) and the comparison of replicas (divergence.go).
//
// Package server adds the jobs for reminders, alerts, backups and DNS through [Config]. This package only names two of their
// commands: it admits the result of a delivery in any case, and asks for the backup of a restore. See ../../DESIGN.md.
package consensus

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"todod/fsm"
	"todod/server/datadir"
	"todod/server/events"
	"todod/server/internal/report"
	"todod/server/nodeerr"
	"todod/server/raft/joining"
	"todod/server/raft/peer"
)

// Config configures a Group. Settings without a comment are those of server.Config. All functions are required.
type Config struct {
	ID, ClusterID                string // the IDs of the node and of its cluster
	AdvertiseHTTP, AdvertiseRaft string
	Version                      string
	MinVersion                   uint64 // the lowest cluster version at which this node serves
	MaxVersion                   uint64 // the highest cluster version that this node supports
	HoldVersion                  bool

	Folder  *datadir.Folder
	Port    *peer.Port // its calls must reach Group.HandleCall
	Log     *slog.Logger
	Metrics *Metrics
	Now     func() time.Time // this machine's clock

	RequestTimeout, Expiry, RemoveDeadAfter time.Duration
	MarkInterval, ScrubInterval             time.Duration
	NoMarkAtConnect, NoSendAhead            bool
	SnapshotEntries, TrailingLogs           uint64
	DiskReserve                             int64
	Simulation                              Simulation

	Started       func(lastIndex uint64)                              // Raft has read the log, and no peer was pinged yet
	Event         func(typ, node string, term uint64, details ...any) // records an event of package events
	RaftEvent     func(events.Event)                                  // records a vote, dropped entries or a snapshot; must not block
	End           func(*nodeerr.Exit)                                 // stops the node
	StorageFailed func(error)                                         // stops the node after a disk error or corruption
	Restart       func()                                              // replaces the group by a new one on the same files; must not block

	Notes     func() report.Notes                  // returns the application's part of a pong; must not block
	Heard     func(id string, wasDown bool)        // a member has answered a ping; must not block
	SavePeers func(others map[string]datadir.Peer) // stores the other members; called often, and must not block

	// RefuseWrites returns why the application accepts no writes now, or nil. No dead member is removed meanwhile.
	RefuseWrites func() error
	// RefuseUpload returns why the leader accepts no chunk of a file and no large value now, or nil. It must not block.
	RefuseUpload func() error
	// RefuseNewcomer returns why the leader does not add a node that is no member yet, or nil.
	RefuseNewcomer func(joining.Request) error
	// Fetch downloads the backup that a log entry restores.
	Fetch func(context.Context, fsm.RestoreBackup) error

	// BeforeLeading is called in each term that this node wins, before its first command. It must return when the context ends.
	BeforeLeading func(context.Context)
	// LeaderJobs run in goroutines of their own once the leader accepts writes. They must return when Leadership.Context ends.
	LeaderJobs []func(*Leadership)
	// AnswerAsLeader answers the calls of Group.AskLeader.
	AnswerAsLeader func(l *Leadership, kind uint8, body []byte) (any, error)
}

func (c *Config) setDefaults() {
	c.SnapshotEntries = cmp.Or(c.SnapshotEntries, snapshotEntries)
	c.TrailingLogs = cmp.Or(c.TrailingLogs, trailingLogs)
}
