package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/fsm"
	"todod/httpapi/api"
	"todod/server/advice"
	"todod/server/datadir"
	"todod/server/datadir/offline"
	"todod/server/raft/joining"
	"todod/server/raft/peer"
)

// recoverFlags are the flags of todod recover.
type recoverFlags struct {
	data, id   string
	show       bool
	join       []string
	nonVoter   bool
	yes        bool
	acceptLoss bool
	conn       cli.Connection
}

// RecoverCommand returns 'todod recover', which works on the folder of a stopped node. It shows the folder (--show),
// prepares it to join a recovered cluster (--join), or makes it a new cluster of one.
func RecoverCommand() *cobra.Command {
	var f recoverFlags
	cmd := &cobra.Command{
		Use: "recover", Short: "rebuild a cluster that lost the majority of its nodes",
		Long: `recover is for a cluster whose majority is lost or damaged. If enough nodes can be brought back, do that
instead: only a majority is sure to have every acknowledged write. First run 'todod status' on each machine.
If one of them shows a leader, there is nothing to recover.

1. Stop all nodes that are left, and run recover --show on each.

2. Choose the node with the highest last term, and among equal terms the highest last index. Run
recover there. It turns the node into a new cluster of one, with the data that it has. Start it.
If one node ran on an old copy of its folder, terms prove nothing, and both folders may have writes
of their own. Compare their last writes, and choose either. The manual's page Members says how to
bring over the other folder's to-dos.
Where TODOD_JOIN is set, as in a container, run recover --join= with nothing after the sign.

3. Run 'todod token' there. Run recover --join TOKEN on each of the others, and start them within
an hour. They join the new cluster.

An old node that comes back later refuses writes once it reaches the new cluster. Until then, a
majority of the old voters still accepts them. The old files are kept in before-recover-1 in the
node's folder. If recover is interrupted, run the same command again.

The only node of a cluster needs just step 2 when one of its files is damaged. If attached files are
lost, or log entries that the replica lacks, recover names them and changes nothing, unless you add
--accept-loss.

The same steps upgrade a cluster whose data folders have format 0.`,
		Example: `  sudo todod recover --show
  sudo todod recover
  sudo todod recover --join todod1-mfrggzdf...
  sudo todod recover --join todod1-mfrggzdf... --non-voter    # the second of two machines`,
		Args: cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}
	fs := cmd.Flags()
	addFolderFlags(cmd, &f.data, &f.id)
	fs.BoolVar(&f.show, "show", false, "print what the folder holds, and change nothing")
	fs.StringSliceVar(&f.join, "join", nil,
		"move the old files aside and join the new cluster with this `TOKEN`; without accounts, HTTP addresses of members work too")
	fs.BoolVar(&f.nonVoter, "non-voter", false,
		"with --join: join without a vote, as the second of two machines (default the role that the node had)")
	fs.BoolVar(&f.yes, "yes", false, "do not ask")
	fs.BoolVar(&f.acceptLoss, "accept-loss", false,
		"continue although attached files are lost, or log entries and with them perhaps acknowledged writes")
	f.conn.AddOutput(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := f.conn.Check(); err != nil {
			return err
		}
		f.data = findData(f.data, operator.PackageData)
		operator.UseFolderSocketInHints(cmd, f.data, f.id)
		joinGiven := cli.Given(fs.Lookup("join"))
		switch {
		case f.show && joinGiven:
			return cli.UsageError("--show changes nothing, so leave out --join")
		case f.nonVoter && len(f.join) == 0:
			return cli.UsageError("--non-voter needs --join: the recovered node is the new cluster's voter")
		case f.show:
			return f.inspect(cmd)
		case len(f.join) > 0:
			if !joinGiven {
				fmt.Fprintln(cmd.ErrOrStderr(), cli.Hint(cmd, joinFromEnv))
			}
			return f.rejoin(cmd)
		}
		return f.createCluster(cmd)
	}
	return cmd
}

// joinFromEnv warns that recover has read a setting that was probably meant for serve.
const joinFromEnv = "TODOD_JOIN is set, and counts as --join. " +
	"To make a new cluster from this node's data instead, run 'todod recover --join='."

