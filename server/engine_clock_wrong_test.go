package server

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
	"todod/server/attempts"
	"todod/server/events"
)

const (
	fortyDays = 40 * 24 * time.Hour
	in1970    = -30 * 365 * 24 * time.Hour // virtual time begins in 2000
)

// home is a cluster with an account, a session that may be idle for 30 days, a target, and a to-do in the trash.
type home struct {
	*sim
	mu   sync.Mutex
	sent []string // the titles of reminders and alerts
}

// withHome runs a test in virtual time on a cluster with the things that a wrong clock could harm: a session that
// expires after 30 idle days, and a to-do in the trash. Reminders and alerts are recorded instead of sent. set changes
// the Config of each node.
func withHome(t *testing.T, size int, set func(*Config), test func(*home)) {
	synctest.Test(t, func(t *testing.T) {
		h := &home{sim: newSim(t)}
		h.set = func(c *Config) {
			c.send = h.receive
			set(c)
		}
		h.startCluster(size)

		ann := h.signIn("n1", "ann")
		session := fsm.Credential{Hash: fsm.HashSecret("phone"), Person: ann, Idle: 30 * 24 * time.Hour.Milliseconds()}
		messageTarget := fsm.Target{ID: "t", Kind: "ntfy"}
		earlyAlerts := fsm.SetSetting{Name: fsm.SettingAlertAfter, Value: "8s"}
		h.change(fsm.SignIn{Credential: session}, messageTarget, earlyAlerts)

		// Add a to-do to the list bob, and move it to the trash.
		h.write(addCommand("bob", "trash").Ops[0])
		h.write(todo.Op{Kind: todo.Delete, List: "bob", ID: 1})
		time.Sleep(2 * time.Second)

		test(h)
		h.awaitEqualReplicas()
	})
}

func (h *home) receive(_ context.Context, _ *fsm.Target, m *fsm.Message) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if m.Alert != nil {
		h.sent = append(h.sent, m.Alert.Title)
	}
	for _, r := range m.Reminders {
		h.sent = append(h.sent, r.Title)
	}
	return nil
}

// wantSent waits, and expects one new message for each text, in any order.
func (h *home) wantSent(after time.Duration, want ...string) {
	h.t.Helper()
	synctest.Sleep(after) // a message or a backup may fall on this instant
	h.mu.Lock()
	defer h.mu.Unlock()
	isMissing := func(text string) bool { return !strings.Contains(strings.Join(h.sent, "\n"), text) }
	if len(h.sent) != len(want) || slices.ContainsFunc(want, isMissing) {
		h.t.Errorf("got the messages %q, want %q", h.sent, want)
	}
	h.sent = nil
}

func (h *home) any() *Node { return h.node(h.running()[0]) }

// change applies account commands as Ann.
func (h *home) change(cmds ...fsm.AccountCommand) {
	h.t.Helper()
	for _, cmd := range cmds {
		if err := adminError(h.any().ChangeAccounts(h.t.Context(), cmd, fsm.HashSecret("ann"))); err != nil {
			h.t.Fatal(err)
		}
	}
}

// write writes with the phone's session, and returns how far the time of the write is from the true time.
func (h *home) write(op todo.Op) time.Duration {
	h.t.Helper()
	res, err := h.any().Write(h.t.Context(), todo.Command{Ops: []todo.Op{op}}, WriteOptions{Principal: fsm.HashSecret("phone")})
	if err != nil || res.Code != todo.OK {
		h.t.Fatalf("write: code %d, %v", res.Code, err)
	}
	return time.Until(time.UnixMilli(res.Time))
}

// remind adds a to-do that rings after d of true time, and returns the same as write.
func (h *home) remind(title string, d time.Duration) time.Duration {
	h.t.Helper()
	more := &todo.More{Remind: []string{time.Now().Add(d).UTC().Format(time.RFC3339)}}
	return h.write(todo.Op{Kind: todo.Add, List: "bob", Fields: todo.Fields{Title: title, More: more}})
}

