// Package remedy has the advice for a member that needs a reset, which several packages give.
package remedy

import "todod/server/advice"

// AnyID stands for the node's ID in code that does not know it. offline.Advise puts the ID in.
const AnyID = "ID"

// ResetAdvice is ResetSteps for AnyID.
var ResetAdvice = ResetSteps(AnyID)

// ResetSteps returns the steps with which the stopped node id joins its cluster again as a new member. They begin with a
// check, because the join removes the member of that ID, which may be another machine by now.
func ResetSteps(id string) advice.Steps {
	return advice.Steps{
		"Check in 'todod status' on a member that no other machine has this node's ID",
		TokenStep(id),
		"Run 'todod reset --join TOKEN' here",
		"Start the node here",
	}
}

// TokenStep is the step of ResetSteps that names the node.
func TokenStep(id string) string { return "Run 'todod token --replace " + id + "' on that member" }

// ResetStepsAfterDamage is ResetSteps for a damaged member, which cannot know whether the other nodes are damaged too.
func ResetStepsAfterDamage(id string) advice.Steps {
	steps := ResetSteps(id)
	steps[0] += ", and that a node leads: if none is elected, follow 'todod recover --help' instead"
	return steps
}

// ResetStepsForRoom is ResetSteps for a member whose disk cannot hold two replicas. A service manager restarts such a node.
// Its old folder may be deleted only while the others have a leader, which has every acknowledged write.
func ResetStepsForRoom(id string) advice.Steps {
	return advice.Steps{
		"Check in 'todod status' on a member that a node leads, and that no other machine has this node's ID",
		"Stop the node here, so that nothing restarts it",
		TokenStep(id),
		"Run 'todod reset --join TOKEN' here",
		"Delete the folder with the old files, which that command names",
		"Start the node here",
	}
}