// folderJSON describes a data folder for --output json.
type folderJSON struct {
	ID        string       `json:"id"`
	Group     string       `json:"group"`
	Phase     string       `json:"phase"`
	Term      uint64       `json:"term"`
	LastTerm  uint64       `json:"last_term"`
	LastIndex uint64       `json:"last_index"`
	Applied   uint64       `json:"applied"`
	Rev       uint64       `json:"rev"`
	Epoch     uint64       `json:"epoch"`
	Chain     string       `json:"chain"`
	Set       string       `json:"set"`
	Members   []memberJSON `json:"members"`
	Damage    string       `json:"damage,omitempty"`
	LostFrom  uint64       `json:"lost_from,omitempty"`
	LostTo    uint64       `json:"lost_to,omitempty"` // absent beside lost_from if the end of the log is unknown
	LostFiles []string     `json:"lost_files,omitempty"`

	LastWrite       time.Time `json:"last_write,omitzero"`
	UnappliedWrites int       `json:"unapplied_writes,omitempty"` // in the log, and not counted in rev
	SkippedRevs     uint64    `json:"skipped_revs,omitempty"`     // counted in rev, but no writes
	OlderThan       string    `json:"older_than,omitempty"`       // see datadir.State

	lost string // the lost entries and files in words
}

type memberJSON struct {
	ID    string `json:"id"`
	HTTP  string `json:"http"`
	Raft  string `json:"raft"`
	Voter bool   `json:"voter"`
}

// folderJSONOf converts an inspected data folder to the report that recover prints.
func folderJSONOf(folder *offline.Info) folderJSON {
	report := folderJSON{
		ID:        folder.ID,
		Group:     folder.ClusterID,
		Phase:     folder.Phase,
		Term:      max(folder.Term, folder.LastTerm),
		LastTerm:  folder.LastTerm,
		LastIndex: folder.LastIndex,
		Applied:   folder.Replica.Index,
		Rev:       folder.Replica.Rev,
		Epoch:     folder.Replica.Epoch,
		Chain:     folder.Replica.Chain,
		Set:       folder.Replica.Set,
		Members:   []memberJSON{},
		Damage:    folder.Damage(),
		LostFrom:  folder.Lost.From,
		LostTo:    folder.Lost.To,
		LostFiles: folder.LostFiles,
		lost:      folder.Loses(),
		OlderThan: folder.OlderThan,
	}
	report.LastWrite, report.UnappliedWrites = folder.LastWrite()
	report.SkippedRevs = folder.Replica.SkippedRevs

	for _, m := range folder.Servers {
		id := string(m.ID)
		report.Members = append(report.Members, memberJSON{
			ID:    id,
			HTTP:  folder.Members[id].HTTP,
			Raft:  folder.Members[id].Raft,
			Voter: folder.Voter(id),
		})
	}
	return report
}

// table describes the folder for text output.
func (t *folderJSON) table() [][]string {
	rows := [][]string{
		{"node", fmt.Sprintf("%s, %s", t.ID, t.Phase)},
		{"cluster", t.Group},
		{"last entry", fmt.Sprintf("term %d, index %d", t.LastTerm, t.LastIndex)},
		{"term", fmt.Sprint(t.Term)},
		{"applied", fmt.Sprintf("index %d, rev %d, epoch %d", t.Applied, t.Rev, t.Epoch)},
		{"last write", t.lastWriteText()},
		{"hashes", fmt.Sprintf("chain %s, set %s, at index %d", t.Chain, t.Set, t.Applied)},
	}
	for _, m := range t.Members {
		vote := "votes"
		if !m.Voter {
			vote = "no vote"
		}
		rows = append(rows, []string{"member", fmt.Sprintf("%s, %s, http %s, raft %s", m.ID, vote, m.HTTP, m.Raft)})
	}
	if t.OlderThan != "" {
		rows = append(rows, []string{"old copy", "both this folder and that of " + t.OlderThan +
			" may have writes of their own: compare their last writes, and recover either node"})
	}
	if t.Damage != "" {
		rows = append(rows, []string{"damage", t.Damage}, []string{"lost", cmp.Or(t.lost, "nothing")})
	}
	return rows
}

// lastWriteText says when the folder's lists were last changed, and how many writes the folder has.
func (t *folderJSON) lastWriteText() string {
	text := fmt.Sprintf("rev %d", t.Rev)
	if t.SkippedRevs > 0 { // the revs of two folders cannot be compared then
		text = fmt.Sprintf("number %d", t.Rev-t.SkippedRevs)
	}
	if t.UnappliedWrites > 0 {
		text += fmt.Sprintf(" and %d more in the log", t.UnappliedWrites)
	}
	if !t.LastWrite.IsZero() {
		text += ", at " + t.LastWrite.Format(time.RFC3339)
	}
	return text
}

func (f *recoverFlags) inspect(cmd *cobra.Command) error {
	s, err := offline.Inspect(f.data, f.id)
	if err != nil {
		return operator.WithExitCode(err)
	}
	t := folderJSONOf(s)
	if f.conn.JSON() {
		return cli.PrintJSON(cmd.OutOrStdout(), t)
	}
	return cli.Table(cmd.OutOrStdout(), t.table())
}

