// Package alerts finds the problems of a cluster, and tells its admins.
//
// Every node observes the problems of the cluster, so that a new leader knows how long they have lasted. The leader opens and
// closes alerts through the log. The state machine then queues one message for each target of an admin.
package alerts

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"todod/fsm"
	"todod/server/datadir/diskmeter"
	"todod/server/internal/tick"
	"todod/server/jobs/reminders"
	"todod/server/raft/consensus"
)

// The kinds of alert, beside fsm.AlertNoLeader. Webhooks receive these names.
const (
	alertNodeDown    = "node_down"
	alertBackup      = "backup_failed"
	alertDiskLow     = "disk_low"
	alertCertificate = "certificate_failed"
)

// Replaced is the kind of alert of a cluster that yields to a recovered one. It silences new alerts of all other kinds.
const Replaced = "cluster_replaced"

const (
	// alertTick is how often problems are observed. Their age is counted in ticks, so a pause of this node adds nothing.
	alertTick = time.Second
	// defaultAlertAfter leaves time for a reboot. fsm.SettingAlertAfter replaces it.
	defaultAlertAfter = 5 * time.Minute
	// proposeTimeout bounds the proposal of an alert.
	proposeTimeout = 2 * time.Second
)

// Wording has the delays and words of a kind of alert. No delay is longer than fsm.SettingAlertAfter. NODE stands for the node.
type Wording struct {
	Begin, End          time.Duration // how long the problem must be there, or be gone; 0 for the setting
	Title, Advice, Over string
}

// text returns the detail of a problem with the advice.
func (k Wording) text(node, detail string) string {
	return strings.TrimSpace(detail + " " + alertKey{node: node}.fill(k.Advice))
}

// alertKindOf returns the kind of alert with a name. An alert of a newer node has no words here.
func (a *Alerter) alertKindOf(name string) Wording {
	for _, c := range a.cfg.Checks {
		if c.Kind == name {
			return c.Alert
		}
	}
	return alertKinds[name]
}

// alertKinds has the kinds that observe finds by itself. New kinds belong in Config.Checks.
var alertKinds = map[string]Wording{
	alertNodeDown: {0, 10 * time.Second, "node NODE is down",
		"Start it again. If it is lost, and 'todod status' still shows it as down, replace it with 'todod token --replace NODE'.",
		"node NODE is back"},
	alertBackup: {time.Minute, alertTick, "backups fail on node NODE",
		"Check the folder of --backup-dir, or the program of --backup-command. The node tries again by itself.",
		"backups no longer fail on node NODE"},
	alertDiskLow: {10 * time.Second, time.Minute, "the disk of node NODE is almost full",
		"Free some space. A node needs room for a second copy of its data, and writes stop when a majority of the disks is full.", "the disk of node NODE has room again"},
	alertCertificate: {0, time.Minute, "a certificate is not renewed",
		"Browsers and phones refuse a node without a valid one.", "the certificates are in order again"},
	fsm.AlertNoLeader: {time.Minute, alertTick, "the cluster has no leader",
		"Writes need a majority of the voters. " +
			"Check the machines and the network between them. " +
			"Only if they are lost, see 'todod recover'.",
		"the cluster has a leader again"},
}

// Kinds returns the names of all kinds of alert.
func (a *Alerter) Kinds() []string {
	kinds := slices.Collect(maps.Keys(alertKinds))
	for _, c := range a.cfg.Checks {
		kinds = append(kinds, c.Kind)
	}
	return kinds
}

// alertKey identifies an alert. node is "" for a problem of the whole cluster.
type alertKey struct{ kind, node string }

// observation is the state of a problem.
type observation struct {
	present bool
	detail  string        // a sentence for the alert, or ""
	lasted  time.Duration // how long present has had its value
	age     time.Duration // how long ago the problem began, across short gaps; 0 after its end
}

// Config configures an Alerter. All functions are required.
type Config struct {
	ID     string // of this node
	Log    *slog.Logger
	Checks []Check

	Inspect     func()                   // updates this node's report; called before each observation
	Yields      func() bool              // reports whether the cluster yields to a recovered one
	DownAdvice  func(node string) string // returns sentences for the alert of a member that is down, or ""
	MovedAdvice func() string            // returns sentences for the alert of a missing leader, or ""

	// The alert of a missing leader cannot pass the log.
	Sender   func() reminders.Sender                // returns the function that delivers it from this node
	Noted    func() (since int64)                   // returns the last argument of Note, also after a restart
	Note     func(since int64)                      // records the beginning of the problem of which admins were told; 0 after its end
	WriteEnd func(context.Context, fsm.Alert) error // writes its end as a client would
}

