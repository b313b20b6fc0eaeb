// Package serve has the command that runs a node: its flags, ports, signals and log.
package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/cmd/todod/internal/setup"
	"todod/httpapi"
	"todod/httpapi/https"
	"todod/server"
	"todod/server/nodeerr"
)

// Timeouts for the shutdown steps. TimeoutStopSec in the service unit is longer than both.
const (
	handOverTimeout = 2 * time.Second
	drainTimeout    = 10 * time.Second
)

// Command returns 'todod serve'.
func Command() *cobra.Command { return serveWith(new(serveFlags)) }

// serveWith returns todod serve, which keeps its flags in f.
func serveWith(f *serveFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use: "serve", Short: "run a node",
		Long: `serve runs a node. With an empty data folder it creates a cluster of one, unless --join or
--bootstrap-expect is given. A node that belongs to a cluster stays in it: it uses --join only to find
the other members after addresses have changed. In a folder that is empty or still asks to join, a token in
--join wins over --bootstrap-expect and over what the node has tried before.

The service todod reads its flags from /etc/todod.env, as lines such as TODOD_KEEP=14. Create that file
if it is missing, and restart the service after a change.

A node exits when its disk reports an error. A leader also exits when its disk does not answer for 3 s
and the disks of a majority work. With less room than --disk-reserve, a leader hands over. When fewer than
a majority have that room, only permanent deletions pass, and other writes get 507. Large values and
uploads need four times that room.

The nodes compare their data every --mark-interval. A node that differs from the majority exits with 70,
and its data folder cannot be used again.

With --remove-dead-after, the leader removes nodes that have been dead for that long, one at a time,
while a majority of the voters is alive and more than two are left. Use the same value on all nodes.

On SIGTERM or SIGINT, a leader hands over, requests in flight finish and the node stops. A second signal,
at least a second later, stops it at once. SIGHUP does the same if the log goes to a terminal, and nothing
otherwise.

Beside the exit codes of 'todod --help': 70 its data diverged, 73 the data folder is
refused, 74 the disk failed, stalled or is full, 78 a log entry is damaged or of a newer version.`,
		Example: `  todod serve
  todod serve --id n2 --http 127.0.0.1:5455 --raft 127.0.0.1:7455 \
      --join 127.0.0.1:5454
  todod serve --id n1 --http 10.0.0.1:5454 --raft 10.0.0.1:7454 --insecure \
      --bootstrap-expect 3 --join 10.0.0.1:5454,10.0.0.2:5454,10.0.0.3:5454`,
		Args: cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}
	f.add(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		cli.KeepExitCode(cmd)
		out := newLogWriter(cli.Raw(cmd.ErrOrStderr()))
		defer out.flush()
		operator.UseFolderSocketInHints(cmd, f.cfg.Data, f.cfg.ID)
		addAdvice := exitAdvice(cmd)
		log, err := f.logger(out, addAdvice)
		if err != nil {
			return err
		}
		warnOfUnknownVariables(log, cmd.Root(), os.Environ())
		f.warnOfUnusedFlags(log, cmd)
		if err := f.saved.Read(cmd, f.cfg.Data, f.cfg.ID); err != nil {
			return operator.WithExitCode(err)
		}
		if err := f.check(); err != nil {
			return err
		}
		f.cfg.Fatal = func(exit *nodeerr.Exit) { // after a disk error, the node must not answer requests or flush data
			out.logExitReason(addAdvice(exit.Error()))
			out.flush()
			os.Exit(exit.Code)
		}
		err = serve(cmd.Context(), f, log, cli.Terminal(cmd.ErrOrStderr()))
		if err == errRestart {
			out.flush()
			return reexec()
		}
		if code := cli.Code(err); err != nil && code != cli.Usage {
			out.logExitReason(addAdvice(err.Error()))
			return &cli.Error{Code: code} // without a text, because the reason is logged
		}
		return err
	}
	return cmd
}

// exitAdvice returns cli.CloseAdvice for the reasons why a node stops. The result may be called concurrently.
func exitAdvice(cmd *cobra.Command) func(reason string) string {
	var mu sync.Mutex // cobra changes a command when it looks up a flag
	return func(reason string) string {
		mu.Lock()
		defer mu.Unlock()
		return cli.CloseAdvice(cmd, reason)
	}
}

// errRestart is returned by serve when the program must restart.
var errRestart = errors.New("start again")

// serve runs a node until it is stopped or fails.
// terminal says that the log goes to one. After errRestart the caller must start the program again.
func serve(ctx context.Context, f *serveFlags, log *slog.Logger, terminal bool) error {
	boundHeap()
	stopping := stopSignals(ctx, log, terminal)

	// Listen first, to find a taken port before the data folder is touched. Early requests wait.
	ports, err := openPorts(f, log)
	if err != nil {
		return err
	}
	defer ports.close()
	if err := serveProfiles(f.pprof, log); err != nil {
		return err
	}

	reg := newMetrics(ports.certificates)
	cfg := f.nodeConfig(ports, log, reg)
	if err := chaosHooks(&cfg); err != nil {
		return err
	}
	node, err := server.Open(cfg)
	if err != nil {
		return operator.WithExitCode(err)
	}
	ports.node.Store(node)
	if err := ports.openSocket(f, node.ID(), log); err != nil {
		return errors.Join(err, node.Close())
	}

	ports.certificates.Use(node)
	// The first signal cancels the command's context, but these jobs must run until the node has stopped.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	ports.renewCertificates(ctx, cfg.AdvertiseHTTP)
	addresses := setup.NewChooser(f.forSetup(), cfg, node, ports.certificates, ports)
	go addresses.WatchAddress(ctx)
	go addresses.WarnOfHiddenAddress(ctx)
	serveRedirect(f.redirect, node.URL, log)
	web := newHTTPServer(node, cfg, f, log, reg, ports.certificates, addresses)
	failed := ports.serve(web)
	log.Info("serving", "node", node.ID(), "http", ports.http.Addr().String(), "version", cfg.Version)
	notifySystemd("READY=1")
	go feedWatchdog(node)
	if f.onServing != nil {
		go f.onServing(node)
	}

	select {
	case <-node.Done():
		return cleanUpAfterExit(node, web, log)
	case err := <-failed:
		return errors.Join(err, node.Close())
	case finish := <-addresses.Restarts(): // finish does the work that needs a closed node
		log.Info("starting again with other addresses")
		if err := stop(node, web); err != nil {
			return operator.WithExitCode(err)
		}
		return cmp.Or(finish(), errRestart)
	case sig := <-stopping:
		log.Info("stopping", "signal", sig.String())
		notifySystemd("STOPPING=1")
	}

	done := make(chan error, 1)
	go func() { done <- stop(node, web) }()
	select {
	case err := <-done:
		log.Info("stopped")
		return operator.WithExitCode(err)
	case <-stopping:
		return errors.New("stopped at once by a second signal")
	}
}

