package server

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"todod/fsm"
	"todod/server/diskmeter"
)

// Every node observes the problems of the cluster, so that a new leader knows how long they have lasted. The leader opens and
// closes alerts through the log. The state machine then queues one message for each target of an admin.

// The kinds of alert, beside fsm.AlertNoLeader. Webhooks receive these names.
const (
	alertNodeDown    = "node_down"
	alertBackup      = "backup_failed"
	alertDiskLow     = "disk_low"
	alertCertificate = "certificate_failed"
	alertAddress     = "address_down"
)

const (
	// alertVersion is the cluster version that introduced alerts.
	alertVersion = 2
	// alertTick is how often problems are observed. Their age is counted in ticks, so a pause of this node adds nothing.
	alertTick = time.Second
	// defaultAlertAfter leaves time for a reboot. fsm.SettingAlertAfter replaces it.
	defaultAlertAfter = 5 * time.Minute
	// maxAlertDetail limits a quoted error, in bytes. Chat services accept about 2,000 in all.
	maxAlertDetail = 300
)

// alertKinds has the delays and words of each kind. No delay is longer than fsm.SettingAlertAfter. NODE stands for the node.
var alertKinds = map[string]struct {
	begin, end          time.Duration // how long the problem must be there, or be gone; 0 for the setting
	title, advice, over string
}{
	alertNodeDown: {0, 10 * time.Second, "node NODE is down",
		"Start it again, or replace it with 'todod token --replace NODE'.", "node NODE is back"},
	alertBackup: {time.Minute, alertTick, "backups fail on node NODE",
		"Check the folder of --backup-dir. The node tries again every minute.", "backups no longer fail on node NODE"},
	alertDiskLow: {10 * time.Second, time.Minute, "the disk of node NODE is almost full",
		"Free some space. Writes stop when a majority of the disks is full.", "the disk of node NODE has room again"},
	alertCertificate: {0, time.Minute, "a certificate is not renewed",
		"Browsers and phones refuse a node without a valid one.", "the certificates are in order again"},
	alertAddress: {0, 10 * time.Second, "no machine holds the shared address",
		"Phones and bookmarks fail. Run 'sudo todod setup' on each machine to start keepalived.", "the cluster's address works again"},
	fsm.AlertNoLeader: {time.Minute, 0, "the cluster has no leader",
		"Nothing can be changed until a majority of the voters is up. If they are lost, see 'todod recover'.", "the cluster has a leader again"},
}

// problem identifies an alert. node is "" for a problem of the whole cluster.
type problem struct{ kind, node string }

// observation is the state of a problem.
type observation struct {
	present bool
	detail  string        // a sentence for the alert, or ""
	lasted  time.Duration // how long present has had its value
}

// alerter belongs to the goroutine of watchProblems.
type alerter struct {
	g     *group
	seen  map[problem]observation // lacks the problems that cannot be judged now
	after time.Duration           // fsm.SettingAlertAfter
	led   time.Duration           // how long this node has led

	stopSending func() // ends sendWithoutLeader and waits for it; nil unless that was started
}

// watchProblems alerts admins until the group stops.
func (g *group) watchProblems() {
	a := &alerter{g: g}
	defer a.endSending()
	for wait(g.ctx, untilTick(alertTick)) {
		g.node.checkCertificates()
		if g.replica.GroupVersion() < alertVersion {
			continue
		}
		var open []fsm.Alert
		if err := g.replica.Read(func(v *fsm.View) { open, a.after = v.Alerts(), alertAfter(v) }); err != nil {
			return // the error has stopped the node
		}
		a.observe()
		a.reportLeader()
		if l := g.leadership.Load(); l == nil {
			a.led = 0
		} else if a.led += alertTick; a.led > downAfter { // a node that was cut off needs that long to find its peers alive
			a.report(l, open)
		}
	}
}

func alertAfter(v *fsm.View) time.Duration {
	if d, err := time.ParseDuration(v.Setting(fsm.SettingAlertAfter)); err == nil {
		return d
	}
	return defaultAlertAfter
}