// Alerter runs the checks of one group.
type Alerter struct {
	cfg   Config
	group *consensus.Group

	// The rest belongs to the goroutine of Watch.
	observed map[alertKey]observation // lacks the problems that cannot be judged now
	maxDelay time.Duration            // fsm.SettingAlertAfter
	ledFor   time.Duration            // how long this node has led

	stopSending func() // ends sendWithoutLeader and waits for it; nil unless that was started
}

// New returns the alerter of a group.
func New(g *consensus.Group, cfg Config) *Alerter { return &Alerter{cfg: cfg, group: g} }

// Watch observes the cluster's problems every alertTick, until the group stops. While this node leads, it also opens
// and closes the alerts for admins.
func (a *Alerter) Watch() {
	g := a.group
	defer a.endSending()
	for tick.Wait(g.Context(), tick.Until(alertTick)) {
		a.cfg.Inspect() // updates what this node reports about itself
		var openAlerts []fsm.Alert
		if err := g.Replica().Read(func(v *fsm.View) { openAlerts, a.maxDelay = v.Alerts(), alertAfter(v) }); err != nil {
			return // the error has stopped the node
		}
		a.observe()
		a.reportLeader()
		leadership := g.Leadership()
		if leadership == nil {
			a.ledFor = 0
			continue
		}
		a.ledFor += alertTick
		if a.ledFor > consensus.DownAfter { // a node that was cut off needs that long to find its peers alive
			a.report(leadership, openAlerts)
		}
	}
}

func alertAfter(v *fsm.View) time.Duration {
	if d, err := time.ParseDuration(v.Setting(fsm.SettingAlertAfter)); err == nil {
		return d
	}
	return defaultAlertAfter
}

// observe rebuilds a.observed, the state of each possible problem, from the members' last reports. A problem that
// cannot be judged now gets no entry.
func (a *Alerter) observe() {
	current := map[alertKey]observation{}
	hasLeader := a.group.LeaderID() != ""
	certProblem := "" // nodes share certificates, so there is one alert for all
	members := a.group.Members()
	for _, m := range members {
		current[alertKey{alertNodeDown, m.ID}] = observation{present: !*m.Alive}
		if !*m.Alive {
			continue
		}
		if m.Disk != diskmeter.Stalled { // a stalled disk does not report whether it is also low on space
			current[alertKey{alertDiskLow, m.ID}] = observation{present: m.Disk == diskmeter.Low || m.Disk == diskmeter.Tight}
		}
		// Backups fail without a leader. After a restart, a due backup has no result yet.
		upkeep := m.Upkeep
		hasBackupResult := upkeep.BackupError != "" || !upkeep.BackupDue
		if hasLeader && hasBackupResult {
			current[alertKey{alertBackup, m.ID}] = observation{
				present: upkeep.BackupError != "",
				detail:  "Error: " + upkeep.BackupError + ".",
			}
		}
		if m.Upkeep.CertificateError != "" {
			certProblem = fmt.Sprintf("On node %s, %s.", m.ID, m.Upkeep.CertificateError)
		}
	}

	current[alertKey{kind: alertCertificate}] = observation{present: certProblem != "", detail: certProblem}
	current[alertKey{kind: fsm.AlertNoLeader}] = observation{present: !hasLeader && !a.group.AnyKnowsLeader()}
	for _, c := range a.cfg.Checks {
		a.observeCheck(current, c, members)
	}

	for key, o := range current {
		if previous, ok := a.observed[key]; ok {
			current[key] = a.advance(key, previous, o) // carries over how long the problem has lasted
		}
	}
	a.observed = current
}

// advance returns o with the times that follow from the observation of the last tick. A problem keeps its age across a gap that
// is shorter than both of its delays. So a node that is alive for a moment after each crash still counts as down.
func (a *Alerter) advance(p alertKey, was, o observation) observation {
	if was.present == o.present {
		o.lasted = was.lasted + alertTick
	}
	begin, end := a.delays(p)
	begun := was.present || was.age > 0
	if begun && (o.present || o.lasted < min(begin, end)) {
		o.age = was.age + alertTick
	}
	return o
}

