package server

import (
	"context"
	"strings"
	"sync"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/nodeerr"
)

// errSignedOut and errNotAdmin refuse requests in a cluster with accounts.
var (
	errSignedOut = nodeerr.Refuse(nodeerr.SignedOut, "sign in first: this cluster has accounts")
	errNotAdmin  = nodeerr.Refuse(nodeerr.Forbidden, "only an admin may do that")
)

// ChangeAccounts makes the cluster apply a command that is not on to-dos. Despite the name, it also carries chunks, alerts and
// settings. Errors are those of Write; a refusal is in Result.Code.
func (n *Node) ChangeAccounts(ctx context.Context, cmd fsm.AccountCommand, principal string) (fsm.Result, error) {
	return n.write(ctx, cmd.Command(principal), "", 0)
}

// hasAccounts reports whether this node knows that its cluster has accounts.
func (n *Node) hasAccounts() bool {
	g := n.group()
	return g != nil && g.replica.HasAccounts()
}

// processName returns the name of a list's process. The name includes the owner, because list names are only unique per person. It
// returns "" if this replica does not know the principal yet. The command then bypasses the list processes.
func (g *group) processName(list, principal string) (name string) {
	if list == "" || principal == "" {
		return list
	}
	isOwnList := !strings.Contains(list, "/") // another person's list is named OWNER/LIST
	if prefix, known := g.owners.prefixOf(principal); known && isOwnList {
		return prefix + list
	}
	hasAccounts := g.replica.HasAccounts()
	_ = g.replica.Read(func(v *fsm.View) { // Config.Fatal receives the error
		// The stored name includes the owner. A principal without any right to the list gets no name.
		if v.As(principal, g.now()) && v.May(list) != todo.NoRight {
			name = v.Stored(list)
		}
	})
	// Cache the owner's prefix, which saves a read for each write. A replica without accounts may only be behind, so
	// its prefix could be wrong.
	if isOwnList && name != "" && hasAccounts {
		g.owners.add(principal, strings.TrimSuffix(name, list))
	}
	return name
}

// owners caches the prefix of each principal's stored list names, which saves a replica read per write. It only serves to name
// list processes and grants no rights.
type owners struct {
	mu       sync.Mutex
	prefixes map[string]string
}

func (o *owners) prefixOf(principal string) (prefix string, known bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	prefix, known = o.prefixes[principal]
	return prefix, known
}

func (o *owners) add(principal, prefix string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.prefixes == nil || len(o.prefixes) >= maxOwners {
		o.prefixes = map[string]string{}
	}
	o.prefixes[principal] = prefix
}

// adminError converts the refusal of an admin-only command into an error.
func adminError(res fsm.Result, err error) error {
	switch {
	case err != nil || res.Code == todo.OK:
		return err
	case res.Code == fsm.SignedOut:
		return errSignedOut
	}
	return errNotAdmin
}