func (h *home) wantTrash(want int) {
	h.t.Helper()
	v, err := h.any().Read(h.t.Context(), ReadOptions{Level: Linearizable, Principal: fsm.HashSecret("phone")})
	if err != nil {
		h.t.Fatal(err)
	}
	defer v.Close()
	if got := len(first(v.Trash("bob", 0, 10))); got != want {
		h.t.Errorf("%d to-dos are in the trash, want %d", got, want)
	}
}

// wantProblems expects every node to find these problems.
func (h *home) wantProblems(want ...string) {
	h.t.Helper()
	for _, id := range h.running() {
		var got []string
		for _, p := range h.node(id).Diagnose().Problems {
			got = append(got, p.Text)
		}
		if !slices.Equal(got, want) {
			h.t.Errorf("%s finds the problems %q, want %q", id, got, want)
		}
	}
}

// cutPower crashes all nodes, and lets 5 s pass.
func (h *home) cutPower() {
	for _, id := range h.running() {
		h.crash(id)
	}
	time.Sleep(5 * time.Second)
}

// boot starts a node whose clock differs from the true time by skew.
func (h *home) boot(id string, skew time.Duration) {
	h.skew[id].Store(int64(skew))
	h.mustStart(id, nil)
}

func (h *home) correctClocks() {
	for _, skew := range h.skew {
		skew.Store(0)
	}
}

// A sole node boots with a clock that is 40 days ahead, and the clock is corrected later. No session, reminder or trash
// is lost, and the backups go on. remind returns how far the timestamp of its write is from the true time.
func TestOneBootWithAFutureDateDoesNoHarm(t *testing.T) {
	dir := t.TempDir()
	withHome(t, 1, func(c *Config) { c.BackupDir, c.BackupEvery, c.BackupKeep = dir, 10*time.Second, 2 }, func(h *home) {
		h.remind("during the error", 10*time.Second)
		h.remind("planned", 30*time.Second)

		// At the wrong date the session still works, and no reminder is sent.
		h.cutPower()
		h.boot("n1", fortyDays)
		v, err := h.any().Read(h.t.Context(), ReadOptions{Level: Stale, Principal: fsm.HashSecret("phone")})
		if err != nil {
			t.Fatalf("a read before the jump is in the log: %v", err)
		}
		v.Close()
		h.wantSent(15 * time.Second)
		if stampError := h.remind("set at the wrong date", 15*time.Second); stampError < fortyDays-time.Second {
			t.Errorf("a write is %s ahead, want 40 days: the machine may have been off", stampError)
		}

		// After the correction, the overdue reminder is sent at once, and the others follow.
		h.correctClocks()
		if stampError := h.remind("set afterwards", 20*time.Second); stampError.Abs() > time.Second {
			t.Errorf("the first write after the correction is %s ahead", stampError)
		}
		h.wantSent(2*time.Second, "during the error")
		h.wantSent(20*time.Second, "planned", "set at the wrong date", "set afterwards")
		h.wantTrash(1)
		if age := time.Since(time.UnixMilli(h.any().schedule.Last())); age < 0 || age > 11*time.Second {
			t.Errorf("the last backup is %s old, want 0 to 11s", age)
		}
		// Virtual time begins on 1 January 2000.
		if files := backupNames(t, dir); len(files) != 2 || !strings.Contains(files[1], "-20000101T") {
			t.Errorf("the backups are %q, want two of today", files)
		}
	})
}

// A sole node boots with a clock in the past. The cluster's time stands still and does not go back, an alert says so,
// and the backups go on. remind returns how far the timestamp of its write is from the true time.
func TestClockBehindAfterABootDoesNoHarm(t *testing.T) {
	for _, behind := range []time.Duration{-time.Hour, in1970} {
		dir := t.TempDir()
		withHome(t, 1, func(c *Config) { c.BackupDir, c.BackupEvery, c.BackupKeep = dir, 10*time.Second, 1 }, func(h *home) {
			h.remind("before", 2*time.Second)
			h.remind("during", 10*time.Second)
			h.wantSent(3*time.Second, "before")

			h.cutPower()
			h.boot("n1", behind)
			if stampError := h.remind("after", 40*time.Second); stampError < -10*time.Second {
				t.Errorf("a write is dated %s from now, want at most 10s back", stampError)
			}
			made := h.any().countEvents(events.BackupMade)
			h.wantSent(15*time.Second, "time of the cluster differs")
			if h.any().countEvents(events.BackupMade) == made || len(backupNames(t, dir)) != 1 {
				t.Error("no backup is made while the cluster's time stands still")
			}

			// The correction releases the remaining reminders.
			h.correctClocks()
			h.wantSent(30*time.Second, "during", "after", "is right again")
		})
	}
}

