package consensus

import "context"

// OpenSession opens the client session of this process now, unless it is open. Otherwise the first write does that.
func (g *Group) OpenSession(ctx context.Context) error {
	ctx, cancel := g.withRequestTimeout(ctx)
	defer cancel()
	return g.openSession(ctx)
}
