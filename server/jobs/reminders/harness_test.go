package reminders

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	_ "time/tzdata"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// cluster is a replica with its log, and one leader at a time that fires reminders, in virtual time.
type cluster struct {
	t          *testing.T
	replica    *fsm.Replica
	mu         sync.Mutex
	index      uint64
	refuse     atomic.Bool              // refuse the leader's commands
	skew       atomic.Int64             // of the clock
	answer     func(*fsm.Message) error // of the target
	sent       []string
	stopLeader func()
}

// inCluster runs f with a new replica, in virtual time, which begins at midnight UTC of 2000-01-01. There is no Raft:
// commands are applied directly. No reminder fires until f calls startLeader, and that leader is stopped afterwards.
func inCluster(t *testing.T, f func(c *cluster)) {
	t.Helper()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		r, err := fsm.Open(fsm.Config{Dir: dir, NoSync: true, Fatal: func(err error) { t.Error(err) }})
		if err != nil {
			t.Fatal(err)
		}
		c := &cluster{t: t, replica: r, stopLeader: func() {}}
		// Begin the log as a leader begins its term.
		c.apply(machine.Command{Type: fsm.TypeTerm, Version: 1, Payload: fsm.Term{Node: "n1", Epoch: 1}.Encode()})
		f(c)
		c.stopLeader()
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	})
}

// now reads the cluster's clock.
func (c *cluster) now() time.Time { return time.Now().Add(time.Duration(c.skew.Load())) }

// apply applies a command as the next log entry.
func (c *cluster) apply(cmd machine.Command) fsm.Result {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.index++
	c.replica.Stamp(&cmd)
	data := machine.EncodeLogEntry(machine.EntryHeader{Time: max(c.now().UnixMilli(), c.replica.Time())}, []*machine.Command{&cmd})
	return c.replica.Apply(&raft.Log{Index: c.index, Term: 1, Type: raft.LogCommand, Data: data}).([]fsm.Result)[0]
}

// do applies operations as one command without an account, which must succeed.
func (c *cluster) do(ops ...todo.Op) fsm.Result {
	c.t.Helper()
	cmd := todo.Command{Ops: ops, Batch: len(ops) > 1}
	res := c.apply(fsm.TodoCommand(&cmd))
	if res.Code != todo.OK {
		c.t.Fatalf("the command gave %+v, want OK", res)
	}
	return res
}

// answerWith sets what the targets answer.
func (c *cluster) answerWith(f func(*fsm.Message) error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.answer = f
}

// delayAnswer lets an answer of a target take some time. It releases the lock that is held during an answer.
func (c *cluster) delayAnswer(d time.Duration) {
	c.mu.Unlock()
	time.Sleep(d)
	c.mu.Lock()
}

// startLeader runs the leader's reminder jobs until c.stopLeader is called. The previous leader must have stopped. The
// jobs' commands are applied directly, unless the test has set c.refuse. Their messages are not sent, but recorded in
// c.sent as "TIME TARGET ID TITLES". Each message succeeds, unless the test has set c.answer to decide that.
func (c *cluster) startLeader() {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	l := Leader{Replica: c.replica, Log: slog.New(slog.NewTextHandler(io.Discard, nil)),
		Now: func() (time.Time, error) { return c.now(), nil },
		Propose: func(typ machine.Type, _ string, payload []byte, reply func(fsm.Result, error)) {
			if c.refuse.Load() {
				reply(fsm.Result{}, errors.New("overloaded"))
				return
			}
			go func() { reply(c.apply(fsm.NewCommand(typ, payload)), nil) }()
		},
		Send: func(_ context.Context, t *fsm.Target, m *fsm.Message) error {
			c.mu.Lock()
			defer c.mu.Unlock()
			var titles []string
			for _, r := range m.Reminders {
				titles = append(titles, r.Title)
			}
			for _, n := range m.Notices {
				titles = append(titles, strings.TrimSpace(fmt.Sprint(n.What, " ", n.List, ":", n.Title, " ", n.Time)))
			}
			dayAndTime := time.Now().UTC().Format("02T15:04:05") // the day of the month, and the time of day
			c.sent = append(c.sent, fmt.Sprintf("%s %s %s %s", dayAndTime, t.ID, m.ID[:4], strings.Join(titles, "+")))
			if c.answer != nil {
				return c.answer(m)
			}
			return nil
		},
	}

	go func() { Run(ctx, l); close(done) }()
	c.stopLeader = func() {
		cancel()
		<-done
		c.stopLeader = func() {}
	}
}

