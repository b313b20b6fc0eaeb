package consensus

import "context"

type principalKey struct{}

// WithPrincipal returns a context whose changes of the members and join tokens are made by a principal, as in machine.Command.
func WithPrincipal(ctx context.Context, principal string) context.Context {
	return context.WithValue(ctx, principalKey{}, principal)
}

// principalOf returns the principal of WithPrincipal, or "" for the cluster itself.
func principalOf(ctx context.Context) string {
	principal, _ := ctx.Value(principalKey{}).(string)
	return principal
}
