package bench

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"todod/cmd/internal/cli"
	"todod/cmd/localnode"
	"todod/deploy/chaos/cable"
	"todod/deploy/need"
)

// measuredProgram returns the todod at $BENCH_TODOD, else one built from this tree.
func measuredProgram(b *testing.B) string {
	program := os.Getenv("BENCH_TODOD")
	if program == "" {
		program = filepath.Join(b.TempDir(), "todod")
		if err := localnode.Build(filepath.Dir(program)); err != nil {
			b.Fatal(err)
		}
	}
	return program
}

// settledCluster starts three nodes of measuredProgram. It returns them with their leader.
func settledCluster(b *testing.B, change ...func(*localnode.Node)) ([]*localnode.Node, *localnode.Node) {
	b.Helper()
	nodes, err := localnode.StartCluster(b.Context(), measuredProgram(b), b.TempDir(), 3, change...)
	b.Cleanup(func() {
		for _, n := range nodes {
			n.Kill()
		}
	})
	if err != nil {
		b.Fatal(err)
	}
	cli.Sleep(b.Context(), 10*time.Second) // let startup work finish
	leader, err := localnode.Leader(b.Context(), nodes...)
	if err != nil {
		b.Fatal(err)
	}
	return nodes, leader
}

// BenchmarkQuietMinute measures an idle cluster: CPU time and traffic of the leader, and disk flushes of a follower.
func BenchmarkQuietMinute(b *testing.B) {
	need.Programs(b, "ss", "strace")
	nodes, leader := settledCluster(b)
	follower := nodes[0]
	if follower == leader {
		follower = nodes[1]
	}
	cpu, bytes, flushes := nodesCPU(b.Context(), []string{leader.HTTP}), traffic(b, leader), 0
	for b.Loop() {
		ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
		out, _ := exec.CommandContext(ctx, "strace", "-f", "-e", "trace=fsync,fdatasync", "-p", strconv.Itoa(follower.PID())).CombinedOutput()
		if ctx.Err() == nil {
			b.Fatalf("strace ended early: %s", out)
		}
		cancel()
		flushes += strings.Count(string(out), "sync(")
	}
	b.ReportMetric((traffic(b, leader)-bytes)/1e6/float64(b.N), "MB/min")
	b.ReportMetric((nodesCPU(b.Context(), []string{leader.HTTP})-cpu)/float64(b.N), "cpu-s/min")
	b.ReportMetric(float64(flushes)/float64(b.N), "flushes/min")
}

// traffic returns the bytes that a node has sent and received on its open connections to peers.
func traffic(b *testing.B, n *localnode.Node) (bytes float64) {
	const headers = 14 + 20 + 32 // of Ethernet, IPv4, and TCP with timestamps
	out, err := exec.Command("ss", "-tinpOH").Output()
	if err != nil {
		b.Fatal(err)
	}
	counters := regexp.MustCompile(` (bytes_sent|bytes_received|segs_out|segs_in):(\d+)`)
	for line := range strings.Lines(string(out)) {
		if !strings.Contains(line, fmt.Sprintf("pid=%d,", n.PID())) || strings.Contains(line, n.HTTP+" ") {
			continue
		}
		for _, m := range counters.FindAllStringSubmatch(line, -1) {
			count, _ := strconv.ParseFloat(m[2], 64) // digits
			if strings.HasPrefix(m[1], "segs") {
				count *= headers
			}
			bytes += count
		}
	}
	return bytes
}

// BenchmarkNeedlessElections counts the terms that a cluster without faults begins in -benchtime. It alternates between 5 s with
// 20 writes a second and 5 s without any. Keep the cores busy with another program to measure a loaded machine.
func BenchmarkNeedlessElections(b *testing.B) {
	for _, roundTrip := range []time.Duration{0, 80 * time.Millisecond} {
		b.Run(fmt.Sprint("rtt=", roundTrip), func(b *testing.B) {
			nodes, leader := settledCluster(b, delayed(b, roundTrip/2))
			term := func() uint64 {
				c, err := leader.Client().Cluster(b.Context())
				if err != nil {
					b.Fatal(err)
				}
				return c.Term
			}
			before := term()
			for b.Loop() {
				l := &load{prefix: "l", nodes: []string{nodes[0].HTTP, nodes[1].HTTP, nodes[2].HTTP}, lists: 10, writePercent: 100, titleSize: 20, rate: 20}
				l.start(b.Context(), 6)
				cli.Sleep(b.Context(), 5*time.Second)
				l.stop()
				if l.acknowledged() == 0 {
					b.Error("no write was acknowledged for 5 s")
				}
				cli.Sleep(b.Context(), 5*time.Second)
			}
			b.ReportMetric(float64(term()-before), "elections")
		})
	}
}

// delayed returns a change that delays all data between three nodes.
func delayed(b *testing.B, oneWay time.Duration) func(*localnode.Node) {
	if oneWay == 0 {
		return func(*localnode.Node) {}
	}
	network := cable.New()
	b.Cleanup(network.Close)
	return func(n *localnode.Node) {
		addr, err := network.Plug(n.ID, "127.0.0.1:0", n.Raft, n.PID)
		if err != nil {
			b.Fatal(err)
		}
		n.Args = append(n.Args, "--advertise-raft", addr)
		for _, to := range []string{"n1", "n2", "n3"} {
			network.Set(n.ID, to, cable.Link{Delay: oneWay})
		}
	}
}
