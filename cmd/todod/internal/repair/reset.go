package repair

import (
	"fmt"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/cmd/todod/internal/setup"
	"todod/fsm"
	"todod/server/advice"
	"todod/server/datadir"
	"todod/server/datadir/offline"
	"todod/server/raft/joining"
	"todod/server/raft/joining/jointoken"
)

const resetHelp = `reset is for a machine whose node was removed, is an old copy or has a damaged folder. It renames the node's
folder to ID+before-reset-1 and deletes nothing. To let the node join its cluster again:

1. Check that 'todod status' on a member shows a leader, and that no other machine has the node's ID.
2. Run 'todod token --replace ID' there. Leave out --replace if the cluster was recovered without this node.
3. Stop the node, and run 'todod reset --join TOKEN' on its machine.
4. Start the node within an hour.

The node keeps its ID, its addresses and its role. It answers 503 until it has joined, so clients use the other nodes.
If the cluster refuses the token, repeat the steps with a new one. reset ignores TODOD_JOIN.

With --empty, the node starts as a new, empty cluster. Run 'todod remove ID' on a member of its old cluster before you start it.
Otherwise it refuses writes until you have done that, and have restarted it. An only node, and one that has left its cluster,
need neither flag. The only node of a cluster keeps its lists with 'todod recover' instead.
To undo a reset, stop the node and put the old folder in the place of the new one.`

// resetFlags are the flags of todod reset.
type resetFlags struct {
	data, id string
	token    string // of --join
	nonVoter bool
	empty    bool
	yes      bool
	conn     cli.Connection
}

// ResetCommand returns 'todod reset', which renames a stopped node's folder so that the node starts empty.
func ResetCommand() *cobra.Command {
	var f resetFlags
	cmd := &cobra.Command{
		Use: "reset", Short: "move the folder of a stopped node aside, so that the machine can join again",
		Long: resetHelp,
		Example: `  sudo todod reset --join todod1-mfrggzdf...
  todod reset --join todod1-mfrggzdf... --data ./data --id n3 --yes`,
		Args: cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}
	fs := cmd.Flags()
	addFolderFlags(cmd, &f.data, &f.id)
	f.conn.AddOutput(cmd)
	fs.StringVar(&f.token, "join", "", "join the cluster with this `TOKEN` at the next start")
	fs.BoolVar(&f.nonVoter, "non-voter", false, "with --join: join without a vote (default the role that the node had)")
	fs.BoolVar(&f.empty, "empty", false, "start as a new, empty cluster, although the folder names other members")
	fs.BoolVarP(&f.yes, "yes", "y", false, "do not ask")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := f.check(cmd); err != nil {
			return err
		}
		f.data = findData(f.data, operator.PackageData)
		if cli.Given(fs.Lookup("join")) { // TODOD_JOIN is meant for serve
			return f.rejoin(cmd)
		}
		return f.moveAside(cmd)
	}
	return cmd
}

// check validates the flags.
func (f *resetFlags) check(cmd *cobra.Command) error {
	if err := f.conn.Check(); err != nil {
		return err
	}

	if cli.Given(cmd.Flag("join")) {
		if f.empty {
			return cli.UsageError("--join and --empty exclude each other: give one of them")
		}
		if _, err := jointoken.Parse(f.token); err != nil {
			return cli.UsageError("--join: %w", err)
		}
	} else if cli.Given(cmd.Flag("non-voter")) {
		return cli.UsageError("--non-voter needs --join")
	}

	canAsk := cli.Terminal(cmd.InOrStdin()) && cli.Terminal(cmd.ErrOrStderr())
	if !f.yes && !canAsk {
		return cli.UsageError("reset asks before it changes anything, and there is no terminal: add --yes")
	}
	return nil
}

// moveAside is a reset without --join.
func (f *resetFlags) moveAside(cmd *cobra.Command) error {
	stored, _ := offline.Inspect(f.data, f.id) // nil if the files are too damaged
	folder, err := datadir.OpenToReset(f.data, f.id)
	if err != nil {
		return operator.WithExitCode(err)
	}
	defer folder.Close()
	operator.UseFolderSocketInHints(cmd, f.data, folder.ID)

	if !f.empty && hasOtherMembers(&folder.State, stored) { // its clients would write to an empty cluster
		return cli.UsageError("the cluster of %s has other members, so nothing was changed. To join it again, add --join TOKEN, "+
			"as 'todod reset --help' says. To start as a new, empty cluster, whose writes the others never get, add --empty", folder.ID)
	}

	warning := folder.Dir + " will be moved aside, and this machine will start without its lists and without a cluster."
	if err := f.confirm(cmd, folder, warning); err != nil {
		return err
	}
	aside, err := folder.MoveAside()
	if err != nil {
		return operator.WithExitCode(err)
	}
	return operator.PrintResult(cmd, &f.conn, map[string]string{"id": folder.ID, "aside": aside},
		"the old files are in %s. %s", aside, cli.Hint(cmd, afterReset(&folder.State)))
}

