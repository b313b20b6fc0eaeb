package fsm

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// nodeWithStrayShare returns a node at a released version whose list home was shared with bob before there were accounts.
func nodeWithStrayShare(t *testing.T, version uint64) *node {
	n := newNode(t)
	n.do(versionCommand(version), addCommand("home", "bins"))
	n.want(todo.OK, todoCommand(shareOp("home", "bob", todo.Write)))
	return n
}

func (n *node) shareRows() []string {
	return slices.Concat(n.keysOf(string(tabShare)), n.keysOf(string(tabShared)), n.keysOf(string(tabSharedAt)))
}

func TestShareNeedsAccounts(t *testing.T) {
	n := newCurrentNode(t)
	n.do(addCommand("home", "bins"))
	n.want(NoAccounts, todoCommand(shareOp("home", "bob", todo.Read)))
	n.want(todo.OK, todoCommand(shareOp("home", "bob", todo.NoRight)))
	n.late = true // a command of version 1 is accepted, but stores nothing
	n.want(todo.OK, todoCommand(shareOp("home", "bob", todo.Read)))
	if rows := n.shareRows(); rows != nil {
		t.Errorf("got the rows %q, want none", rows)
	}
}

// Versions 1 to 3 stored shares that were made before there were accounts. Such a stray share gives nothing to a later
// account of that name, and the upgrade to version 4 deletes it.
func TestStraySharesGrantNothingAndEnd(t *testing.T) {
	for version := uint64(1); version < 4; version++ {
		n := nodeWithStrayShare(t, version)
		n.want(todo.OK, todoCommand(shareOp("home", "bob", todo.NoRight)))
		n.do(todoCommand(shareOp("home", "bob", todo.Write)), todoCommand(shareOp("gone", "bobby", todo.Read)),
			todoCommand(todo.Op{Kind: todo.PurgeList, List: "gone"}))
		n.addPeople("ann", "bob", "eve")
		n.want(todo.OK, as("ann", shareOp("home", "eve", todo.Read))) // a real share

		// Before and after the upgrade, only eve has access, and the backup is valid.
		for _, step := range []func(){func() {}, func() { n.do(versionCommand(4)) }} {
			step()
			n.viewAs("ann", func(v *View) {
				if got := v.Shares("home"); !slices.Equal(got, []Share{{"eve", todo.Read}}) {
					t.Errorf("version %d: the shares are %v, want only eve's", v.Version(), got)
				}
			})
			_, err := CheckBackup(bytes.NewReader(n.backup()))
			bobSees, eveSees := n.titlesFor("bob", "ann/home"), n.titlesFor("eve", "ann/home")
			if err != nil || bobSees != "-" || eveSees != "bins" {
				t.Errorf("version %d: backup: %v; bob sees %q, eve %q, want - and bins", version, err, bobSees, eveSees)
			}
		}
		if rows := n.shareRows(); len(rows) < 2 || strings.Contains(strings.Join(rows, ""), "bob") {
			t.Errorf("version %d: the upgrade left the rows %q, want only those of eve's share", version, rows)
		}
	}
}

// A stray share was made before there were accounts, so it has a name in place of an account ID. Release 0.3.0 wrote
// two records for it into backups, and members at that release refuse them. Staging, which stores a backup on a node
// before its restore, must therefore drop them.
func TestStagingDropsStrayShares(t *testing.T) {
	const lastVersionWithStrayShares = 3
	clean := nodeWithStrayShare(t, lastVersionWithStrayShares).backup() // this release leaves the share out

	// A backup is a series of records, an end record, and the SHA-256 of all that.
	hashAt := len(clean) - sha256.Size
	endRecordAt := bytes.LastIndex(clean[:hashAt], []byte{recEnd, recordVersion})
	record := func(kind byte, payload []byte) []byte { return appendBytes([]byte{kind, recordVersion}, payload) }
	// withShare returns the backup with the two records of a stray share for the person, and with a correct hash.
	withShare := func(person string) []byte {
		const sharedAtRev = 2
		personAndRight := append(appendBytes(nil, person), byte(todo.Write))
		personAndRev := appendBytes(appendBytes([]byte{tabSharedAt}, person), []byte{sharedAtRev})
		body := slices.Concat(clean[:endRecordAt],
			record(recShare, personAndRight), record(recRow, personAndRev), clean[endRecordAt:hashAt])
		sum := sha256.Sum256(body)
		return append(body, sum[:]...)
	}

	// The backup of the old release is valid.
	old, n := withShare("bob"), newCurrentNode(t)
	hash := hex.EncodeToString(old[len(old)-sha256.Size:])
	if about, err := CheckBackup(bytes.NewReader(old)); err != nil || about.Hash != hash {
		t.Fatalf("got the hash %s, %v, want %s", about.Hash, err, hash)
	}

	// Staging turns the old backup into the clean one, which restores without a share.
	about, err := n.r.StageBackup(bytes.NewReader(old), stagedByClient)
	if err != nil || about.Original != hash || about.Size != int64(len(clean)) {
		t.Fatalf("got %+v, %v, want the original hash %s and the size %d", about, err, hash, len(clean))
	}
	file, err := n.r.OpenStaged(about.Hash)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if staged, _ := io.ReadAll(file); !bytes.Equal(staged, clean) {
		t.Errorf("staged %q, want %q", staged, clean)
	}
	n.want(todo.OK, restoreCommand(clean, restoredEpoch))
	if n.titles("home") != "bins" || n.shareRows() != nil {
		t.Errorf("restored %q and the rows %q, want bins and no rows", n.titles("home"), n.shareRows())
	}

	// Capital letters are no account name, so this share is damage.
	if _, err := CheckBackup(bytes.NewReader(withShare("BOB"))); err == nil {
		t.Error("a share with an unknown ID is accepted")
	}
}

// One batch deletes or renames a list, and fills a new list of that name. The new list counts against its owner's
// quota. Versions 2 and 3 missed such a list, so the upgrade to version 4 counts it.
func TestEveryListHasAPayer(t *testing.T) {
	for _, version := range []uint64{2, 3, 4} {
		for _, freeName := range []todo.Op{deleteListOp("shop"), renameListOp("shop", "old")} {
			n := newNode(t)
			n.do(versionCommand(version))
			n.addPeople("ann", "bob")
			n.account(Root, SetSetting{SettingQuota, "1"})
			n.do(as("bob", addOp("shop", "x")))
			n.want(todo.OK, as("bob", freeName, addOp("shop", "y")))

			// The quota of 1 MiB has room for 600 kB only once.
			large := as("bob", slices.Repeat([]todo.Op{notesOp(todo.Add, "shop", 0, strings.Repeat("n", 10_000))}, 60)...)
			n.want(todo.OK, large)
			n.do(versionCommand(4))
			n.checkUsage()
			n.want(OverQuota, large)
		}
	}
}

// goldenPayers makes a list with the name that another gives up in the same command.
func goldenPayers(n *node) {
	n.want(todo.OK, as("nan", addOp("anew", "x")))
	n.want(todo.OK, as("nan", deleteListOp("anew"), addOp("anew", "y")))
}
