package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/cmd/todod/internal/setup"
	"todod/httpapi/api"
	"todod/server/advice"
)

// print prints the cluster as JSON, or as the table of members. The full status has a summary above the table.
func (v *view) print(c api.Cluster) error {
	if v.conn.JSON() {
		if v.fullStatus {
			return cli.PrintJSON(v.out, c)
		}
		return cli.PrintJSON(v.out, c.Members)
	}

	width := cli.Columns(v.out)
	rows := memberRows(c)
	if !v.fullStatus {
		return cli.FoldedTable(v.out, rows, width)
	}

	facts := v.facts(c)
	if isNarrow := cli.FittingColumns(rows, width) < len(rows[0]); isNarrow {
		facts += programLines(c.Members)
		for i, row := range rows {
			rows[i] = row[:narrowColumns]
		}
	}
	fmt.Fprintf(v.out, "%s\n\n%s\n", cli.Wrap(v.verdict(c), width, 2), cli.Wrap(facts, width, labelWidth))
	return cli.FoldedTable(v.out, rows, width)
}

const (
	// labelWidth is the width of the labels of facts, with the space after them.
	labelWidth = 8
	// narrowColumns is how many columns of memberRows the status keeps at a narrow terminal. HTTP is the last of them.
	narrowColumns = 7
)

// programLines returns the facts that replace the columns VERSION and READS at a narrow terminal: a line for each program
// that the members run. The lines name the members only if they differ.
func programLines(members []api.Member) string {
	var programs []string
	runBy := map[string][]string{}
	for _, m := range members {
		program := "not known"
		if m.Version != "" {
			program = m.Version + ", reads version " + maxVersionOf(m)
		}
		if runBy[program] == nil {
			programs = append(programs, program)
		}
		runBy[program] = append(runBy[program], m.ID)
	}

	var lines strings.Builder
	for _, program := range programs {
		if len(programs) > 1 {
			program = strings.Join(runBy[program], ", ") + ": " + program
		}
		fmt.Fprintln(&lines, "program", cli.Safe(program))
	}
	return lines.String()
}

// verdict returns the health of the cluster in colour, followed by advice and the details of each problem.
func (v *view) verdict(c api.Cluster) string {
	health, verdict := clusterHealth(c, time.Now())
	isNumbered := cli.Columns(v.out) > 0
	// A cluster that was recovered elsewhere must not be recovered again. The details of that problem say what to do.
	replaced := slices.ContainsFunc(c.Problems, func(p api.ClusterProblem) bool { return p.Kind == "cluster_replaced" })
	if health == leaderless && majorityDown(c) && !replaced && !needsOldCopy(c) && !awaitsUpgrade(c) {
		verdict += "\n" + noLeaderSteps(c, isNumbered)
	} else if health == healthy && plannedVoters(c) == 2 && len(c.Members) > 2 { // a non-voter could be the third voter
		verdict += "\n" + twoVotersAdvice(v.cmd, c)
	}
	for _, p := range c.Problems {
		problem := cli.Safe(p.Text + ": " + cli.CloseAdvice(v.cmd, p.Detail))
		if isNumbered {
			problem = advice.Unfold(problem)
		}
		verdict += "\n" + problem
	}
	return v.paint(healthColour[health], verdict)
}

// noLeaderSteps returns the advice for a cluster whose majority is down, with a line for each step.
func noLeaderSteps(c api.Cluster, isNumbered bool) string {
	moved := setup.MovedAdvice(c.Address)
	if moved != "" {
		moved += "\nOtherwise:\n"
	}
	if isNumbered {
		return moved + noLeaderAdvice.List()
	}
	return moved + strings.Join(noLeaderAdvice, ".\n") + "."
}

// facts returns the labelled lines of status: Raft's state, the address, certificates, backups and alerts.
// It leaves out the lines that do not apply to this cluster.
func (v *view) facts(c api.Cluster) string {
	const red = "31"
	out := &strings.Builder{}
	leader := v.paint(red, "none known")
	if c.Leader != "" {
		leader = cli.Safe(c.Leader)
	}
	group := "no cluster yet"
	if c.Group != "" {
		group = "cluster " + c.Group
	}

	fmt.Fprintf(out, "node    %s\nleader  %s\nterm    %d\ncommit  %d, snapshot up to %d\nversion %s\n",
		cli.Safe(c.ID+", "+c.State+", "+group), leader, c.Term, c.Commit, c.Snapshot, cli.Safe(versionOf(c)))
	fmt.Fprint(out, cli.Hint(v.cmd, setup.AddressText(&c)))
	if c.CA != "" {
		fmt.Fprintf(out, "ca      %s (SHA-256 of /ca.pem)\n", cli.Safe(c.CA))
	}

	for _, cert := range c.Certificates {
		fmt.Fprintf(out, "https   %s\n", cli.Safe(cli.CloseAdvice(v.cmd, certificateText(&cert))))
	}
	if files := c.Attachments; files != nil && files.UsedBytes > 0 {
		fmt.Fprintf(out, "files   %s of %s for attachments\n", operator.BytesText(files.UsedBytes), operator.BytesText(files.LimitBytes))
	}

	for _, line := range upkeepLines(c) {
		fmt.Fprintln(out, cli.Safe(line))
	}
	if len(c.Members) > 0 {
		fmt.Fprintln(out, cli.Hint(v.cmd, alertsLine(c.Alerts)))
		printOutside(out, v.cmd, &c)
	}

	if c.Expect > 0 {
		fmt.Fprintf(out, "sees    %d of the %d nodes that --bootstrap-expect waits for\n", len(c.Sees), c.Expect)
	}
	if c.Diverged != nil {
		fmt.Fprintln(out, v.paint(red, cli.Hint(v.cmd, divergedText(c.Diverged))))
	}
	return out.String()
}

