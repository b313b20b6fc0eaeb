package cli

import (
	"context"

	"todod/httpapi/api"
)

// AtVersion reports whether the cluster is known to be at this version or above. Older nodes refuse newer request fields.
func AtVersion(ctx context.Context, c *api.Client, version uint64) bool {
	current, err := c.ClusterVersion(ctx)
	return err == nil && current >= version
}
