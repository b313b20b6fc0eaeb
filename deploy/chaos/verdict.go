package main

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"todod/cmd/localnode"
)

const (
	// verdictTimeout is how long 'todod status' may take to agree with what clients can do.
	verdictTimeout = 30 * time.Second
	// probeTimeout is how long a write and a read may take together at a node that serves.
	probeTimeout = 3 * time.Second
	probeList    = "verdict"
)

var (
	canLose = regexp.MustCompile(`can lose (\d+)$`)
	// onlySlowDisks matches a verdict that clients cannot contradict: on a busy machine the disks really are slow.
	onlySlowDisks = regexp.MustCompile(`^degraded: (\S+ disk slow, )+can lose \d+$`)
)

// nodeView is what a client can do at one node, and the verdict there.
type nodeView struct {
	id      string
	serves  bool   // it took a write and answered a linearizable read
	verdict string // the first line of 'todod status --check'
	code    int    // its exit code
}

// judgeVerdict waits until all members but the broken ones serve, and 'todod status' tells the truth about that at each node.
// All members are voters.
func (r *run) judgeVerdict(broken ...*node) {
	ctx, cancel := context.WithTimeout(r.ctx, max(verdictTimeout, r.repairTime())) // a node may first need a snapshot
	defer cancel()
	err := localnode.Until(ctx, func() error {
		views := r.viewNodes()
		for _, v := range views {
			if want := !slices.Contains(names(broken...), v.id); v.serves != want {
				return fmt.Errorf("whether %s serves is %v, want %v; it says %q", v.id, v.serves, want, v.verdict)
			}
		}
		return falseVerdict(views, 0)
	})
	if err != nil {
		r.fatal("the verdict: %v", err)
	}
	r.count("verdicts judged", len(r.members()))
}

// judgeDuring is judgeVerdict while a fault lasts. A background fault would hinder the clients too, so then it does nothing.
func (r *run) judgeDuring(f fault, broken *node) {
	if f.With == "" {
		r.judgeVerdict(broken)
	}
}

// viewNodes tries a write and a read at each member, and then asks it for the verdict.
func (r *run) viewNodes() []nodeView {
	members := r.members()
	views := make([]nodeView, len(members))
	var all sync.WaitGroup
	for i, n := range members {
		all.Go(func() {
			v := &views[i]
			v.id, v.serves = n.ID, r.serves(n)
			if n.Running() {
				out, code := r.command("status", "--check", "--server", n.HTTP)
				v.verdict, _, _ = strings.Cut(out, "\n")
				v.code = code
			}
		})
	}
	all.Wait()
	return views
}

func (r *run) serves(n *node) bool {
	ctx, cancel := context.WithTimeout(r.ctx, probeTimeout)
	defer cancel()
	wrote, _ := r.load.web.do(ctx, n.HTTP, http.MethodPost, entriesPath(probeList), `{"title":"probe"}`) // an error has no status
	read, _ := r.load.web.do(ctx, n.HTTP, http.MethodGet, entriesPath(probeList)+"?limit=1", "")
	return wrote.status == http.StatusCreated && read.status == http.StatusOK
}

// falseVerdict returns an error for the first verdict that the clients contradict. full of the serving nodes have no room.
func falseVerdict(views []nodeView, full int) error {
	fit := -full
	for _, v := range views {
		if v.serves {
			fit++
		}
	}

	well, spare := fit == len(views), max(0, fit-len(views)/2-1)
	for _, v := range views {
		says := strings.HasPrefix(v.verdict, "healthy")
		lose := canLose.FindStringSubmatch(v.verdict)
		switch {
		case says != (v.code == 0) && v.verdict != "":
			return fmt.Errorf("%s says %q and exits with %d", v.id, v.verdict, v.code)
		case says && !well:
			return fmt.Errorf("a false healthy: %s says %q, but only %d of %d nodes work", v.id, v.verdict, fit, len(views))
		case !v.serves: // it may know little about the others
		case well && !says && !onlySlowDisks.MatchString(v.verdict), lose == nil, strings.Contains(v.verdict, "writes are refused"):
			return fmt.Errorf("a false alarm: %s serves and says %q", v.id, v.verdict)
		case lose[1] != strconv.Itoa(spare):
			return fmt.Errorf("%s says %q, but the cluster can lose %d", v.id, v.verdict, spare)
		}
	}

	return nil
}