// After a power cut no two clocks agree. The cluster keeps its leader, continues the time of its log, and reports each
// wrong clock. remind returns how far the timestamp of its write is from the true time.
func TestDisagreeingClocksKeepOneLeader(t *testing.T) {
	withHome(t, 3, func(*Config) {}, func(h *home) {
		h.remind("planned", 15*time.Second)

		// Two nodes return with clocks in the past.
		h.cutPower()
		h.boot("n1", -35*time.Minute)
		h.boot("n3", -50*time.Minute)
		term := h.node(h.resolve("leader")).Cluster().Term
		h.wantSent(20*time.Second, "planned", "n2 is down", "clock of node n1 is wrong", "clock of node n3 is wrong")

		// The third returns with a clock in the future.
		h.boot("n2", fortyDays)
		h.wantSent(15*time.Second, "n2 is back", "clock of node n2 is wrong")
		h.wantProblems("clock of n1 35 minutes behind", "clock of n2 40 days ahead", "clock of n3 50 minutes behind")
		if stampError := h.remind("later", 5*time.Second); stampError > 0 || stampError < -10*time.Second {
			t.Errorf("a write is dated %s, want the true time without the power cut", stampError)
		}
		if c := h.any().Cluster(); c.Term != term || !c.Time.Disagree {
			t.Errorf("term %d became %d, and the time is %+v, want the same term and Disagree", term, c.Term, c.Time)
		}

		h.correctClocks()
		h.wantSent(15*time.Second, "later", "n1 is right again", "n2 is right again", "n3 is right again")
		h.wantProblems()

		// A single wrong clock is reported too.
		h.skew["n3"].Store(int64(in1970))
		time.Sleep(3 * time.Second)
		h.wantProblems("clock of n3 30 years behind")
		h.wantTrash(1)
	})
}

// After a power cut three machines boot with three different wrong clocks. Whichever comes last, the timestamps of
// writes stay near the true time, each reminder is sent once, and the trash is kept.
func TestMachinesReturnInAnyOrderWithWrongClocks(t *testing.T) {
	wrong := []time.Duration{-time.Hour, in1970, fortyDays}
	for last := range wrong {
		withHome(t, 3, func(*Config) {}, func(h *home) {
			h.change(fsm.SetSetting{Name: fsm.SettingAlertAfter}) // the default delay, so no alert is due in this test
			h.remind("before the correction", 10*time.Second)
			h.remind("during it", 17*time.Second)
			h.remind("after it", 22*time.Second)

			// The clocks are rotated so that the last machine gets wrong[last].
			h.cutPower()
			for i, id := range h.ids {
				h.boot(id, wrong[(last+1+i)%3])
				time.Sleep(3 * time.Second)
			}

			// The clocks are corrected one by one, with a write before each correction.
			for _, id := range h.ids {
				if stampError := h.remind("tomorrow", 24*time.Hour); stampError > 0 || stampError < -15*time.Second {
					t.Errorf("with the clock %s last, a write is dated %s", wrong[last], stampError)
				}
				h.skew[id].Store(0)
				time.Sleep(2 * time.Second)
			}

			h.wantSent(3*time.Second, "before the correction", "during it", "after it")
			h.wantTrash(1)
			h.wantProblems()
		})
	}
}

