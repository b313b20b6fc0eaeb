package fsm

import (
	"bufio"
	"compress/gzip"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// testdata/golden has a folder for each release:
//
//	log.txt        the entries of a log, with the rev and the hashes after every tenth
//	replica.db.gz  the file of a replica that has applied half of them
//	lists.backup   a backup; from version 6 it has two people whose names others have in the log
//	restored.txt   the state after its restore
//
// Two releases that run side by side in a cluster must agree on all of them. A change that breaks them needs a new
// version of the commands, not new files. A version without a folder is tested with temporary files.

// TestGoldenLogs applies the log of each release and expects its state.
func TestGoldenLogs(t *testing.T) {
	eachRelease(t, func(t *testing.T, dir string) {
		applyGolden(t, dir, newNode(t), 0)
	})
}

// The golden logs have every version of every command that this program can apply.
func TestGoldenLogsHoldEveryCommand(t *testing.T) {
	type typeAndVersion struct {
		typ     machine.Type
		version uint8
	}
	logged := map[typeAndVersion]bool{}
	eachRelease(t, func(t *testing.T, dir string) {
		b, err := os.ReadFile(filepath.Join(dir, "log.txt"))
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(b)) {
			text, ok := strings.CutPrefix(strings.TrimSpace(line), "entry ")
			if !ok { // a Raft configuration or a recorded state
				continue
			}
			data, err := hex.DecodeString(text)
			if err != nil {
				t.Fatal(err)
			}
			_, cmds, err := machine.DecodeLogEntry(data)
			if err != nil {
				t.Fatal(err)
			}
			for i := range cmds {
				logged[typeAndVersion{cmds[i].Type, cmds[i].Version}] = true
			}
		}
	})

	for typ, spec := range commandTable {
		if spec.since == 0 { // no command has this number
			continue
		}
		if machine.Type(typ) == TypeRestore { // it needs a backup as well as the log, so restored.txt covers it
			continue
		}
		for v := spec.since; v <= releaseVersion; v++ {
			if !logged[typeAndVersion{machine.Type(typ), v}] {
				t.Errorf("no golden log has a command of type %d, version %d: add it to goldenSteps", typ, v)
			}
		}
	}
}

// TestGoldenReplicas opens the replica of each release, as an upgraded node does, and sends it to a new node. Both then
// apply the rest of the log.
func TestGoldenReplicas(t *testing.T) {
	eachRelease(t, func(t *testing.T, dir string) {
		own := t.TempDir()
		unzip(t, filepath.Join(dir, "replica.db.gz"), filepath.Join(own, machine.FileName))
		n := openNode(t, own, nil)
		from, _ := n.r.Applied()
		if from < 10 || from%10 != 0 { // the golden log records the state after every tenth entry
			t.Fatalf("the replica is at entry %d, want a positive multiple of 10", from)
		}

		other := newNode(t)
		if err := installSnapshot(n, other); err != nil {
			t.Fatal(err)
		}
		applyGolden(t, dir, n, from)
		applyGolden(t, dir, other, from)
	})
}

// eachRelease runs check on the golden folder of each cluster version. If the newest has none yet, it writes a
// temporary folder, or the real one if the variable GOLDEN names that version.
func eachRelease(t *testing.T, check func(t *testing.T, dir string)) {
	for version := 1; version <= releaseVersion; version++ {
		name := fmt.Sprint("v", version)
		dir := filepath.Join("testdata", "golden", name)
		if _, err := os.Stat(dir); err != nil && version == releaseVersion {
			if os.Getenv("GOLDEN") != name {
				dir = filepath.Join(t.TempDir(), name)
			}
			writeGolden(t, dir)
		}
		t.Run(name, func(t *testing.T) { check(t, dir) })
	}
}