// newMetrics returns a registry with the metrics of the Go runtime, the process and the certificates.
func newMetrics(certificates *https.Certificates) *prometheus.Registry {
	reg := prometheus.NewRegistry()
	reg.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "todod_certificates_due",
		Help: "Certificates of this node that are missing or have less than a third of their time left."},
		func() float64 { return float64(certificates.Due()) }))
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "todod_certificates_late",
		Help: "Certificates of this node that are missing or should have been renewed; one from a file counts in its last week."},
		func() float64 { return float64(certificates.Late()) }))
	return reg
}

// nodeConfig returns the node's configuration from the flags, completed with what this process provides.
func (f *serveFlags) nodeConfig(ports *ports, log *slog.Logger, reg *prometheus.Registry) server.Config {
	cfg := f.cfg
	cfg.AdvertiseHTTP = cmp.Or(cfg.AdvertiseHTTP, ports.advertised(f))
	cfg.Version = cli.Version()
	cfg.Logger = log
	cfg.Metrics = reg
	cfg.Insecure = f.insecure
	cfg.Now = MachineClock
	cfg.Certificates = ports.certificates.Problem
	cfg.CertificateMissing = ports.certificates.Missing
	cfg.HasDNSCommand = f.dnsCommand != ""
	cfg.EncodeChange = httpapi.EncodeChange
	return cfg
}

// stop shuts a node down gracefully. It transfers leadership, finishes the requests in flight and closes the files.
func stop(node *server.Node, web *http.Server) error {
	ctx, cancel := context.WithTimeout(context.Background(), handOverTimeout)
	node.HandOver(ctx)
	cancel()
	drain(web)
	return node.Close()
}

// cleanUpAfterExit cleans up after the node has stopped by itself. It returns the node's error, if any.
func cleanUpAfterExit(node *server.Node, web *http.Server, log *slog.Logger) error {
	end := node.Err()
	drain(web) // the request that removed the node still needs its response
	if err := node.Close(); err != nil {
		log.Warn("the node did not close cleanly", "err", err)
	}
	if end == nil || end.Code == 0 {
		log.Info("left the cluster")
		return nil
	}
	return operator.WithExitCode(end)
}

func drain(web *http.Server) {
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	if web.Shutdown(ctx) != nil {
		_ = web.Close() // clients retry unfinished requests
	}
}

// serveProfiles serves Go's profiles on a separate loopback address.
func serveProfiles(addr string, log *slog.Logger) error {
	if addr == "" {
		return nil
	}
	l, err := listen("--pprof", addr)
	if err != nil {
		return err
	}
	// Sampling is cheap: 1 in 100 mutex contentions, and one sample per 100 us of blocking.
	runtime.SetMutexProfileFraction(100)
	runtime.SetBlockProfileRate(100_000)
	mux := http.NewServeMux()
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	s := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	go func() { log.Debug("stopped serving profiles", "err", s.Serve(l)) }()
	log.Info("serving profiles", "http", l.Addr().String())
	return nil
}

// newHTTPServer returns the server of the public API, wired to the node, its certificates and its addresses.
func newHTTPServer(node *server.Node, cfg server.Config, f *serveFlags, log *slog.Logger, reg *prometheus.Registry,
	certificates *https.Certificates, addresses *setup.Chooser) *http.Server {
	return httpapi.New(httpapi.Config{
		Node:           node,
		Now:            node.Now,
		Logger:         log,
		Metrics:        reg,
		Advertised:     []string{cfg.AdvertiseHTTP},
		Origins:        f.origins,
		Hosts:          f.hosts,
		Proxies:        f.proxyNetworks(),
		Insecure:       f.insecure,
		Authority:      certificates.Authority,
		Names:          certificates.Names,
		Certificates:   certificates.Status,
		Address:        addresses.Describe,
		IsProxy:        addresses.IsProxy,
		ShouldServe:    node.ShouldServe,
		RevokeAfter:    certificates.RevokeAfter,
		TryMonitor:     node.TryMonitor,
		Pin:            addresses.Pin,
		Setup:          addresses.Choose,
		MemoryLimit:    memoryLimit(os.DirFS("/")),
		RequestTimeout: cfg.RequestTimeout,
	}).HTTPServer()
}

// reexec re-executes this program with the same flags.
func reexec() error {
	pingWatchdog() // the new program gets a whole interval to start

	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("start again: %w", err)
	}
	return fmt.Errorf("start again: %w", syscall.Exec(program, os.Args, os.Environ()))
}
