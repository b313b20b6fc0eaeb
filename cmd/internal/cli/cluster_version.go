package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"todod/httpapi/api"
)

// AtVersion reports whether the cluster is known to be at this version or above. Older nodes refuse newer request fields.
func AtVersion(ctx context.Context, c *api.Client, version uint64) bool {
	current, err := c.ClusterVersion(ctx)
	return err == nil && current >= version
}

// Feature describes a part of a command that older clusters lack.
type Feature struct {
	Name    string // the subject of the message, in the singular, as in "snoozing"
	Exit    int    // the exit code on an older cluster; 0 stands for Failed
	Instead string // what works on an older cluster, as in "use 'todo edit'"; optional
}

// NeedVersion fails if the cluster is below a version, or cannot be asked. Older nodes would only say that they lack a route or a field.
func NeedVersion(ctx context.Context, c *api.Client, version uint64, f Feature) error {
	current, err := c.ClusterVersion(ctx)
	if err != nil || current >= version {
		return err
	}
	text := fmt.Sprintf("%s needs version %d of the cluster, which is at %d: run a newer todod on every node first, without --hold-version", f.Name, version, current)
	if f.Instead != "" {
		text += ", or " + f.Instead
	}
	return &Error{cmp.Or(f.Exit, Failed), errors.New(text)}
}
