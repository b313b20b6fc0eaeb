package datadir

import (
	"encoding/json"
	"os"
	"path/filepath"

	"todod/server/nodeerr"
)

// HoldsLostWrites reports whether the folder is fenced because a leader lacked writes that the folder has.
func (f *Folder) HoldsLostWrites() bool {
	var fence struct {
		LostWrites json.RawMessage `json:"lost_writes"`
	}
	b, err := os.ReadFile(filepath.Join(f.Dir, FenceFile))
	return err == nil && json.Unmarshal(b, &fence) == nil && fence.LostWrites != nil
}

// LostWritesAdvice is the way to the writes in a folder for which HoldsLostWrites is true.
const LostWritesAdvice = "copy the folder to a machine without a network, run 'todod recover' on the copy, start it, " +
	"and save the lists with 'todo export --all lists.zip'"

// LostWrites returns why a node whose folder holds lost writes does not run.
func LostWrites(id string) *nodeerr.Exit {
	return nodeerr.Exitf(nodeerr.ExitFenced, "the folder of node %s holds acknowledged writes that the other nodes lack, so keep it. "+
		"To get them out, %s", id, LostWritesAdvice)
}
