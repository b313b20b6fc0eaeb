package main

import (
	"fmt"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// The health of a cluster, as the exit code of 'todod status --check'.
const (
	healthy    = 0
	degraded   = cli.Failed
	leaderless = cli.Retry
)

var healthColour = map[int]string{healthy: "32", degraded: "33", leaderless: "31"}

// maxBehind is how many log entries a healthy member may lag. Members report twice a second, and a busy cluster commits a few
// thousand entries in that time.
const maxBehind = 5000

// clusterHealth returns the health of a cluster and a one-line explanation.
func clusterHealth(c api.Cluster, now time.Time) (health int, why string) {
	alive, voters := 0, 0 // alive counts only voters
	var wrong []string
	for _, m := range c.Members {
		up := m.ID == c.ID || m.Alive != nil && *m.Alive
		if m.Voter {
			voters++
			if up {
				alive++
			}
		}
		if what := memberProblem(m, up, c.Commit, now); what != "" {
			wrong = append(wrong, cli.Safe(m.ID)+" "+what)
		}
	}
	if c.Diverged != nil {
		wrong = append(wrong, "the nodes' data differ")
	}
	if a := c.Address; a != nil && a.Shared != "" && len(a.Standbys) == 0 {
		wrong = append(wrong, "no machine holds "+cli.Safe(a.Shared))
	}
	lose := fmt.Sprintf("can lose %d", max(0, alive-voters/2-1))
	switch {
	case c.Leader == "" && len(c.Members) == 0:
		return leaderless, "no leader"
	case c.Leader == "" && voters < len(c.Members):
		return leaderless, fmt.Sprintf("no leader: %d of %s alive", alive, cli.Count(voters, "voter", "voters"))
	case c.Leader == "":
		return leaderless, fmt.Sprintf("no leader: %d of %s alive", alive, cli.Count(voters, "node", "nodes"))
	case len(wrong) > 0:
		return degraded, "degraded: " + strings.Join(append(wrong, lose), ", ")
	}
	return healthy, fmt.Sprintf("healthy: %d of %s, %s", len(c.Members), cli.Count(len(c.Members), "node", "nodes"), lose)
}

// memberProblem describes a member's problem, or returns "" if it has none.
func memberProblem(m api.Member, up bool, commit uint64, now time.Time) string {
	switch {
	case !up && m.LastContactMS < 0:
		return "down"
	case !up:
		since := now.Add(-time.Duration(m.LastContactMS) * time.Millisecond)
		if now.Sub(since) < 24*time.Hour {
			return "down since " + since.Format("15:04")
		}
		return "down since " + since.Format("2006-01-02 15:04")
	case m.Disk != "" && m.Disk != "ok":
		return "disk " + cli.Safe(m.Disk)
	case m.StuckMS > 0:
		return fmt.Sprintf("stuck applying the log for %v", time.Duration(m.StuckMS)*time.Millisecond)
	case m.CertificateExpired:
		return "certificate expired"
	case m.BackupError != "":
		return "backups fail"
	case m.Applied+maxBehind < commit:
		return fmt.Sprintf("%d entries behind", commit-m.Applied)
	}
	return ""
}

// upkeepLines returns the lines of status about the certificates of other members, and about scheduled backups.
func upkeepLines(c api.Cluster) (lines []string) {
	var backups, unknown []string
	for _, m := range c.Members {
		if m.CertificateError != "" && m.ID != c.ID {
			lines = append(lines, "https   "+m.ID+": "+m.CertificateError)
		}
		if m.BackupsScheduled {
			backups = append(backups, "backup  "+m.ID+", "+backupText(m))
		} else if m.Reads < 2 { // an older node, or one that has not answered
			unknown = append(unknown, m.ID)
		}
	}
	switch {
	case len(unknown) > 0:
		backups = append(backups, "backup  not known for "+strings.Join(unknown, ", "))
	case len(backups) == 0 && len(c.Members) > 0:
		backups = []string{"backup  none scheduled: see --backup-dir of 'todod serve'"}
	}
	return append(lines, backups...)
}

func backupText(m api.Member) string {
	text := "no good one known"
	if !m.LastBackup.IsZero() {
		text = "last good one " + m.LastBackup.Local().Format("2 Jan 2006 15:04")
	}
	if m.BackupError != "" {
		text += "; the last attempt failed: " + m.BackupError
	}
	return text
}