// certificateText describes when a certificate expires and why the last renewal failed.
func certificateText(c *api.Certificate) string {
	text := c.Host + ", no certificate yet"
	if !c.Ends.IsZero() {
		text = c.Host + ", certificate until " + c.Ends.Local().Format("2 Jan 2006 15:04")
	}
	if c.Error != "" {
		text += "; the last attempt failed: " + c.Error
	}
	return text
}

// divergedText describes which nodes differ and what to do about it.
func divergedText(d *api.Divergence) string {
	idsByHash := map[api.Hash][]string{}
	for id, h := range d.Hashes {
		idsByHash[h] = append(idsByHash[h], id)
	}
	var names []string
	for _, ids := range idsByHash {
		slices.Sort(ids)
		names = append(names, strings.Join(ids, ", "))
	}
	slices.Sort(names)
	return "data    DIFFERS at log entry " + strconv.FormatUint(d.Index, 10) + " between " + cli.Safe(strings.Join(names, " and ")) +
		";\n        there is no majority that agrees. First bring back the nodes that are down, because they may decide it." +
		"\n        If all are up, compare what they hold, remove the wrong ones with\n" +
		"        'todod remove ID', and join them again as 'todod reset --help' says"
}

// memberRows returns the table of members, with its header. A "?" stands for a value that is not known.
func memberRows(c api.Cluster) [][]string {
	rows := [][]string{{"ID", "ROLE", "ALIVE", "LAG", "CONTACT", "DISK", "HTTP", "RAFT", "VERSION", "READS"}}
	for _, m := range c.Members {
		role, alive, lag, contact := "non-voter", "?", "?", "?"
		if m.Voter {
			role = "voter"
		}
		if m.ID == c.Leader {
			role = "leader"
		}

		if m.Alive != nil { // nil means that the node has no report on this member
			alive = "no"
			if *m.Alive {
				alive = "yes"
			}
			// Applied may have been read later than Commit, so clamp the lag at 0.
			lag = strconv.FormatUint(c.Commit-min(m.Applied, c.Commit), 10)
		}
		if m.LastContactMS >= 0 && m.Alive != nil { // negative if no contact is known
			contact = (time.Duration(m.LastContactMS) * time.Millisecond).String()
		}

		rows = append(rows, []string{m.ID, role, alive, lag, contact, diskOf(m), m.HTTP, m.Raft, m.Version, maxVersionOf(m)})
	}
	return rows
}

// versionOf returns the cluster's data version as text, with the members that keep it from rising. Reads is the newest
// version that a node's program can read.
func versionOf(c api.Cluster) string {
	if c.State == "member" && len(c.Members) == 0 { // the node has not received the cluster's data yet
		return "not known yet"
	}
	text := strconv.FormatUint(c.GroupVersion, 10)
	var outdated, holding []string
	newestReadable := c.Reads
	for _, m := range c.Members {
		if m.HoldsVersion {
			holding = append(holding, m.ID)
		}
		newestReadable = max(newestReadable, m.Reads)
		if m.Reads <= c.GroupVersion {
			outdated = append(outdated, m.ID)
		}
	}
	if len(holding) > 0 {
		return text + ", held by --hold-version on " + strings.Join(holding, ", ")
	}
	if newestReadable > c.GroupVersion && len(outdated) > 0 { // an upgrade has begun, but is not complete
		text += ", rises once all members are upgraded: waiting for " + strings.Join(outdated, ", ")
	}
	return text
}

// maxVersionOf returns the highest version that a member can read.
func maxVersionOf(m api.Member) string {
	if m.Reads == 0 {
		return "?"
	}
	return strconv.FormatUint(m.Reads, 10)
}

// diskOf returns the state of a member's disk and its free space.
func diskOf(m api.Member) string {
	if m.Disk == "" {
		return "?"
	}
	return fmt.Sprintf("%s, %s free", m.Disk, operator.BytesText(m.DiskFree))
}