// If all clocks are ahead but disagree, writes get the time of the earliest clock. The trash stays even once a majority
// agrees on that time.
func TestTimeFollowsTheEarliestClockAndPurgesNothing(t *testing.T) {
	withHome(t, 3, func(*Config) {}, func(h *home) {
		// The two clocks disagree, so the one to-do in the trash stays.
		h.cutPower()
		h.boot("n1", fortyDays)
		h.boot("n2", 2*fortyDays)
		time.Sleep(3 * time.Second)
		if stampError := h.remind("a", time.Hour); (stampError - fortyDays).Abs() > time.Second {
			t.Errorf("a write is %s ahead, want 40 days", stampError)
		}
		h.wantTrash(1)

		// n3 confirms the clock of n1.
		h.boot("n3", fortyDays)
		time.Sleep(3 * time.Second)
		h.leader().HandOver(h.t.Context()) // a new leader purges at once
		time.Sleep(time.Second)
		v, err := h.any().Read(h.t.Context(), ReadOptions{Level: Linearizable, Principal: fsm.Root})
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close()
		if got := len(first(v.Trash("bob", 0, 10))); got != 1 {
			t.Error("the trash is purged although the cluster has run for only seconds")
		}
	})
}

// All three clocks are a year ahead. Ann signs in, and mistypes her password. Then the clocks are corrected.
func TestClocksThatAgreeOnAWrongDateCostNothing(t *testing.T) {
	withHome(t, 3, func(*Config) {}, func(h *home) {
		ids := h.running()
		h.cutPower()
		for _, id := range ids {
			h.boot(id, 365*24*time.Hour)
		}
		time.Sleep(5 * time.Second)
		var ann fsm.Person
		h.wantNoError(h.any().group().replica.Read(func(v *fsm.View) { ann, _ = v.PersonNamed("ann") }))
		h.change(fsm.SignIn{Credential: fsm.Credential{Hash: fsm.HashSecret("laptop"), Person: ann.ID}})
		attempt := attempts.Attempt{Name: "ann", Network: "192.0.2.1"}
		_, err := h.any().CountSignIn(h.t.Context(), attempt)
		h.wantNoError(err)

		for _, id := range ids {
			h.skew[id].Store(0)
		}
		time.Sleep(5 * time.Second)
		h.wantTrash(1) // with the session that was idle for a year
		if pause, err := h.any().CountSignIn(h.t.Context(), attempt); pause != 0 || err != nil {
			t.Errorf("a sign-in after the correction must wait %s, %v, want no pause", pause, err)
		}
	})
}

// An older release has logged a time 20 days ahead, which silences reminders. After the upgrade the cluster reports
// that, and an admin can set its time back.
func TestAdminSetsBackAClusterThatWasAheadBeforeItsUpgrade(t *testing.T) {
	maxVersion := uint64(2) // the highest cluster version that the program supports
	withHome(t, 1, func(c *Config) { c.otherMaxVersion = maxVersion }, func(h *home) {
		// That release stamped an entry with its wrong clock, and logged no jump.
		more := &todo.More{Remind: []string{time.Now().Add(30 * time.Second).UTC().Format(time.RFC3339)}}
		op := todo.Op{Kind: todo.Add, List: "bob", Fields: todo.Fields{Title: "silenced", More: more}}
		add := fsm.TodoCommand(&todo.Command{Ops: []todo.Op{op}})
		add.Principal = fsm.HashSecret("phone")
		add.Version = uint8(maxVersion)
		header := machine.EntryHeader{Time: time.Now().Add(20 * 24 * time.Hour).UnixMilli()}
		if err := h.groupOf("n1").raft().Apply(machine.EncodeLogEntry(header, []*machine.Command{&add}), time.Second).Error(); err != nil {
			t.Fatal(err)
		}

		h.cutPower()
		maxVersion = 0 // the current program
		h.boot("n1", 0)
		h.wantSent(15*time.Second, "time of the cluster differs")
		h.wantProblems("the cluster's time is 20 days ahead of the clocks")

		h.change(fsm.SetTime{Why: fsm.TimeForced, To: h.any().Cluster().Time.Agreed.UnixMilli()})
		h.wantSent(15*time.Second, "silenced", "is right again")
	})
}