// createCluster turns the folder of a stopped node into a new cluster of one. It first checks that the old cluster has
// no leader, and asks the user. Afterwards it prints what was lost, and the next steps.
func (f *recoverFlags) createCluster(cmd *cobra.Command) error {
	canAsk := cli.Terminal(cmd.InOrStdin())
	if !f.yes && !canAsk {
		return cli.UsageError("recover asks before it changes anything, and there is no terminal: add --yes")
	}

	folder, err := offline.Inspect(f.data, f.id)
	if err != nil {
		return operator.WithExitCode(err)
	}
	if !folder.Interrupted() { // an interrupted recovery was already confirmed
		if err := checkNoLeader(cmd.Context(), folder); err != nil {
			return err
		}
		// Loses names the log entries and attached files that the recovery would give up. Without --accept-loss such a
		// recovery is refused below, so a question would be pointless.
		lossAccepted := folder.Loses() == "" || f.acceptLoss
		if !f.yes && lossAccepted {
			if err := f.confirm(cmd, folder); err != nil {
				return err
			}
		}
	}

	recovery := &offline.Recovery{AcceptLoss: f.acceptLoss}
	recovered, err := recovery.Do(f.data, f.id, nil)
	if err != nil {
		return operator.WithExitCode(err)
	}

	if folder.Lost.From != 0 { // a range of log entries is lost
		fmt.Fprintf(cmd.ErrOrStderr(), "lost: %s\n", folder.Lost)
	}
	for _, name := range recovery.LostFiles() {
		fmt.Fprintf(cmd.ErrOrStderr(), "lost: %s\n", cli.Safe(name))
	}

	if folder.Sole() { // there are no other nodes that must join again
		// Nothing needed repair, so tell the operator that the recovery has cost no data.
		if !folder.Interrupted() && folder.Damage() == "" && folder.Loses() == "" && !f.conn.JSON() {
			fmt.Fprintf(cmd.ErrOrStderr(), "%s was a cluster of one already, and keeps all its data\n", cli.Safe(folder.ID))
		}
		return f.printResult(cmd, recovered, "%s is a new cluster of one, %s: start it; the old files are in %s",
			recovered.ID, recovered.ClusterID, recovered.Aside)
	}
	steps := advice.Steps{
		"Start the node here",
		"Run 'todod token' here",
		"Run 'todod recover --join TOKEN' on each other node, with --non-voter for the second of two machines",
	}
	return f.printResult(cmd, recovered, "%s is a new cluster of one, %s, and the old files are in %s. To bring the others back: "+steps.String(),
		recovered.ID, recovered.ClusterID, recovered.Aside)
}

// confirm shows the state of the folder and asks for confirmation.
func (f *recoverFlags) confirm(cmd *cobra.Command, folder *offline.Info) error {
	report, out := folderJSONOf(folder), cmd.ErrOrStderr()
	if err := cli.Table(out, report.table()); err != nil {
		return err
	}
	fmt.Fprintf(out, "\nThis turns %s into a new cluster of one, with the data shown above.\n", cli.Safe(folder.ID))
	if !folder.Sole() { // the cluster had other members
		fmt.Fprintln(out, "What only other nodes have is lost. Check that no majority can be brought back, that all other nodes "+
			"are stopped, and that none of them shows a higher last term, or the same term with a higher last index.\n"+
			"If a node ran on an old copy, compare the last writes instead: both folders may have writes of their own.")
	}
	answer, err := cli.Ask(cmd, "Type the name of this node to continue: ")
	if err != nil || strings.TrimSpace(answer) != folder.ID {
		return cli.ErrDeclined
	}
	return nil
}

