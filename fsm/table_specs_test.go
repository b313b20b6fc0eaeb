package fsm

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"todod/fsm/boltstore"
	"todod/fsm/todo"
)

func TestEveryTableIsDescribed(t *testing.T) {
	files, _ := filepath.Glob("*.go")
	declared, constant := map[byte]bool{}, regexp.MustCompile(`\b(tab[A-Z]\w*) += '(.)'`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range constant.FindAllSubmatch(text, -1) {
			switch table := tableOf(m[2][0]); {
			case table.since == 0 || table.since > releaseVersion || table.scope == 0 || table.onRestore == 0:
				t.Errorf("%s needs a complete row in tableSpecs", m[1])
			case declared[table.letter]:
				t.Errorf("%s has the letter of another table", m[1])
			case (table.record == recRow) != (table.valid != nil), table.record != 0 && table.onRestore == emptied:
				t.Errorf("%s: record, valid and onRestore do not fit together", m[1])
			case table.inList() && table.onRestore == merged:
				t.Errorf("%s cannot be merged: a restore gives lists new numbers", m[1])
			}
			declared[m[2][0]] = true
		}
	}
	if len(declared) != len(tableSpecs) {
		t.Errorf("%d tables have %d rows in tableSpecs", len(declared), len(tableSpecs))
	}
}

// An older program decodes these rows before it learns the cluster's version. With one more value it would report damage.
func TestVersion1Layout(t *testing.T) {
	if got := []int{len(new(meta).Append(nil)), len(Settings{}.Encode()), len(new(Person).append(nil))}; !slices.Equal(got, []int{28, 2, 6}) {
		t.Errorf("meta, Settings and Person have %v values: put new ones into new rows", got)
	}
	letters := ""
	for _, table := range tableSpecs {
		if table.since == 1 {
			letters += string(table.letter)
		}
	}
	if letters != "ABCDEFKMNOPRSTabcdefghijklmnopqrstuvwxy" {
		t.Errorf("the tables of version 1 are %s", letters)
	}
	for typ, spec := range commandTable {
		if (spec.since == 1) != (typ >= 1 && typ <= 17 || typ >= 20 && typ <= 24) || spec.since > releaseVersion {
			t.Errorf("command type %d is of version %d", typ, spec.since)
		}
	}
	numbers := []int{opMore, opAt, opRev, opTo, opWhere, opIDOf, opUnder, opNext, opMay, opList, moreFirst, moreCompleted, morePlace, moreAdder,
		listTitle, listColour, listArchived, listSort, listWas, listDeleted, listTZ, listProps, listAddress}
	if !slices.Equal(numbers, []int{1, 2, 4, 5, 6, 7, 8, 9, 10, 20, 1, 100, 101, 102, 1, 2, 3, 4, 5, 6, 7, 8, 9}) {
		t.Errorf("operands and fields have the numbers %v", numbers)
	}
}

// plant writes rows without a command. Each has the payload "x".
func (n *node) plant(keys ...string) {
	err := n.r.store.Begin()
	for _, key := range keys {
		n.r.store.Put(key, append(boltstore.NewRow(1), 'x'))
	}
	if err = cmp.Or(err, n.r.store.Commit()); err != nil {
		n.tb.Fatal(err)
	}
}

func TestSweepEmptiesEveryTableOfAList(t *testing.T) {
	n := newCurrentNode(t)
	n.do(addCommand("l", "a"), addCommand("l", "b"), todoCommand(commentOp("l", 1, "c")), todoCommand(deleteOp("l", 2)), todoCommand(todo.Op{Kind: todo.PurgeList, List: "l"}))
	for _, table := range tableSpecs {
		if table.inList() && n.keysOf(numKey(table.letter, 1)) == nil {
			n.plant(numKey(table.letter, 1, 1))
		}
	}
	n.sweepInStepsOf(2)
	for _, table := range tableSpecs {
		if table.inList() && n.keysOf(numKey(table.letter, 1)) != nil {
			t.Errorf("table %c keeps rows of the list", table.letter)
		}
	}
}

func TestRestoreFollowsTheTables(t *testing.T) {
	n := newNode(t)
	goldenHistory(n)
	n.finishSweeps()
	n.flush()
	before := map[byte][]string{}
	for _, table := range tableSpecs {
		before[table.letter] = n.keysOf(string(table.letter))
	}
	n.restoreFrom(n.backup())
	for _, table := range tableSpecs {
		was, is := before[table.letter], n.keysOf(string(table.letter))
		if table.onRestore == emptied && is != nil || (table.onRestore == merged || table.record != 0) && len(is) < len(was) {
			t.Errorf("table %c had %d rows and has %d", table.letter, len(was), len(is))
		}
	}
}

// A row in tableSpecs is all that a new table needs. The restore gives the list b another number.
func TestNewTableIsBackedUpAndSwept(t *testing.T) {
	defer func(was []tableSpec) { tableSpecs = was }(tableSpecs)
	known, valid := tableSpecs, func(_ string, payload []byte) bool { return string(payload) == "x" }
	tableSpecs = sortTables(append(slices.Clone(known), tableSpec{'#', 2, scopeEntry, replaced, recRow, valid}, tableSpec{'~', 2, scopePerson, merged, recRow, valid}))
	n := newCurrentNode(t)
	n.do(addCommand("b", "stays"), addCommand("b", "goes"), addCommand("a", "x"))
	n.plant(numKey('#', 1, 1)+"comment", numKey('#', 1, 2)+"comment", "~ann")
	n.do(todoCommand(deleteOp("b", 2), todo.Op{Kind: todo.Purge, List: "b", ID: 2}))
	backup, other := n.backup(), newCurrentNode(t)
	n.sweepInStepsOf(1)
	other.plant("~bob")
	other.restoreFrom(backup)
	got := slices.Concat(n.keysOf("#"), other.keysOf("#"), other.keysOf("~"))
	if want := []string{numKey('#', 1, 1) + "comment", numKey('#', 2, 1) + "comment", "~ann", "~bob"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	tableSpecs = known
	if _, err := CheckBackup(bytes.NewReader(backup)); err == nil {
		t.Error("the rows of an unknown table were dropped")
	}
}

func TestBackupFormatFollowsTheVersion(t *testing.T) {
	n := nodeWithMaxVersion(t, MaxVersion+1)
	for _, c := range []struct {
		version uint64
		begins  string
		err     error
	}{{1, "todod backup 1\n", nil}, {2, "todod backup 3\n", nil}, {3, "todod backup 4\n", nil}, {4, "todod backup 5\n", nil}, {MaxVersion + 1, "todod backup ", ErrUnknown}} {
		n.do(addCommand("l", "x"), versionCommand(c.version))
		var b bytes.Buffer
		if _, err := n.r.Backup(&b, BackupInfo{}); err != nil {
			t.Fatal(err)
		}
		if _, err := CheckBackup(bytes.NewReader(b.Bytes())); !bytes.HasPrefix(b.Bytes(), []byte(c.begins)) || !errors.Is(err, c.err) {
			t.Errorf("version %d: %.15q, %v", c.version, b.Bytes(), err)
		}
	}
}

func TestVersion1WritesNoNewTable(t *testing.T) {
	n := newNode(t)
	goldenLists(n)
	goldenReminders(n)
	goldenAccounts(n)
	for _, step := range []func(){n.finishSweeps, func() { n.restoreFrom(n.backup()) }} {
		step()
		for _, table := range tableSpecs {
			if table.since > 1 && n.keysOf(string(table.letter)) != nil {
				t.Errorf("table %c has rows that an older node lacks", table.letter)
			}
		}
	}
}
