package demo

// This file names the entries that the cluster writes for itself, and says what they are for.

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"todod/cmd/todod/internal/logtable"
	"todod/httpapi/api"
)

// clusterCommands has a short name and the purpose of each key of api.RaftEntry.ClusterCommands.
var clusterCommands = map[string]struct{ name, purpose string }{
	"term":    {"new term", "A new leader records that its term has begun. It takes writes once this is applied."},
	"session": {"session", "A node opens a session, so that the cluster recognises a write that arrives twice."},
	"member":  {"member", "It records a node's ID and addresses, so that every node can reach it."},
	"version": {"version", "It raises the cluster's version, so that all nodes begin to use newer rules at the same index."},
	"secret":  {"secret", "It stores a secret that all nodes need, such as the key that signs notifications."},
	"mark":    {"hash check", "Each node hashes its data at this index, and the nodes compare their hashes."},
	"sweep":   {"sweep", "It frees the space of deleted lists."},
	"purge":   {"purge", "It deletes trash and history that are too old."},
}

// isClusterEntry reports whether the cluster wrote an entry for itself, so that it holds no write of a user.
func isClusterEntry(e api.RaftEntry) bool {
	userCommands := 0
	for _, count := range e.Operations {
		userCommands += count
	}
	for _, count := range e.ClusterCommands { // these are among the operations, as "other"
		userCommands -= count
	}
	return userCommands == 0
}

// entryName returns a few words about an entry. Unlike logtable.Kind, it names the cluster's own commands.
func entryName(e api.RaftEntry) string {
	if !isClusterEntry(e) {
		return logtable.Kind(e)
	}
	var names []string
	for _, command := range slices.Sorted(maps.Keys(e.ClusterCommands)) {
		names = append(names, clusterCommands[command].name)
	}
	return cmp.Or(strings.Join(names, ", "), logtable.Kind(e))
}

// entryPurpose says what an entry is for, in a sentence or two.
func entryPurpose(e api.RaftEntry) string {
	switch {
	case !isClusterEntry(e):
		return "A user's write."
	case e.Kind == "noop":
		return "A new leader appends this empty entry. When it is committed, so are all entries before it."
	case e.Kind == "configuration":
		return "It changes the members, and names those that vote. A node joins without a vote, and gets one in a later entry."
	}
	var purposes []string
	for _, command := range slices.Sorted(maps.Keys(e.ClusterCommands)) {
		purposes = append(purposes, clusterCommands[command].purpose)
	}
	return strings.Join(purposes, " ")
}
