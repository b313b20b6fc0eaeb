//go:build compat

package compat_test

import (
	"context"
	"io"
	"log/slog"
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi"
	"todod/httpapi/api"
	"todod/httpapi/https"
	"todod/server"
	"todod/server/attempts"
	"todod/server/events"
)

// releasedConfig has the exported fields of httpapi.Config in 0.10.0.
type releasedConfig struct {
	Node              httpapi.Node
	Logger            *slog.Logger
	Metrics           *prometheus.Registry
	Advertised        []string
	Origins           []string
	Hosts             []string
	Proxies           []netip.Prefix
	Insecure          bool
	Authority         func() (certificate, fingerprint string)
	Names             func() []string
	Certificates      func() []https.Status
	Pin               func() string
	Address           func() *api.ClusterAddress
	IsProxy           func(netip.Addr) bool
	ShouldServe       func(ctx context.Context, shared string) error
	ShouldBePreferred func() error
	RevokeAfter       func(ctx context.Context, remove func() error) error
	TryMonitor        func(ctx context.Context, url string) error
	Setup             func(ctx context.Context, in api.Setup) (api.Addresses, error)
	Now               func() time.Time
	RequestTimeout    time.Duration
	HeaderTimeout     time.Duration
	BodyTimeout       time.Duration
	IdleTimeout       time.Duration
	Heartbeat         time.Duration
	StreamTimeout     time.Duration
}

// releasedNode is httpapi.Node in 0.10.0.
type releasedNode interface {
	Write(ctx context.Context, cmd todo.Command, opt server.WriteOptions) (fsm.Result, error)
	Read(ctx context.Context, opt server.ReadOptions) (*server.Reading, error)
	ChangeAccounts(ctx context.Context, cmd fsm.AccountCommand, principal string) (fsm.Result, error)
	CountSignIn(ctx context.Context, a attempts.Attempt) (pause time.Duration, err error)
	Window(ctx context.Context, from fsm.Window) (fsm.Window, error)
	Changes(list string, since uint64, limit, size int) (changes []fsm.Change, upto uint64, w fsm.Window, err error)
	Backup(ctx context.Context, opt server.ReadOptions) (*server.Backup, error)
	RestoreBackup(ctx context.Context, from io.Reader, opt server.RestoreOptions) (server.Restored, error)
	Cluster() server.Cluster
	CreateToken(ctx context.Context, nodes int, replace string) (server.NewToken, error)
	RemoveMember(ctx context.Context, id string) error
	RemoveStolen(ctx context.Context, id, principal string) error
	Transfer(ctx context.Context, to string) error
	SetSettings(ctx context.Context, s fsm.Settings, principal string) error
	JoinGroup(ctx context.Context, addr string) error
	Registry(ctx context.Context) (server.Registry, error)
	Where(list string) (node string, alive *bool)
	Events(ctx context.Context, since uint64) ([]events.Event, error)
	LastEvent() uint64
	Ready() error
	Hash() fsm.Hash
}

// apidiff always reports New as changed, so the compiler checks its type.
var _ func(httpapi.Config) *httpapi.Server = httpapi.New
