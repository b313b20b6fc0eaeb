package datadir

import (
	"fmt"

	"todod/server/nodeerr"
)

// RecoverFromAdvice returns the steps for a cluster that has no majority without an old copy. atOld is "here" or such as "on n1".
// The steps name the good node, because an old copy that has elected itself may have the highest term.
func RecoverFromAdvice(good, atOld string) string {
	return fmt.Sprintf("stop the copy and then the other nodes, run 'todod recover' on %[2]s, and start %[2]s. "+
		"Then run 'todod token' on %[2]s, and 'todod recover --join TOKEN --non-voter' %[1]s, which keeps the old files. "+
		"With more than two machines, see 'todod recover --help' first", atOld, good)
}

// OldSoleVoter returns why a node with State.OlderThan does not run.
func OldSoleVoter(id, witness string) *nodeerr.Exit {
	return nodeerr.Exitf(nodeerr.ExitFolderRefused,
		"the data folder of node %[1]s is an old copy, and %[2]s has writes that it lacks: start %[1]s from its newest folder, "+
			"if that still exists. Otherwise, if 'todod status' on %[2]s shows no leader, %[3]s. "+
			"If %[2]s has a leader, keep a copy of this folder, and see 'todod reset --help'",
		id, witness, RecoverFromAdvice(witness, "here"))
}
