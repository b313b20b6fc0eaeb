package datadir

import (
	"fmt"

	"todod/server/advice"
	"todod/server/nodeerr"
)

// RecoverFromAdvice returns the steps for a cluster that has no majority without an old copy. atOld is "here" or such as "on n1".
// The operator chooses the folder, because each may have acknowledged writes that the other lacks.
func RecoverFromAdvice(good, atOld string) advice.Steps {
	return advice.Steps{
		"Stop the copy and then the other nodes. With more than two machines, see 'todod recover --help' first",
		"Choose a folder. Both may have writes of their own, so compare the last write in 'todod recover --show' on each machine. " +
			"To keep the copy's folder, exchange the two machines in the next steps",
		fmt.Sprintf("To keep the folder of %[1]s, run 'todod recover' on %[1]s, and start %[1]s", good),
		"Run 'todod token' on " + good,
		"Run 'todod recover --join TOKEN --non-voter' " + atOld + ", which keeps the old files. " +
			"The manual's page Members says how to bring over the other folder's to-dos",
	}
}

// OldSoleVoter returns why a node with State.OlderThan does not run.
func OldSoleVoter(id, witness string) *nodeerr.Exit {
	return nodeerr.Exitf(nodeerr.ExitFolderRefused,
		"the data folder of node %[1]s is an old copy, and %[2]s has log entries that it lacks: start %[1]s from its newest folder, "+
			"if that still exists. Otherwise run 'todod status' on %[2]s. "+
			"If %[2]s has a leader, keep a copy of this folder for its own writes, and see 'todod reset --help'. If it shows no leader: %[3]s",
		id, witness, RecoverFromAdvice(witness, "here"))
}
