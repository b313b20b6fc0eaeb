package repair

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/fsm"
	"todod/server/datadir/offline"
)

// VerifyCommand returns 'todod verify', which checks a backup or, without an argument, a stopped node's folder.
func VerifyCommand() *cobra.Command {
	var conn cli.Connection
	var data, id string
	cmd := &cobra.Command{
		Use: "verify [FILE]", Short: "check a backup, or the folder of a stopped node",
		Long: `verify checks the backup FILE, or standard input for -, and prints what is in it. It exits with 1 if the
backup is damaged, incomplete, or of a newer todod.

Without FILE it checks the folder of a stopped node: its log and its replica. It changes nothing and exits
with the code that the node would exit with: 70 if its data diverged, 73 if the folder would be refused,
74 if the replica is damaged, 78 if the log is damaged. It exits with 1 if the node runs.`,
		Example: "  todod verify lists.backup\n  zstd -dc lists.backup.zst | todod verify -\n  todod verify --data ./data --id n1",
		Args:    cobra.MaximumNArgs(1),
	}
	conn.AddOutput(cmd)
	addFolderFlags(cmd, &data, &id)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := conn.Check(); err != nil {
			return err
		}
		if len(args) == 0 {
			return verifyFolder(cmd, &conn, findData(data, operator.PackageData), id)
		}
		in, size, err := operator.OpenBackup(cmd, args[0])
		if err != nil {
			return err
		}
		defer in.Close()
		info, err := fsm.CheckBackup(io.TeeReader(cli.Interruptible(cmd, in), operator.Progress(cmd, size)))
		cli.EndProgress(cmd.ErrOrStderr())
		if err != nil {
			return fmt.Errorf("%s: %w", args[0], err)
		}
		if conn.JSON() {
			return cli.PrintJSON(cmd.OutOrStdout(), info)
		}
		keys := fmt.Sprint(info.Keys)
		if cli.Terminal(cmd.OutOrStdout()) {
			keys += " of recent requests (Idempotency-Key); the keys of to-dos are stored with the to-dos"
		}
		return cli.Table(cli.Fit(cmd.OutOrStdout()), [][]string{
			{"backup", operator.DescribeBackup(info)},
			{"trash", cli.Count(info.Trash, "to-do", "to-dos") + ", " + cli.Count(info.Traces, "change", "changes") + " in histories"},
			{"keys", keys},
			{"cluster", fmt.Sprintf("%s, epoch %d", info.ClusterID, info.Epoch)},
			{"made", fmt.Sprintf("%s by %s, todod %s", time.UnixMilli(info.Made).UTC().Format(time.RFC3339), info.Node, info.Program)},
			{"state", fmt.Sprintf("log entry %d, chain %s, set %s", info.Index, info.Chain, info.Set)},
			{"sha256", info.Hash},
			{"needs", fmt.Sprintf("cluster version %d", max(info.Needs, 1))}, // 0 stands for any version
		})
	}
	return cmd
}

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
	operator.UseFolderSocketInHints(cmd, data, id)
	folder, err := offline.Verify(data, id)
	if err != nil {
		return operator.WithExitCode(err)
	}
	report := folderReport{
		ID:      folder.ID,
		Group:   folder.ClusterID,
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
