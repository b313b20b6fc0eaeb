// Package remedy has the advice for a member that needs a reset, which several packages give.
package remedy

// ResetSteps returns the steps with which the stopped node id joins its cluster again as a new member. They begin with a
// check, because the join removes the member of that ID, which may be another machine by now.
func ResetSteps(id string) string {
	return "check in 'todod status' on a member that no other machine has this node's ID, " +
		"run 'todod token --replace " + id + "' there, then 'todod reset --join TOKEN' here, and start the node"
}

// ResetAdvice is ResetSteps for code that does not know the node's ID. offline.Advise puts the ID in.
var ResetAdvice = ResetSteps("ID")

// ResetNeedsLeader follows the advice to reset a damaged member, which cannot know whether the other nodes are damaged too.
const ResetNeedsLeader = "Reset it only while the other nodes have a leader: if they cannot elect one, follow the steps of 'todod recover --help'"
