package assistant

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"todod/httpapi/api"
)

// maxGivenRevs limits the revs whose epoch is remembered. The oldest are forgotten first.
const maxGivenRevs = 100_000

// givenRevs has the revs that the tools have returned. After a recovery or a restore, the same rev may name another change.
type givenRevs struct {
	mu  sync.Mutex
	all []givenRev // oldest first
}

type givenRev struct {
	rev   uint64
	epoch string
}

func (g *givenRevs) add(rev uint64, epoch string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.all = append(g.all[max(0, len(g.all)+1-maxGivenRevs):], givenRev{rev, epoch})
}

// epochOf returns the epoch in which a rev was last returned, or "" if that is not known.
func (g *givenRevs) epochOf(rev uint64) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, given := range slices.Backward(g.all) {
		if given.rev == rev {
			return given.epoch
		}
	}
	return ""
}

// epoch returns the epoch of the cluster's data, which is the first part of an ETag.
func (t *mcpTools) epoch(ctx context.Context, opt api.ReadOptions) (string, error) {
	_, meta, err := t.client.Lists(ctx, "", 1, "", opt)
	first, _, _ := strings.Cut(strings.TrimLeft(meta.ETag, `W/"`), ".")
	return first, err
}

// rememberEpoch notes the epoch of a rev that a tool returns.
func (t *mcpTools) rememberEpoch(ctx context.Context, rev uint64) {
	if rev != 0 {
		epoch, _ := t.epoch(ctx, api.ReadOptions{Consistency: "stale", MinIndex: rev}) // the change is stored even if this fails
		t.given.add(rev, epoch)
	}
}

// checkEpoch refuses a rev that a tool returned in another epoch.
func (t *mcpTools) checkEpoch(ctx context.Context, rev uint64) error {
	then := t.given.epochOf(rev)
	if then == "" {
		return nil
	}
	now, err := t.epoch(ctx, api.ReadOptions{})
	if err == nil && now != then {
		return fmt.Errorf(
			"rev %d is from before a recovery or a restore, and cannot be undone: read the entry, and change it back if needed", rev)
	}
	return err
}

// writeResult returns the result of a write, and remembers its rev. e is nil for a deletion.
func (t *mcpTools) writeResult(ctx context.Context, e *api.Entry, meta api.Meta, remarks []string) writeOutput {
	t.rememberEpoch(ctx, meta.Rev)
	if e != nil {
		e = withETag(*e, meta)
		if t.localize(ctx, e) != nil {
			remarks = append(remarks, "the time is shown in the zone of the list: get_entry gives it in the user's")
		}
	}
	return writeOutput{meta.Rev, e, remarks}
}