// delays returns how long a problem must be there, and how long it must be gone, before admins are told.
func (a *Alerter) delays(p alertKey) (begin, end time.Duration) {
	k := a.alertKindOf(p.kind)
	return min(a.maxDelay, cmp.Or(k.Begin, a.maxDelay)), min(a.maxDelay, cmp.Or(k.End, a.maxDelay))
}

// observeCheck adds the result of a check to observed. A member that is down is judged only if the check names it.
func (a *Alerter) observeCheck(observed map[alertKey]observation, check Check, members []consensus.Member) {
	found, judged := check.run(a.group, members)
	if !judged {
		return
	}
	observed[alertKey{kind: check.Kind}] = observation{} // the zero value means that the problem is absent
	for _, m := range members {
		if *m.Alive {
			observed[alertKey{check.Kind, m.ID}] = observation{}
		}
	}
	for _, p := range found {
		observed[alertKey{check.Kind, p.Node}] = observation{present: true, detail: p.Detail}
	}
}

// hasBegun reports whether a problem has been present for long enough to tell the admins.
func (a *Alerter) hasBegun(key alertKey) bool {
	o, known := a.observed[key]
	if !known || !o.present {
		return false
	}
	begin, _ := a.delays(key)
	return o.age >= begin
}

// hasEnded reports whether a problem has been gone for long enough to tell the admins.
func (a *Alerter) hasEnded(key alertKey) bool {
	o, known := a.observed[key]
	if !known || o.present {
		return false
	}
	_, end := a.delays(key)
	return o.lasted >= end
}

// report proposes an alert for each new problem, and closes each open alert whose problem or member is gone.
func (a *Alerter) report(leadership *consensus.Leadership, open []fsm.Alert) {
	var changes []fsm.Alert
	for key, observed := range a.observed {
		// A cluster that yields to a recovered one reports only that fact.
		if a.cfg.Yields() && key.kind != Replaced { // the advice for a missing member would mislead
			continue
		}
		if key.kind == fsm.AlertNoLeader { // reportLeader sends this alert without the log
			continue
		}
		sameProblem := func(alert fsm.Alert) bool { return alertKey{alert.Kind, alert.Node} == key }
		if !a.hasBegun(key) || slices.ContainsFunc(open, sameProblem) { // absent, too recent, or reported already
			continue
		}
		if key.kind == alertNodeDown {
			observed.detail = a.cfg.DownAdvice(key.node)
		}
		changes = append(changes, a.openingAlert(key, observed))
	}

	for _, alert := range open {
		key := alertKey{alert.Kind, alert.Node}
		closing := a.closingAlert(key, alert.Since)
		_, isMember := a.observed[alertKey{alertNodeDown, key.node}] // every member has this observation
		if key.node != "" && !isMember {
			closing.Title = "todod: node " + key.node + " is no longer a member"
		} else if !a.hasEnded(key) {
			continue
		}
		changes = append(changes, closing)
	}

	for _, alert := range changes {
		ctx, cancel := context.WithTimeout(leadership.Context(), proposeTimeout)
		if _, err := leadership.Propose(ctx, alert.Command("")); err == nil { // else the next tick tries again
			a.cfg.Log.Info("alerting the admins", "alert", alert.Title)
		}
		cancel()
	}
}

// openingAlert returns the alert for the beginning of a problem.
func (a *Alerter) openingAlert(p alertKey, o observation) fsm.Alert {
	k := a.alertKindOf(p.kind)
	return fsm.Alert{
		Kind:  p.kind,
		Node:  p.node,
		Since: a.group.Now().UnixMilli() - o.age.Milliseconds(),
		Title: "todod: " + p.fill(k.Title),
		Text:  k.text(p.node, o.detail),
	}
}

// closingAlert returns the alert for the end of a problem.
func (a *Alerter) closingAlert(p alertKey, since int64) fsm.Alert {
	lasted := time.Duration(a.group.Now().UnixMilli()-since)*time.Millisecond - a.observed[p].lasted
	return fsm.Alert{Kind: p.kind, Node: p.node, Since: since, Over: true, Title: "todod: " + p.fill(a.alertKindOf(p.kind).Over),
		Text: fmt.Sprintf("The problem lasted about %s.", max(lasted, time.Second).Round(time.Second))}
}

func (p alertKey) fill(text string) string { return strings.ReplaceAll(text, "NODE", p.node) }
