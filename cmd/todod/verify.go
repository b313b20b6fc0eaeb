package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/server/datadir/offline"
)

// folderReport describes an undamaged folder.
type folderReport struct {
	ID      string `json:"id"`
	Group   string `json:"group"`
	State   string `json:"state"`
	Term    uint64 `json:"term"`
	First   uint64 `json:"first_index"` // first log index; 0 if the log is empty
	Last    uint64 `json:"last_index"`
	Applied uint64 `json:"applied"` // as of the replica's last flush
	Rev     uint64 `json:"rev"`
	Chain   string `json:"chain"`
	Set     string `json:"set"`
}

// verifyFolder checks the folder of a stopped node.
func verifyFolder(cmd *cobra.Command, conn *cli.Connection, data, id string) error {
	useFolderSocketInHints(cmd, data, id)
	folder, err := offline.Verify(data, id)
	if err != nil {
		return withExitCode(err)
	}
	report := folderReport{
		ID:      folder.ID,
		Group:   folder.Group,
		State:   folder.Phase,
		Term:    folder.Term,
		First:   folder.FirstIndex,
		Last:    folder.LastIndex,
		Applied: folder.Replica.Index,
		Rev:     folder.Replica.Rev,
		Chain:   folder.Replica.Chain,
		Set:     folder.Replica.Set,
	}
	if conn.JSON() {
		return cli.PrintJSON(cmd.OutOrStdout(), report)
	}
	log := "no entry"
	if report.First > 0 {
		log = fmt.Sprintf("entries %d to %d", report.First, report.Last)
	}
	return cli.Table(cmd.OutOrStdout(), [][]string{
		{"node", fmt.Sprintf("%s, %s, cluster %s", report.ID, report.State, report.Group)},
		{"log", fmt.Sprintf("%s, term %d: sound", log, report.Term)},
		{"replica", fmt.Sprintf("up to log entry %d, rev %d: sound", report.Applied, report.Rev)},
		{"state", fmt.Sprintf("chain %s, set %s", report.Chain, report.Set)},
	})
}
