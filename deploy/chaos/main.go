// Command chaos tests on real processes that todod never loses, duplicates, reverts or hides an acknowledged write, that it
// enforces list permissions, and that 'todod status' tells the truth.
// It runs a cluster under load, injects faults from a seed and checks every response.
//
//	go run ./deploy/chaos                        a run of 200 s
//	go run ./deploy/chaos -seed 7                the same faults as an earlier run
//	go run ./deploy/chaos -for 2h -page p.html   a soak, with a page at the end
//	go run ./deploy/chaos -kinds kill-leader,split-all -faults 20
//	go run ./deploy/chaos -kinds kill-leader -faults 30 -every 12s -alarms 160 -arrive -for 10m
//
// To test another build, such as one with the race detector, build it with -tags chaos and pass it with -bin.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"
)

type options struct {
	seed    uint64
	faults  int           // 0 means as many as time allows
	most    time.Duration // no faults are injected after this time
	part    int           // faults in a part of the run, after which everything is checked
	nodes   int
	clients int
	every   time.Duration // minimum pause between faults
	alarms  int           // reminders per minute
	arrive  bool          // wait until the reminders arrived
	only    []string      // kinds of fault, all if empty
	bin     string
	page    string
}

func main() {
	var opt options
	list := flag.Bool("list", false, "print the kinds of fault")
	flag.Uint64Var(&opt.seed, "seed", 0, "seed of the schedule; 0 for a random one")
	flag.IntVar(&opt.faults, "faults", 0, "number of faults; 0 for as many as fit into the time")
	flag.DurationVar(&opt.most, "for", 200*time.Second, "how long")
	// The lists grow until the end of a part. After 100 faults, a snapshot can take half a minute.
	flag.IntVar(&opt.part, "part", 50, "check everything after this many faults")
	flag.IntVar(&opt.nodes, "nodes", 3, "nodes at the start")
	flag.IntVar(&opt.clients, "clients", 64, "clients")
	flag.DurationVar(&opt.every, "every", 0, "pause after each fault")
	flag.IntVar(&opt.alarms, "alarms", 60, "reminders that ring each minute")
	flag.BoolVar(&opt.arrive, "arrive", false, "wait until all reminders have arrived, which may take more than a minute")
	flag.Func("kinds", "only these `kinds` of fault, separated by commas", func(s string) error {
		opt.only = strings.Split(s, ",")
		return nil
	})
	flag.StringVar(&opt.bin, "bin", "", "a todod built with -tags chaos (default: build it)")
	flag.StringVar(&opt.page, "page", "", "write a page with charts to this file")
	flag.Parse()

	if *list {
		for _, k := range kinds() {
			fmt.Printf("%-19s  %s\n", k.name, k.does)
		}
		return
	}

	if opt.seed == 0 {
		opt.seed = rand.Uint64N(1_000_000)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := chaos(ctx, opt, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "chaos:", err)
		os.Exit(1)
	}
}

// chaos performs one run and prints its result.
func chaos(ctx context.Context, opt options, out io.Writer) error {
	count := opt.faults
	if count == 0 {
		count = int(opt.most/time.Second) + opt.part // a fault takes a second or more
	}

	faults, err := schedule(opt.seed, opt.only, count)
	if err != nil {
		return err
	}
	r, err := newRun(opt, out)
	if err != nil {
		return err
	}

	fmt.Fprintf(out, "chaos: seed %d, %d nodes, %d clients, %v at most\n", opt.seed, opt.nodes, opt.clients, opt.most)
	defer context.AfterFunc(ctx, r.stop)()
	var ended sync.WaitGroup
	ended.Go(func() { r.parts(faults) }) // fatal ends this goroutine
	ended.Wait()
	r.close()

	if ctx.Err() != nil && r.numFindings() == 0 {
		return errors.New("stopped before its end")
	}

	if opt.page != "" {
		if err := r.writePage(opt.page); err != nil {
			return err
		}
		fmt.Fprintf(out, "the page is %s\n", opt.page)
	}

	r.summary()
	if n := r.numFindings(); n > 0 {
		return fmt.Errorf("%d findings with seed %d; the folders and logs of the nodes are kept in %s", n, opt.seed, r.dir)
	}
	return nil
}

// parts starts the cluster and injects the faults, part by part.
func (r *run) parts(faults []fault) {
	secret, _ := r.command("secret")
	r.must(os.WriteFile(r.secretFile(), []byte(secret), 0o600))
	for range r.opt.nodes {
		r.join(fault{}, nil)
	}
	r.listenForReminders()
	end := r.began.Add(r.opt.most)
	for part := 0; len(faults) > 0 && time.Now().Before(end); part++ {
		faults = r.underLoad(part, faults, end)
		began := time.Now()
		r.check()
		r.restore()
		r.deleteLists()
		r.leaks()
		r.logf("checked in %v: %s", time.Since(began).Round(time.Millisecond), r.totals())
		r.mark(began, "check")
	}
}

// underLoad injects the faults of one part while clients read and write. It returns the remaining faults.
func (r *run) underLoad(part int, faults []fault, end time.Time) []fault {
	r.load = newLoad(r, part)
	defer r.load.end()
	r.awaitWrites(50)
	for i := 0; i < r.opt.part && len(faults) > 0 && time.Now().Before(end); i++ {
		r.inject(faults[0])
		r.sleep(r.opt.every)
		faults = faults[1:]
	}
	r.awaitWrites(50)
	return faults
}

// inject injects one fault and waits until the cluster works again and says so.
func (r *run) inject(f fault) {
	k, _ := kindOf(f.Kind)
	if r.without[k.needs] {
		return
	}

	began := time.Now()
	r.skipped = false
	r.begin(f.Kind)
	if f.With != "" {
		r.detail("with %s", f.With)
	}

	end := r.background(f.With, f)
	k.do(r, f)
	end()
	r.net.Heal()
	if r.skipped {
		return
	}

	took := time.Since(began)
	r.awaitHealthy()
	r.awaitWrites(20)

	r.faults[f.Kind]++
	r.logf("%5.1fs, recovered after %4.1fs: %s", took.Seconds(), (time.Since(began) - took).Seconds(), r.doing)
	r.mark(began, r.doing)

	r.judgeVerdict()
	r.load.album.readEverywhere()
}
