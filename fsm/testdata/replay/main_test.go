package fsm

import (
	"encoding/gob"
	"log"
	"os"
	"testing"
)

// TestMain replays the log on standard input in the current folder. TestSameResultsAsRelease compiles this file into
// a release, so the unexported names here are those of that release.
func TestMain(*testing.M) {
	var input replayInput
	if err := gob.NewDecoder(os.Stdin).Decode(&input); err != nil {
		log.Fatal(err)
	}
	if err := replayLog(".", input, setSmallLimits, os.Stdout); err != nil {
		log.Fatal(err)
	}
}

// setSmallLimits sets the same limits as newRandomLog, as far as the release has them.
func setSmallLimits(r *Replica) {
	r.limits.trash = 12
	r.limits.tracesPerEntry = 8
	r.limits.historyBytes = 20_000
	r.limits.keys = 25
	r.limits.minChanges = 20
	r.limits.changeBytes = 100_000
	r.limits.trashBytes = 3 * ChunkSize
}
