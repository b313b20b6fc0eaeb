package serve

import (
	"cmp"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/cmd/todod/internal/setup"
	"todod/httpapi"
	"todod/server"
	"todod/server/datadir"
	"todod/server/dial"
	"todod/server/nodeerr"
	"todod/server/raft/joining/jointoken"
)

// serveFlags are the flags of todod serve.
type serveFlags struct {
	cfg        server.Config
	http       string
	https      string
	redirect   string
	cert, key  string
	acmeURL    string
	acmeCA     string
	dnsCommand string
	insecure   bool
	socket     string
	pprof      string
	secretFile string
	origins    []string
	hosts      []string
	proxies    []string
	saved      setup.Saved        // which flags 'todod setup' chose
	onServing  func(*server.Node) // runs beside the node once it serves; optional
	logLevel   string
	logFormat  string
}

// add registers the flags of 'todod serve' on cmd, and groups them for the help text.
func (f *serveFlags) add(cmd *cobra.Command) {
	cfg, fs := &f.cfg, cmd.Flags()
	fs.StringVar(&cfg.ID, "id", "",
		"the node's `NAME`, unique in the cluster: 1-64 of A-Z a-z 0-9 . _ - (default the only node in --data, else the host name)")
	fs.StringVar(&cfg.Data, "data", "./data", "the node's files are in `DIR`/ID")
	fs.StringVar(&f.http, "http", "127.0.0.1:5454", "`ADDR` for clients. "+
		"Only loopback addresses speak HTTP; all others need HTTPS and accounts")
	fs.StringVar(&f.https, "https", "", "`ADDR` for clients that use HTTPS (default none)")
	fs.StringVar(&f.redirect, "redirect", "", "`ADDR` at which browsers are redirected to the cluster's address, or off (default none)")
	fs.StringVar(&f.cert, "cert", "", "`FILE` with the certificate for HTTPS and those that signed it, in PEM; read again when it changes")
	fs.StringVar(&f.key, "key", "", "`FILE` with the key of --cert, in PEM")
	fs.StringVar(&f.acmeURL, "acme-url", "",
		"`URL` of the ACME directory that signs certificates for public names and addresses (default Let's Encrypt)")
	fs.StringVar(&f.acmeCA, "acme-ca", "", "`FILE` with the CA certificate of the ACME server, in PEM (default those of the system)")
	fs.StringVar(&f.dnsCommand, "dns-command", "",
		"`PROGRAM` that adds and deletes DNS records for 'todod setup --dns command' (default none)")
	fs.StringVar(&f.socket, "socket", "",
		"`FILE` for the socket through which the machine's administrator operates this node (default admin.sock in the node's folder)")
	fs.StringSliceVar(&f.origins, "cors-origin", nil,
		"let web pages of `ORIGIN[,ORIGIN...]` (https://todo.example) use the API (default none)")
	fs.StringSliceVar(&f.hosts, "allow-host", nil,
		"`NAME[,NAME...]` under which clients reach a proxy on this machine; those of --cors-origin count too")
	fs.StringSliceVar(&f.proxies, "proxy", nil,
		"`IP[,NETWORK...]` of proxies: they may use HTTP, and their X-Forwarded-For names the client")

	fs.StringVar(&cfg.Raft, "raft", "127.0.0.1:7454", "`ADDR` for other nodes")
	fs.StringVar(&cfg.AdvertiseHTTP, "advertise-http", "",
		"`ADDR` at which clients and other nodes reach --http (default the same, with the host name for 0.0.0.0)")
	fs.StringVar(&cfg.AdvertiseRaft, "advertise-raft", "",
		"`ADDR` at which other nodes reach --raft (default the same, with the host name for 0.0.0.0)")
	fs.StringSliceVar(&cfg.Join, "join", nil, "join a cluster through its nodes' --http addresses, `ADDR[,ADDR...]`, or with a token")
	fs.StringVar(&f.secretFile, "secret-file", "", "`FILE` with the secret by which nodes join this cluster, from 'todod secret'")
	fs.IntVar(&cfg.BootstrapExpect, "bootstrap-expect", 0, "create a cluster of `N` nodes with those of --join, which have the same flags")

	fs.DurationVar(&cfg.Expiry, "expiry", time.Minute, "stop a list process that is idle for this long")
	fs.DurationVar(&cfg.RequestTimeout, "request-timeout", 5*time.Second, "time limit for a request")
	fs.Var(reserveFlag{&cfg.DiskReserve}, "disk-reserve",
		"the disk is full with less room than `SIZE` (default 2 % of the disk, from 32MiB to 64MiB; 0 for never)")
	fs.DurationVar(&cfg.MarkInterval, "mark-interval", time.Minute, "how often the nodes compare their data")

	fs.StringVar(&cfg.BackupDir, "backup-dir", "", "`DIR` on another disk where this node keeps scheduled backups (default no backups)")
	fs.DurationVar(&cfg.BackupEvery, "schedule", 0, "time from one scheduled backup to the next (default 24h)")
	fs.IntVar(&cfg.BackupKeep, "keep", 0, "keep the newest `N` scheduled backups (default 7)")
	fs.StringVar(&cfg.BackupCommand, "backup-command", "",
		"`PROGRAM` that copies --backup-dir off site after each scheduled backup, such as /usr/share/todod/restic-backup (default none)")

	fs.DurationVar(&cfg.ScrubInterval, "scrub-interval", 10*time.Minute, "how often a node reads all its data, to find damage")
	fs.DurationVar(&cfg.RemoveDeadAfter, "remove-dead-after", 0,
		"the leader removes a node that has been dead for `DURATION` (30s or more; default never)")
	fs.BoolVar(&cfg.HoldVersion, "hold-version", false, "keep the version of the cluster, so that you can go back to the older todod")
	fs.BoolVar(&cfg.PrivateTargets, "private-targets", false, "send reminders to private networks and to this machine too")
	fs.BoolVar(&f.insecure, "insecure", false, "while the cluster has no accounts, let everybody use it without HTTPS")

	fs.StringVar(&f.logLevel, "log-level", "info", "`LEVEL`: debug, info, warn or error")
	fs.StringVar(&f.logFormat, "log-format", "text", "`FORMAT`: text or json")
	fs.StringVar(&f.pprof, "pprof", "", "`ADDR` on loopback for Go's profiles (default off)")

	cli.GroupFlags(cmd, "The node", "id", "data", "http", "raft", "socket", "log-level", "log-format")
	cli.GroupFlags(cmd, "Backups", "backup-dir", "schedule", "keep", "backup-command")
	cli.GroupFlags(cmd, "The cluster", "join",
		"secret-file", "bootstrap-expect", "advertise-http", "advertise-raft", "hold-version", "remove-dead-after")
	cli.GroupFlags(cmd,
		"HTTPS, where 'todod setup' is not enough", "https", "redirect", "cert", "key", "acme-url", "acme-ca", "dns-command")
	cli.GroupFlags(cmd, "Proxies and access", "proxy", "allow-host", "cors-origin", "private-targets", "insecure")
	cli.GroupFlags(cmd, "Tuning", "disk-reserve", "request-timeout", "expiry", "mark-interval", "scrub-interval", "pprof")

	for name, values := range map[string][]string{"log-level": {"debug", "info", "warn", "error"}, "log-format": {"text", "json"}} {
		_ = cmd.RegisterFlagCompletionFunc(name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
	}
}

// check validates the flags before the node opens its ports and its folder. It also loads --secret-file and normalises
// --join.
func (f *serveFlags) check() error {
	cfg := &f.cfg
	if cfg.ID != "" {
		if err := datadir.CheckID(cfg.ID); err != nil {
			return cli.UsageError("--id: %w", err)
		}
	}
	if err := f.checkAddrs(); err != nil {
		return cli.UsageError("%w", err)
	}

	for _, o := range f.origins {
		if err := httpapi.CheckOrigin(o); err != nil {
			return cli.UsageError("--cors-origin %q %w", o, err)
		}
	}
	for _, h := range f.hosts {
		if err := httpapi.CheckHost(h); err != nil {
			return cli.UsageError("--allow-host %q %w", h, err)
		}
	}
	for _, p := range f.proxies {
		if _, err := httpapi.ParseProxy(p); err != nil {
			return cli.UsageError("--proxy %q %w", p, err)
		}
	}

	if (f.cert == "") != (f.key == "") {
		return cli.UsageError("--cert and --key need each other")
	}
	if _, err := exec.LookPath(f.dnsCommand); f.dnsCommand != "" && err != nil {
		return cli.UsageError("--dns-command %s is no program that this user can run: give its full path, without arguments", f.dnsCommand)
	}

	if err := f.readSecret(); err != nil {
		return err
	}
	var err error
	if cfg.Join, err = operator.JoinTargets(cfg.Join); err != nil {
		return err
	}

	switch {
	case cfg.Data == "":
		return cli.UsageError("--data must not be empty")
	case cfg.BootstrapExpect < 0:
		return cli.UsageError("--bootstrap-expect must not be negative")
	case cfg.BootstrapExpect > 1 && len(cfg.Join) == 0:
		return cli.UsageError("--bootstrap-expect %d needs --join with the HTTP addresses of those nodes", cfg.BootstrapExpect)
	case cfg.BackupDir == "" && (cfg.BackupEvery != 0 || cfg.BackupKeep != 0):
		return cli.UsageError("--schedule and --keep need --backup-dir")
	case cfg.BackupEvery < 0 || cfg.BackupEvery > 0 && cfg.BackupEvery < time.Second:
		return cli.UsageError("--schedule must be 1s or more")
	case cfg.BackupKeep < 0:
		return cli.UsageError("--keep must be 1 or more")
	case cfg.Expiry <= 0:
		return cli.UsageError("--expiry must be more than 0")
	case cfg.RequestTimeout <= 0:
		return cli.UsageError("--request-timeout must be more than 0")
	case cfg.ScrubInterval < time.Second:
		return cli.UsageError("--scrub-interval must be 1s or more")
	case cfg.MarkInterval < time.Second:
		return cli.UsageError("--mark-interval must be 1s or more")
	}
	if err := server.CheckRemoveDeadAfter(cfg.RemoveDeadAfter); err != nil {
		return cli.UsageError("%w", err)
	}
	return f.checkBackupCommand()
}

func (f *serveFlags) checkBackupCommand() error {
	program := f.cfg.BackupCommand
	if program == "" {
		return nil
	}
	if f.cfg.BackupDir == "" {
		return cli.UsageError("--backup-command needs --backup-dir")
	}
	if _, err := exec.LookPath(program); err != nil { // not quoted, because a command line may have a password
		return cli.UsageError("--backup-command cannot be run: give the path of an executable file, without arguments")
	}
	return nil
}

// readSecret reads --secret-file.
func (f *serveFlags) readSecret() error {
	if f.secretFile == "" {
		return nil
	}
	text, err := os.ReadFile(f.secretFile)
	if err != nil {
		return cli.UsageError("--secret-file %s cannot be read: %w", f.secretFile, nodeerr.Cause(err))
	}
	if f.cfg.Secret, err = jointoken.ParseSecret(string(text)); err != nil {
		return cli.UsageError("--secret-file %s: %w", f.secretFile, err)
	}
	return nil
}

// checkAddrs returns the first error among the flags that hold a network address. Optional flags may be empty.
func (f *serveFlags) checkAddrs() error {
	cfg := &f.cfg
	err := cmp.Or(dial.CheckListen("--http", f.http), dial.CheckListen("--raft", cfg.Raft))
	if err == nil && f.https != "" {
		err = dial.CheckListen("--https", f.https)
	}
	if err == nil && f.redirect != "" && f.redirect != "off" {
		err = dial.CheckListen("--redirect", f.redirect)
	}
	if err == nil && f.pprof != "" {
		err = dial.CheckLoopback("--pprof", f.pprof)
	}
	if err == nil && cfg.AdvertiseHTTP != "" {
		err = dial.CheckAdvertised("--advertise-http", cfg.AdvertiseHTTP)
	}
	if err == nil && cfg.AdvertiseRaft != "" {
		err = dial.CheckAdvertised("--advertise-raft", cfg.AdvertiseRaft)
	}
	return err
}

// forSetup returns the flags that package setup needs.
func (f *serveFlags) forSetup() setup.ServeFlags {
	return setup.ServeFlags{HTTP: f.http, HTTPS: f.https, Redirect: f.redirect, Cert: f.cert, Proxies: f.proxies, Saved: f.saved}
}

// logger returns a logger that writes to w, as --log-level and --log-format say. addAdvice rewrites the "reason"
// attribute, so that the commands which it suggests fit this node.
func (f *serveFlags) logger(w io.Writer, addAdvice func(reason string) string) (*slog.Logger, error) {
	var level slog.Level
	if level.UnmarshalText([]byte(f.logLevel)) != nil {
		return nil, cli.UsageError("--log-level must be debug, info, warn or error, not %q", f.logLevel)
	}
	opt := &slog.HandlerOptions{Level: level}
	opt.ReplaceAttr = func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "reason" && a.Value.Kind() == slog.KindString { // why the node stops
			return slog.String(a.Key, addAdvice(a.Value.String()))
		}
		return a
	}
	switch f.logFormat {
	case "text":
		return slog.New(slog.NewTextHandler(w, opt)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(w, opt)), nil
	}
	return nil, cli.UsageError("--log-format must be text or json, not %q", f.logFormat)
}
