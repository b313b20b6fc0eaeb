package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"todod/fsm/todo"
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

// NeedFields refuses a patch with a field that the cluster is too old for.
func NeedFields(ctx context.Context, c *api.Client, p *api.EntryPatch) error {
	for _, f := range slices.Backward(todo.FieldTable) { // the newest first
		if f.Set&todo.KeptFields != 0 && !reflect.ValueOf(api.Field(p, f.Name)).Elem().IsNil() {
			return NeedVersion(ctx, c, uint64(f.Since), Feature{Name: "the field " + f.Name, Exit: Conflict})
		}
	}
	return nil
}
