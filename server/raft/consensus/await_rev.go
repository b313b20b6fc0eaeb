package consensus

import (
	"context"

	"todod/server/nodeerr"
)

// AwaitRev waits up to Config.RequestTimeout until this node has applied the revision rev of the data.
func (g *Group) AwaitRev(ctx context.Context, rev uint64) error {
	_, appliedRev := g.replica.Applied()
	if rev <= appliedRev {
		return nil
	}
	ctx, cancel := g.withRequestTimeout(ctx)
	defer cancel()
	if g.isLostRev(ctx, rev) { // it will never come, and the replica has all that the cluster has
		return nil
	}
	// A follower learns from the leader's next heartbeat that an entry is committed. A round of readIndex tells it at once.
	g.readIndex.join()
	if err := g.replica.WaitRev(ctx, rev); err != nil {
		_, appliedRev = g.replica.Applied()
		return nodeerr.Refuse(nodeerr.Behind,
			"this node has applied rev %d, not yet %d: try again, or ask another node", appliedRev, rev).WithLeader(g.LeaderID())
	}
	return nil
}

// isLostRev reports whether a rev is far above the newest of a cluster that has skipped revs. Such a rev is from before the only
// voter was restored from an image.
func (g *Group) isLostRev(ctx context.Context, rev uint64) bool {
	isFarAhead := func() bool {
		window, _ := g.replica.Window()
		return rev > window.Rev+maxRevsAhead && window.Skipped(rev)
	}
	return isFarAhead() && g.AwaitReadIndex(ctx) == nil && isFarAhead()
}
