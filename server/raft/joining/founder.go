package joining

import (
	"errors"
	"fmt"
	"slices"

	"todod/server/raft/peer"
)

// Founder is a node of --join that takes part in bootstrapping a cluster, with its answer.
type Founder struct {
	Addr string
	peer.Identity
	Answer
	Err error
}

// Obstacle returns why the caller cannot create a cluster with f, or "" if it can. id, expect and ids are the caller's ID, its
// --bootstrap-expect and the IDs that it sees. before holds the nodes at earlier addresses.
// minVersion is the lowest cluster version at which the caller serves.
func (f Founder) Obstacle(id string, expect int, minVersion uint64, ids []string, before []Founder) string {
	sameIDIndex := slices.IndexFunc(before, func(b Founder) bool { return b.Node == f.Node && b.Folder != f.Folder && b.Err == nil })
	switch {
	case errors.Is(f.Err, errOtherSecret):
		return "it has another --secret-file"
	case f.Err != nil:
		return "it does not answer"
	case f.Node == id:
		return fmt.Sprintf("it has the same --id as this node, %s", f.Node)
	case sameIDIndex >= 0:
		return fmt.Sprintf("it has the same --id as the node at %s, %s", before[sameIDIndex].Addr, f.Node)
	case f.MaxVersion < minVersion:
		return "it runs an older todod: upgrade it first"
	case f.Expect != expect:
		return fmt.Sprintf("it has --bootstrap-expect %d, and this node %d", f.Expect, expect)
	case len(ids) > expect:
		return fmt.Sprintf("--join leads to more nodes than --bootstrap-expect: %s", ids)
	case !slices.Equal(f.Sees, ids):
		return fmt.Sprintf("it sees the nodes %s, and this node %s: give all nodes the same --join", f.Sees, ids)
	}
	return ""
}