// rang lists the reminders that have rung, by day of the month, time and title: "01T08:00 Milk". A reminder that rang a
// minute or more late also has the time of its alarm: "01T08:20 Milk of 01T08:00".
func (c *cluster) rang() string {
	c.t.Helper()
	synctest.Wait() // lets the leader fire the alarms that are due now
	var all []string
	err := c.replica.Read(func(v *fsm.View) {
		// The history records each ring as a change. Read all of it.
		const allLists, sinceRev, maxChanges, maxBytes = "", 0, 1_000_000, 1 << 30
		changes, _, _ := v.Changes(allLists, sinceRev, maxChanges, maxBytes)
		for _, change := range changes {
			for _, it := range change.Items {
				if it.Kind != todo.Ring {
					continue
				}
				rang, due := time.UnixMilli(change.Time).UTC(), time.UnixMilli(it.Alarm.At).UTC()
				text := rang.Format("02T15:04 ") + it.Entry.Title
				if rang.Sub(due) >= time.Minute {
					text += due.Format(" of 02T15:04")
				}
				all = append(all, text)
			}
		}
	})
	if err != nil {
		c.t.Fatal(err)
	}
	slices.Sort(all) // alarms of the same moment ring in any order
	return strings.Join(all, ", ")
}

// addWithAlarm returns the operation that adds a to-do with a reminder at its due time. more adjusts its fields.
func addWithAlarm(list, title, date, clock string, more ...func(*todo.More)) todo.Op {
	m := &todo.More{Time: clock, Remind: []string{"PT0S"}}
	for _, set := range more {
		set(m)
	}
	return todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: title, Date: date, More: m}}
}

// patch returns the operation that changes a to-do of the list bob.
func patch(id uint64, f todo.Fields) todo.Op {
	return todo.Op{Kind: todo.Patch, List: "bob", ID: id, Fields: f}
}

// addPeople creates accounts. The session of a person has their name as its secret.
func (c *cluster) addPeople(names ...string) {
	c.t.Helper()
	for _, name := range names {
		p := fsm.Person{ID: fsm.NewID(), Name: name, Password: "hash"}
		c.apply(fsm.SetPerson{Person: p}.Command(fsm.Root))
		in := fsm.SignIn{Credential: fsm.Credential{Hash: fsm.HashSecret(name), Person: p.ID}, Password: p.Password}
		if res := c.apply(in.Command("")); res.Code != todo.OK {
			c.t.Fatalf("sign in %s: code %d", name, res.Code)
		}
	}
}

// doAs applies an operation of a person.
func (c *cluster) doAs(name string, op todo.Op) {
	c.t.Helper()
	cmd := fsm.TodoCommand(&todo.Command{Ops: []todo.Op{op}})
	cmd.Principal = fsm.HashSecret(name)
	if res := c.apply(cmd); res.Code != todo.OK {
		c.t.Fatalf("the command of %s gave %+v, want OK", name, res)
	}
}

// addWebhook adds a target in a cluster without accounts. That queues a greeting, which is a message without reminders.
func (c *cluster) addWebhook(id, address string) {
	c.t.Helper()
	c.apply(fsm.Target{ID: id, Kind: "webhook", Address: address}.Command(""))
}

// attempts returns each attempt to send a message as "TIME TARGET ID TITLES", without the greetings of new targets.
func (c *cluster) attempts() (all []string) {
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, line := range c.sent {
		if !strings.HasSuffix(line, " ") { // a greeting has no titles
			all = append(all, line)
		}
	}
	return all
}

// expect compares two texts.
func expect(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s: %q, want %q", what, got, want)
	}
}

// asPerson applies commands on the settings of a person, or with "" those of a cluster without accounts.
func (c *cluster) asPerson(name string, cmds ...fsm.AccountCommand) {
	c.t.Helper()
	for _, cmd := range cmds {
		if res := c.apply(cmd.Command(fsm.HashSecret(name))); res.Code != todo.OK {
			c.t.Fatalf("%+v: code %d", cmd, res.Code)
		}
	}
}

// upgradeToVersion2 raises the cluster version to 2, which summaries and snoozes need.
func (c *cluster) upgradeToVersion2() {
	c.apply(fsm.NewCommand(fsm.TypeVersion, fsm.Version{ClusterVersion: 2}.Encode()))
}

// delivered returns the attempts without their message IDs, one a line.
func (c *cluster) delivered() string {
	var all []string
	for _, line := range c.attempts() {
		f := strings.SplitN(line, " ", 4)
		all = append(all, f[0]+" "+f[1]+" "+f[3])
	}
	return strings.Join(all, "\n")
}

// dueOn returns the operation that adds a to-do without a reminder.
func dueOn(list, title, date string, more todo.More) todo.Op {
	return todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: title, Date: date, More: more.Normalized()}}
}