// observe updates seen from the members' last reports.
func (a *alerter) observe() {
	now, leads := map[problem]observation{}, a.g.leaderID() != ""
	certificate := "" // nodes share certificates, so there is one alert for all
	for _, s := range a.g.configuration().Servers {
		m := Member{ID: string(s.ID)}
		a.g.peers.describe(&m)
		now[problem{alertNodeDown, m.ID}] = observation{present: !*m.Alive}
		if !*m.Alive {
			continue
		}
		if m.Disk != diskmeter.Stalled { // that state hides Low
			now[problem{alertDiskLow, m.ID}] = observation{present: m.Disk == diskmeter.Low}
		}
		// Backups fail without a leader. After a restart, a due backup has no result yet.
		if u := m.Upkeep; leads && (u.BackupError != "" || !u.BackupDue) {
			now[problem{alertBackup, m.ID}] = observation{present: u.BackupError != "", detail: "Error: " + u.BackupError + "."}
		}
		if m.Upkeep.CertificateError != "" {
			certificate = fmt.Sprintf("On node %s, %s.", m.ID, m.Upkeep.CertificateError)
		}
	}
	now[problem{kind: alertCertificate}] = observation{present: certificate != "", detail: certificate}
	now[problem{kind: alertAddress}] = observation{present: a.g.node.ClusterAddress().Shared != "" && len(a.g.node.Standbys()) == 0}
	now[problem{kind: fsm.AlertNoLeader}] = observation{present: !leads && !a.g.peers.any(func(p *peerState) bool { return p.last.Leader != "" })}
	for p, o := range now {
		if was, ok := a.seen[p]; ok && was.present == o.present {
			o.lasted = was.lasted + alertTick
			now[p] = o
		}
	}
	a.seen = now
}

// settled reports whether a problem has been present, or gone, for long enough to tell.
func (a *alerter) settled(p problem, present bool) bool {
	delay := alertKinds[p.kind].end
	if present {
		delay = alertKinds[p.kind].begin
	}
	o, known := a.seen[p]
	return known && o.present == present && o.lasted >= min(a.after, cmp.Or(delay, a.after))
}

// report proposes the alerts that begin or end now.
func (a *alerter) report(l *leadership, open []fsm.Alert) {
	var changes []fsm.Alert
	for p, o := range a.seen {
		if p.kind == fsm.AlertNoLeader || !a.settled(p, true) || slices.ContainsFunc(open, func(x fsm.Alert) bool { return problem{x.Kind, x.Node} == p }) {
			continue
		}
		if p.kind == alertNodeDown {
			o.detail = a.g.addressAdvice(p.node)
		}
		changes = append(changes, a.begun(p, o))
	}
	for _, x := range open {
		p := problem{x.Kind, x.Node}
		over := a.ended(p, x.Since)
		if _, member := a.seen[problem{alertNodeDown, p.node}]; p.node != "" && !member {
			over.Title = "todod: node " + p.node + " is no longer a member"
		} else if !a.settled(p, false) {
			continue
		}
		changes = append(changes, over)
	}
	for _, alert := range changes {
		ctx, cancel := context.WithTimeout(l.ctx, closeTimeout)
		if _, err := l.proposeCommand(ctx, alert.Command("")); err == nil { // else the next tick tries again
			a.g.node.log.Info("alerting the admins", "alert", alert.Title)
		}
		cancel()
	}
}

// begun returns the alert for the beginning of a problem.
func (a *alerter) begun(p problem, o observation) fsm.Alert {
	k := alertKinds[p.kind]
	return fsm.Alert{Kind: p.kind, Node: p.node, Since: a.g.now() - o.lasted.Milliseconds(), Title: "todod: " + p.fill(k.title),
		Text: strings.TrimSpace(o.detail + " " + p.fill(k.advice))}
}

// ended returns the alert for the end of a problem.
func (a *alerter) ended(p problem, since int64) fsm.Alert {
	lasted := time.Duration(a.g.now()-since)*time.Millisecond - a.seen[p].lasted
	return fsm.Alert{Kind: p.kind, Node: p.node, Since: since, Over: true, Title: "todod: " + p.fill(alertKinds[p.kind].over),
		Text: fmt.Sprintf("The problem lasted about %s.", max(lasted, time.Second).Round(time.Second))}
}

func (p problem) fill(text string) string { return strings.ReplaceAll(text, "NODE", p.node) }