// hasOtherMembers reports whether a stopped node belongs to a cluster with other nodes, or is joining one. stored may be nil.
func hasOtherMembers(state *datadir.State, stored *offline.Info) bool {
	if state.Phase == datadir.Removed {
		return false
	}
	if len(state.Peers)+len(state.Targets) > 0 {
		return true
	}
	return stored != nil && !stored.Sole() // the replica and the log know the members if node.json is damaged
}

// rejoin is a reset with --join. It also takes a node that was just reset, or that still waits to join.
func (f *resetFlags) rejoin(cmd *cobra.Command) error {
	stored, _ := offline.Inspect(f.data, f.id) // nil if the files are too damaged, or were moved aside already
	folder, err := datadir.OpenToRejoin(f.data, f.id)
	if err != nil {
		return operator.WithExitCode(err)
	}
	defer folder.Close()
	operator.UseFolderSocketInHints(cmd, f.data, folder.ID)

	if !cmd.Flags().Changed("non-voter") {
		f.nonVoter = wasNonVoter(&folder.State, stored)
	}
	member := joining.Addrs(f.token)[0]
	warning := fmt.Sprintf("%s will start without its lists, and get those of the cluster of %s.", folder.ID, member)
	if err := f.confirm(cmd, folder, warning); err != nil {
		return err
	}
	aside, err := folder.Rejoin(f.token, f.nonVoter, setup.AddressFiles)
	if err != nil {
		return operator.WithExitCode(err)
	}

	role := "voter"
	if f.nonVoter {
		role = "non-voter"
	}
	text := cli.Hintf(cmd, "%s joins the cluster of %s as a %s when you start it, and 'todod status' then shows it", folder.ID, member, role)
	if aside != "" {
		text += "; the old files are in " + aside
	}
	return operator.PrintResult(cmd, &f.conn, map[string]string{"id": folder.ID, "aside": aside}, "%s", text)
}

// wasNonVoter returns the role that a stopped node had. Its row in the replica decides. node.json has the role too, for
// a node that was removed or whose replica is damaged. stored may be nil.
func wasNonVoter(state *datadir.State, stored *offline.Info) bool {
	if stored != nil {
		if row, known := stored.Members[state.ID]; known && row.Folder == stored.Folder && row.Status != fsm.Removed {
			return row.Status == fsm.NonVoter
		}
	}
	return state.WasNonVoter || state.NonVoter
}

// confirm says if the folder has writes that no other node has, and asks the operator unless --yes is set.
func (f *resetFlags) confirm(cmd *cobra.Command, folder *datadir.Folder, warning string) error {
	if folder.HoldsLostWrites() {
		fmt.Fprintf(cmd.ErrOrStderr(), "todod: this folder holds acknowledged writes that the other nodes lack, "+
			"so do not delete it. To get them out, %s\n", datadir.LostWritesAdvice)
	}
	if f.yes {
		return nil
	}
	return operator.Confirm(cmd, warning)
}

// afterReset returns the operator's next steps after a reset without --join of a folder with this state. Another machine
// may have taken the node's ID since, so the advice to replace the node begins with a check.
func afterReset(state *datadir.State) string {
	const joinOther = "To join another cluster, or with other addresses, start the node first, and run 'todod join TOKEN' here. "
	replace := "Run 'todod token --replace " + state.ID + "' on a member"
	switch {
	case state.Phase == datadir.Member && len(state.Peers)+len(state.Targets) == 0: // the node knew of no other node
		return "If this was the only node, start it as a new, empty cluster, and 'todod restore FILE' brings back a backup. " + joinOther +
			"If its cluster runs on other machines, and 'todod status' there shows " + state.ID + " as down: " + joinSteps(replace)
	case len(state.Successors) > 0: // the cluster was recovered without this node
		return "To join the recovered cluster: " + joinSteps("Run 'todod token' on "+state.Successors[0].Node)
	}

	check := fmt.Sprintf("First run 'todod status' on a member. If %s is alive there, or another machine has taken its place, "+
		"skip the other steps: leave this node off, or start it with another --id and join with a plain token", state.ID)
	steps := joinSteps(check, replace+". Leave out --replace if the cluster was recovered without this node")
	if state.OlderThan != "" { // that node has writes which this folder lacks
		return fmt.Sprintf("Both those files and %[1]s may have writes of their own. "+
			"To go on with the old files, put them back, and see 'todod recover --help'. "+
			"To go on with %[1]s if it has no leader, stop it, run 'todod recover' on %[1]s, and start it. "+
			"%[2]sOnce %[1]s has a leader: %[3]s", state.OlderThan, joinOther, steps)
	}
	return joinOther + "To join the same cluster again: " + steps
}

// joinSteps returns the steps that get a token, followed by those that use it.
func joinSteps(getToken ...string) string {
	return append(advice.Steps(getToken), "Run 'todod reset --join TOKEN' here", "Start the node here").String()
}