// applyGolden replays the log that a release has recorded in dir, and checks that the node reaches the recorded states.
// The node already has the entries up to the index after. A line of the log is "entry HEX", "conf HEX" for a Raft
// configuration, or "state REV HASHES", which the node must match at that point.
func applyGolden(t *testing.T, dir string, n *node, after uint64) {
	t.Helper()
	f, err := os.Open(filepath.Join(dir, "log.txt"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	index, states := uint64(0), 0
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		kind, rest, _ := strings.Cut(lines.Text(), " ")
		if kind == "state" {
			if index < after { // the node is already beyond this state
				continue
			}
			states++
			if rest != revAndHashes(n) {
				t.Fatalf("state after entry %d: got %q, want %q", index, revAndHashes(n), rest)
			}
			continue
		}

		data, err := hex.DecodeString(rest)
		if err != nil {
			t.Fatal(err)
		}
		index++
		if index <= after {
			continue
		}
		log := &raft.Log{Index: index, Term: 1, Data: data}
		if kind == "conf" {
			log.Type = raft.LogConfiguration
		}
		res := n.r.Apply(log)
		if err, halted := res.(error); halted {
			t.Fatalf("entry %d: %v", index, err)
		}
	}

	if err := lines.Err(); err != nil || states < 2 {
		t.Fatalf("compared %d states with the error %v, want at least 2 and no error", states, err)
	}
	n.flushAndCheck()
}

// writeGolden writes this release's golden files to dir. Later releases must reach the same states from them. They are
// a log, a replica at the middle of that log, a backup, and the state after the restore of that backup.
func writeGolden(t *testing.T, dir string) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	n := newNode(t)
	goldenHistory(n)
	backup := goldenNamesakes(t, n) // from another node, where other people have two of the same names

	// Replay the log on a second node, to record the state after every tenth entry and after the last.
	const stateEvery = 10
	replay := newNode(t)
	out := &strings.Builder{}
	half := len(n.log) / 2
	half -= half % stateEvery // the saved replica must be at a recorded state
	for i, log := range n.log {
		kind := "entry"
		if log.Type == raft.LogConfiguration {
			kind = "conf"
		}
		fmt.Fprintln(out, kind, hex.EncodeToString(log.Data))
		replay.r.Apply(log)
		if (i+1)%stateEvery == 0 || i == len(n.log)-1 {
			fmt.Fprintln(out, "state", revAndHashes(replay))
		}
		if i+1 == half {
			replay.flush()
			zip(t, replay.r.Path(), filepath.Join(dir, "replica.db.gz"))
		}
	}

	// Restore the backup, to record the state after it.
	n.stageBackup(backup)
	n.elapsed = 0 // the test that reads restored.txt restores at this time too
	n.do(restoreCommand(backup, restoredEpoch))
	n.wantNamesakesRestored()

	for name, text := range map[string]string{
		"log.txt":      out.String(),
		"lists.backup": string(backup),
		"restored.txt": revAndHashes(n) + "\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// goldenSteps end goldenHistory with the features of later versions. By then ann is an admin, and nobody is signed in.
var goldenSteps = []func(n *node){
	goldenBytes, // first, because it lets a day pass
	goldenPurposes, goldenKeptTargets, goldenPrograms,
	goldenBounds, goldenRoles, goldenRights, goldenCalendars, goldenNotices, goldenAlerts, goldenProbe, goldenLinks,
	goldenProfiles, goldenSubjects, goldenTurns, goldenSections, goldenPurges, goldenLateChanges, goldenStaleTick,
	goldenZones, goldenImports, goldenComments, goldenPayers, goldenImportedFiles, goldenMentions, goldenReservations,
	goldenDefaultReminders, goldenMovedReminders, goldenRedoneMoves, goldenKeys, goldenMissingTodos, goldenLinkedSweep,
	goldenAnchors, goldenReplayedReminder, goldenIdleToken, goldenAuditedMembers, goldenFullHistory, goldenLifetimes,
	goldenSkippedRevs, goldenBriefRecords, goldenPurgingDelete,
	goldenValueLists, goldenVersion10,
	goldenListKinds,
	goldenPasswords, goldenReturns, goldenReplacedPreferences,
}

// goldenHistory applies a command of every type and version that this release proposes.
// Its log becomes the golden log, from which later releases must reach the same state. The values are arbitrary.
func goldenHistory(n *node) {
	goldenUpgrade(n)
	n.do(versionCommand(releaseVersion)) // again, so that the log has this command at the new version too
	applyWorkload(n, 0, 50)
	n.do(markCommand()) // the point at which nodes compare their hashes

	// Edit entries of the workload's lists. Then delete, recreate, restore and purge a list.
	n.do(todoCommand(addOp("list0", "x"),
		todo.Op{Kind: todo.Put, List: "list0", ID: 1, Fields: todo.Fields{Title: "y", Done: true}},
		todo.Op{Kind: todo.Patch, List: "list0", ID: 2, Fields: todo.Fields{Set: todo.FieldDate}},
		deleteOp("list1", 1)))
	n.do(todoCommand(deleteListOp("list2")), addCommand("list2", "anew"), todoCommand(deleteOp("none", 1)))
	n.do(todoCommand(untrashListOp("list2", "back")), todoCommand(todo.Op{Kind: todo.PurgeList, List: "list2"}),
		todoCommand(deleteListOp("back")))
	goldenLists(n)

	// A sweep and client sessions, then the trash and an undo.
	n.do(sweepCommand(1000), sessionCommand("n1", "another boot"), sessionCommand("n2", "boot"))
	n.do(todoCommand(deleteOp("list0", 1)), todoCommand(untrashOp("list0", 1)), todoCommand(doneOp("list0", 2)))
	_, rev := n.r.Applied()
	n.do(todoCommand(todo.Op{Kind: todo.Undo, Rev: rev}), todoCommand(deleteOp("list0", 2), purgeOp("list0", 2)))

	// Settings, a new member, cleanup, reminders, and a retry with an idempotency key.
	n.do(&machine.Command{Type: TypeSettings, Version: 1, Payload: Settings{TrashDays: 7, EventsMiB: 9}.Encode()})
	const nodes, replacesNobody = 2, ""
	n.do(joinTokenCommand("t1", time.Hour, nodes, replacesNobody),
		memberCommand(Member{"n7", "f7", "http7", "raft7", Known, "t1"}))
	n.do(purgeCommand(10), sweepCommand(10))
	goldenReminders(n)
	n.do(keyed(addCommand("list3", "again"), "a key of its own"), keyed(addCommand("list3", "again"), "a key of its own"))

	// Accounts, and the features of later versions.
	goldenAccounts(n)
	n.account(Root, SetSetting{SettingAddress, "https://todo.example.org"}, SetSetting{SettingQuota, "100"})
	n.account(Root, SetSetting{SettingOffSite, `{"last":1,"every":86400000}`}, SetSetting{SettingRestored, "1"})
	for _, step := range goldenSteps {
		step(n)
	}
	goldenHooks(n)
	goldenTime(n) // sets the cluster's time; it comes last, so that it finds rows in every table
}

// goldenReminders adds reminders and each outcome of their delivery to the golden log, a recorded log that later
// releases must replay to the same state. A target is a destination for messages, which wait in the outbox.
func goldenReminders(n *node) {
	n.do(todoCommand(addReminderOp("rings", "a", "-PT15M"), addReminderOp("rings", "b"), addReminderOp("rings", "c")),
		targetCommand(Target{ID: "t1", Kind: "webhook", Address: "https://example.org", Secret: "s"}))
	n.do(deliveryCommand(&n.outbox()[0], Delivered, noRetry)) // the greeting that a new target gets

	// Entries 1 and 2 ring. Their message is postponed, given up and sent again.
	n.elapsed += 1000
	n.fireAt(n.elapsed, "rings", 1, 2)
	n.do(deliveryCommand(&n.outbox()[0], Postponed, testTime+n.elapsed+10))
	n.do(deliveryCommand(&n.outbox()[0], GivenUp, noRetry))
	v := n.view()
	failed := v.Undelivered()
	v.Close()
	n.do(deliveryCommand(&failed[0], SendAgain, noRetry))

	// Mute the list, and set and clear preferences. Add a second target, and remove it by sending only its ID.
	n.account("", Mute{List: "rings", On: true},
		Preference{"lists", `["rings"]`}, Preference{"filters", "[]"}, Preference{"filters", ""})
	n.do(targetCommand(Target{ID: "t2", Kind: "ntfy", Address: "https://example.org"}), targetCommand(Target{ID: "t2"}))
}

// goldenHistory, from which the golden log is written, uses every kind of operation. Two of its lists serve as a sample
// that the operations take effect.
func TestGoldenHistory(t *testing.T) {
	n := newNode(t)
	goldenHistory(n)
	n.flushAndCheck()

	logged := map[todo.Kind]bool{}
	for _, log := range n.log {
		_, cmds, err := machine.DecodeLogEntry(log.Data)
		if err != nil {
			continue // a configuration
		}
		for i := range cmds {
			if cmds[i].Type != TypeTodo {
				continue
			}
			cmd, err := DecodeTodo(cmds[i].Payload)
			if err != nil {
				t.Fatal(err)
			}
			for _, op := range cmd.Ops {
				logged[op.Kind] = true
			}
		}
	}
	for kind := range opGenerators {
		if !logged[kind] {
			t.Errorf("no operation of kind %d: use one in goldenSteps", kind)
		}
	}

	// goldenLists leaves one entry in each of these lists.
	if got := n.titles("whole"); got != "done" {
		t.Errorf("list whole: got %q, want done", got)
	}
	if got := n.titles("renamed"); got != "Dentist" {
		t.Errorf("list renamed: got %q, want Dentist", got)
	}
}

// goldenAccounts adds the commands on accounts to the golden log, a recorded log that later releases must replay to the
// same state. Once there are accounts, commands need a principal: Root, or the hash of a session's or token's secret.
func goldenAccounts(n *node) {
	// Create ann, bob and eve. With their invitation links, ann gets a session and bob a token for only one list.
	n.account("", addPerson("ann", Admin))
	n.account(Root, addPerson("bob", defaultRole), addPerson("eve", defaultRole),
		SignIn{Credential: Credential{Hash: hashOf("ann"), Idle: dayMS}, Link: hashOf("link of ann"), Password: "p"})
	n.account("", SignIn{Credential: Credential{Hash: hashOf("bob"), Lists: []string{"own"}, Token: true, Name: "curl"},
		Link: hashOf("link of bob"), Password: "p"})

	// ann shares lists. bob's token tries a shared list, and the list "own" to which it is limited.
	n.do(as("ann", shareOp("list0", "eve", todo.Read)),
		as("ann", shareOp("list0", "bob", todo.Read)),
		as("ann", shareOp("new", "bob", todo.Write)),
		as("bob", addOp("ann/new", "x")),
		as("bob", addOp("own", "x")))
	n.setSecret(SetSecret{Key: "ca", Value: "k"}) // a secret of the cluster

	// ann marks her session as used, records a backup in the audit log, renames and dismisses bob, and signs out.
	n.account(hashOf("ann"), Seen{}, Note{AuditBackup, "f"},
		SetPerson{Person{ID: idOf("bob"), Name: "rob", Role: Dismissed}}, SignOut{})
}

// goldenReplayedReminder retries an add after the default reminder that it got has changed.
func goldenReplayedReminder(n *node) {
	add := func() *machine.Command { return keyed(as("roz", parcelOp("parcels", "rex")), "the key of a parcel") }
	n.want(todo.OK, add())
	n.account(hashOf("rex"), Preference{DefaultRemind, "-PT1H"})
	if got := strings.Join(n.do(add())[0].Items[0].Entry.More.Get().Remind, " "); got != "-PT5M" {
		n.tb.Fatalf("the retry has the reminders %q, want those of the first answer", got)
	}
}

// goldenIdleToken lets an API token pass its idle timeout after it has made a target, which is a destination for
// reminders. Adding a second token with a second target must not delete the first target.
func goldenIdleToken(n *node) {
	const idleTimeout = 1000 // ms
	n.addPeople("idris")
	addToken := func(secret string) {
		token := Credential{Hash: hashOf(secret), Person: idOf("idris"), Token: true, Idle: idleTimeout}
		n.want(todo.OK, new(SignIn{Credential: token}.Command(hashOf("idris"))))
		target := Target{ID: secret, Kind: "ntfy", Address: "https://example.org/" + secret}
		n.want(todo.OK, new(target.Command(token.Hash)))
	}
	addToken("idle")
	n.elapsed += 2 * idleTimeout
	addToken("fresh")

	v := n.view()
	defer v.Close()
	if got := v.rows.targets(idOf("idris")); len(got) != 2 {
		n.tb.Fatalf("got the targets %v, want both", got)
	}
}

// zip writes a copy of a file, compressed with gzip.
func zip(t *testing.T, from, to string) {
	t.Helper()
	b, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.Create(to)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	w := gzip.NewWriter(f)
	if _, err := w.Write(b); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
}

// unzip writes the contents of a gzip file to another file.
func unzip(t *testing.T, from, to string) {
	t.Helper()
	f, err := os.Open(from)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(to, b, 0o600); err != nil {
		t.Fatal(err)
	}
}