// rejoin moves the old files aside, so that the node joins the new cluster when it starts.
func (f *recoverFlags) rejoin(cmd *cobra.Command) error {
	targets, err := operator.JoinTargets(f.join)
	if err != nil {
		return err
	}
	addrs := joining.Addrs(targets...)

	folder, err := offline.Inspect(f.data, f.id)
	if err != nil {
		return operator.WithExitCode(err)
	}
	// An interrupted recovery has passed this check already.
	if !folder.Interrupted() {
		if err := checkOtherCluster(cmd.Context(), folder, addrs); err != nil {
			return err
		}
	}

	if !cmd.Flags().Changed("non-voter") { // keep the node's former role
		f.nonVoter = folder.NonVoter || folder.Members[folder.ID].Status == fsm.NonVoter
	}
	recovered, err := (&offline.Recovery{NonVoter: f.nonVoter}).Do(f.data, f.id, targets)
	if err != nil {
		return operator.WithExitCode(err)
	}

	// The old cluster had two members. As two voters, the loss of either would stop writes.
	if !f.nonVoter && len(folder.Servers) == 2 && !f.conn.JSON() {
		fmt.Fprintln(cmd.ErrOrStderr(),
			operator.TwoVoters+" If two are all you have, run this command again with --non-voter before you start the node.")
	}
	if recovered.Aside == "" { // no files were moved
		return f.printResult(cmd, recovered, "%s joins the cluster of %s when you start it", recovered.ID, addrs[0])
	}
	return f.printResult(cmd, recovered, "%s joins the cluster of %s when you start it; the old files are in %s",
		recovered.ID, addrs[0], recovered.Aside)
}

func (f *recoverFlags) printResult(cmd *cobra.Command, done *offline.Recovered, format string, args ...any) error {
	fact := map[string]string{"id": done.ID, "group": done.ClusterID, "aside": done.Aside}
	return operator.PrintResult(cmd, &f.conn, fact, "%s", cli.Hintf(cmd, format, args...))
}

// checkNoLeader asks the other members of a stopped node's cluster, and fails if any knows a leader. The cluster then
// still works, and must not be recovered.
func checkNoLeader(ctx context.Context, folder *offline.Info) error {
	ctx, cancel := context.WithTimeout(ctx, operator.ProbeTimeout)
	defer cancel()

	leaderIDs := make(chan string, len(folder.Members))
	var probes sync.WaitGroup
	for id, m := range folder.Members {
		if id == folder.ID {
			continue
		}
		probes.Go(func() {
			if group, leader := askLeader(ctx, folder, m); group == folder.ClusterID && leader != "" {
				leaderIDs <- leader
			}
		})
	}
	probes.Wait()

	select {
	case id := <-leaderIDs:
		if folder.HoldsLostWrites { // only this folder has some acknowledged writes
			return &cli.Error{
				Code: cli.Conflict,
				Err:  fmt.Errorf("the cluster works without %s, led by %s: %s", folder.ID, id, datadir.LostWritesAdvice),
			}
		}
		if folder.Format0() { // the recovery is an upgrade from the oldest folder format
			return &cli.Error{
				Code: cli.Conflict,
				Err:  fmt.Errorf("the old cluster still takes writes, led by %s: stop all its nodes first", id),
			}
		}
		return &cli.Error{
			Code: cli.Conflict,
			Err: fmt.Errorf("the cluster works without %s, led by %s: there is nothing to recover; start this node again, and do what it says if it exits",
				folder.ID, id),
		}
	default:
		return nil
	}
}

// askLeader returns the cluster and the leader that a member knows, or "" if it does not answer.
func askLeader(ctx context.Context, s *offline.Info, m fsm.Member) (group, leader string) {
	if !s.Format0() {
		who, leader, _ := joining.Identify(ctx, m.Raft)
		return who.ClusterID, leader
	}
	c, err := api.NewClient([]string{m.HTTP}, api.Options{}) // its protocol between nodes is another
	if err != nil {
		return "", ""
	}
	defer c.Close()
	state, _ := c.Cluster(ctx)
	return state.Group, state.Leader
}

// checkOtherCluster checks that the node would join a different cluster than the one in its folder. The first target
// that answers and has a cluster decides.
func checkOtherCluster(ctx context.Context, folder *offline.Info, targets []string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, operator.ProbeTimeout)
	defer cancel()

	for _, addr := range targets {
		var identity peer.Identity
		if identity, _, err = joining.Identify(ctx, addr); err != nil {
			continue
		}
		switch identity.ClusterID { // the ID of the target's cluster
		case "":
			err = &cli.Error{Code: cli.Conflict, Err: fmt.Errorf("the node at %s belongs to no cluster yet", addr)}
		case folder.ClusterID:
			return &cli.Error{Code: cli.Conflict, Err: fmt.Errorf("%s is already in the same cluster as the node at %s: "+
				"if 'todod status' there shows a leader, start this node as it is, and do what it says if it exits; "+
				"otherwise see 'todod recover --help'", folder.ID, addr)}
		default:
			return nil
		}
	}

	if _, ok := errors.AsType[*cli.Error](err); ok { // the last target answered, but has no cluster
		return err
	}
	return &cli.Error{
		Code: cli.Retry,
		Err:  fmt.Errorf("no node answers at %s: start the recovered node first", strings.Join(targets, ", ")),
	}
}
