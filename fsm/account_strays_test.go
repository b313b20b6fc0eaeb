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
	n.late = true
	n.want(todo.OK, todoCommand(shareOp("home", "bob", todo.Read)))
	if rows := n.shareRows(); rows != nil {
		t.Errorf("got the rows %q", rows)
	}
}

func TestStraySharesGrantNothingAndEnd(t *testing.T) {
	for version := uint64(1); version < 4; version++ {
		n := nodeWithStrayShare(t, version)
		n.want(todo.OK, todoCommand(shareOp("home", "bob", todo.NoRight)))
		n.do(todoCommand(shareOp("home", "bob", todo.Write)), todoCommand(shareOp("gone", "bobby", todo.Read)), todoCommand(todo.Op{Kind: todo.PurgeList, List: "gone"}))
		n.addPeople("ann", "bob", "eve")
		n.want(todo.OK, as("ann", shareOp("home", "eve", todo.Read)))
		for _, step := range []func(){func() {}, func() { n.do(versionCommand(4)) }} {
			step()
			n.viewAs("ann", func(v *View) {
				if got := v.Shares("home"); !slices.Equal(got, []Share{{"eve", todo.Read}}) {
					t.Errorf("version %d: the shares are %v", v.Version(), got)
				}
			})
			if _, err := CheckBackup(bytes.NewReader(n.backup())); err != nil || n.titlesFor("bob", "ann/home") != "-" || n.titlesFor("eve", "ann/home") != "bins" {
				t.Errorf("version %d: backup: %v; bob sees %q", version, err, n.titlesFor("bob", "ann/home"))
			}
		}
		if rows := n.shareRows(); len(rows) < 2 || strings.Contains(strings.Join(rows, ""), "bob") {
			t.Errorf("version %d: the rise left the rows %q", version, rows)
		}
	}
}

// Release 0.3.0 wrote the two records of a stray share. Members at that release refuse them, so staging must drop them.
func TestStagingDropsStrayShares(t *testing.T) {
	clean := nodeWithStrayShare(t, 3).backup()
	end := bytes.LastIndex(clean[:len(clean)-sha256.Size], []byte{recEnd, recordVersion})
	withShare := func(person string) []byte {
		body := slices.Concat(clean[:end], []byte("s\x01\x05\x03"+person+"\x02"), []byte("r\x01\x072\x03"+person+"\x01\x02"), clean[end:len(clean)-sha256.Size])
		sum := sha256.Sum256(body)
		return append(body, sum[:]...)
	}
	old, n := withShare("bob"), newCurrentNode(t)
	hash := hex.EncodeToString(old[len(old)-sha256.Size:])
	if about, err := CheckBackup(bytes.NewReader(old)); err != nil || about.Hash != hash {
		t.Fatalf("got the hash %s, %v", about.Hash, err)
	}
	about, err := n.r.StageBackup(bytes.NewReader(old), true)
	if err != nil || about.Original != hash || about.Size != int64(len(clean)) {
		t.Fatalf("got %+v, %v", about, err)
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
		t.Errorf("restored %q and the rows %q", n.titles("home"), n.shareRows())
	}
	if _, err := CheckBackup(bytes.NewReader(withShare("BOB"))); err == nil {
		t.Error("a share with an unknown ID is accepted")
	}
}

// One batch deletes a list and fills a new one of that name. The rise counts such a list from before.
func TestEveryListHasAPayer(t *testing.T) {
	for _, version := range []uint64{2, 3, 4} {
		for _, frees := range []todo.Op{deleteListOp("shop"), renameListOp("shop", "old")} {
			n := newNode(t)
			n.do(versionCommand(version))
			n.addPeople("ann", "bob")
			n.account(Root, SetSetting{SettingQuota, "1"})
			n.do(as("bob", addOp("shop", "x")))
			n.want(todo.OK, as("bob", frees, addOp("shop", "y")))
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
