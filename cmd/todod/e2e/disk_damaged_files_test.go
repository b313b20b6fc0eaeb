package e2e_test

import (
	"encoding/json"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cespare/xxhash/v2"
	bolt "go.etcd.io/bbolt"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// damageFixture gives each test case a copy of a stopped node's folder to damage, while the rest of the cluster runs.
type damageFixture struct {
	t       *testing.T
	g       *group
	n       *node  // the stopped node
	intact  string // an intact copy of its folder
	other   string // the folder of another member
	foreign string // the folder of a node with the same name in another cluster
}

func newDamageFixture(t *testing.T) *damageFixture {
	t.Helper()
	g := newGroup(t, 3)
	l := startLoad(t, g.nodes, 4)
	l.waitAcks(50)
	l.end()
	repeatCommand(t, "transfer", "n1", "--server", g.nodes[0].HTTP)
	g.wantSameHashes(g.nodes...)
	o := &damageFixture{t: t, g: g, n: g.nodes[1], other: filepath.Join(t.TempDir(), "other"), foreign: filepath.Join(t.TempDir(), "alien")}
	o.intact = filepath.Join(t.TempDir(), "whole")
	o.n.terminate()
	copyFolder(t, o.folder(), o.intact)
	g.nodes[2].terminate()
	copyFolder(t, filepath.Join(g.nodes[2].Data, "n3"), o.other)
	g.nodes[2].start()

	alien := newNode(t, "n2")
	alien.start()
	g.waitReady(alien)
	for range 20 {
		alien.add("alien", "of another group")
	}
	alien.terminate()
	copyFolder(t, filepath.Join(alien.Data, "n2"), o.foreign)
	g.waitReady(g.nodes[0], g.nodes[2])
	return o
}

func (o *damageFixture) folder() string { return filepath.Join(o.n.Data, o.n.ID) }

func (o *damageFixture) file(name string) string { return filepath.Join(o.folder(), name) }

// copyFolder replaces the destination with a copy of the source folder.
func copyFolder(t *testing.T, from, to string) {
	t.Helper()
	if err := os.RemoveAll(to); err != nil {
		t.Fatal(err)
	}
	if err := localnode.CopyFolder(to, from); err != nil {
		t.Fatal(err)
	}
}

// damage damages the files of a stopped node.
type damage func(t *testing.T, o *damageFixture)

// These functions can damage any file.
func removed(name string) damage {
	return func(t *testing.T, o *damageFixture) { must(t, os.Remove(o.file(name))) }
}

func withContent(name, text string) damage {
	return func(t *testing.T, o *damageFixture) { must(t, os.WriteFile(o.file(name), []byte(text), 0o600)) }
}

func empty(name string) damage { return withContent(name, "") }

func garbage(name string) damage { return withContent(name, strings.Repeat("garbage\x00\xff", 4000)) }

// truncated truncates a file to a fraction of its used size.
func truncated(name string, part float64) damage {
	return func(t *testing.T, o *damageFixture) {
		must(t, os.Truncate(o.file(name), int64(float64(usedSize(t, o.file(name)))*part)))
	}
}

// usedSize returns the size of a file without the space that bolt preallocated.
func usedSize(t *testing.T, path string) (size int64) {
	t.Helper()
	if filepath.Ext(path) == ".db" {
		db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true})
		must(t, err)
		defer db.Close()
		must(t, db.View(func(tx *bolt.Tx) error { size = tx.Size(); return nil }))
		return size
	}
	info, err := os.Stat(path)
	must(t, err)
	return info.Size()
}

func replacedByFolder(name string) damage {
	return func(t *testing.T, o *damageFixture) {
		must(t, os.RemoveAll(o.file(name)))
		must(t, os.MkdirAll(filepath.Join(o.file(name), "x"), 0o700))
	}
}

// copiedFrom replaces a file with its counterpart from another folder.
func copiedFrom(folder func(o *damageFixture) string, name string) damage {
	return func(t *testing.T, o *damageFixture) {
		b, err := os.ReadFile(filepath.Join(folder(o), name))
		must(t, err)
		must(t, os.WriteFile(o.file(name), b, 0o600))
	}
}

func otherMember(o *damageFixture) string  { return o.other }
func otherCluster(o *damageFixture) string { return o.foreign }

// withNodeFields changes fields of node.json.
func withNodeFields(fields map[string]any) damage {
	return func(t *testing.T, o *damageFixture) {
		b, err := os.ReadFile(o.file("node.json"))
		must(t, err)
		state := map[string]any{}
		must(t, json.Unmarshal(b, &state))
		maps.Copy(state, fields)
		b, err = json.Marshal(state)
		must(t, err)
		must(t, os.WriteFile(o.file("node.json"), b, 0o600))
	}
}

// Each file of a node is in turn missing, empty, truncated, garbage, or from another node, cluster or version. The node must
// either repair itself or exit with a one-sentence error and the right code. It must never start with a wrong identity.
func TestE2EDamagedFiles_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	o := newDamageFixture(t)
	for _, c := range []struct {
		name string
		do   damage
		code int    // 0: the node repairs itself
		says string // part of the error message
	}{
		{"nothing", func(*testing.T, *damageFixture) {}, 0, ""},
		{"node.json missing", removed("node.json"), 73, "node.json is missing"},
		{"node.json empty", empty("node.json"), 73, "node.json is damaged"},
		{"node.json cut", truncated("node.json", 0.5), 73, "node.json is damaged"},
		{"node.json garbage", garbage("node.json"), 73, "node.json is damaged"},
		{"node.json a folder", replacedByFolder("node.json"), 74, "cannot be read"},
		{"node.json of another node", copiedFrom(otherMember, "node.json"), 73, "belongs to node n3"},
		{"node.json of another cluster", copiedFrom(otherCluster, "node.json"), 73, "node.key"},
		{"node.json newer", withNodeFields(map[string]any{"format": 2}), 73, "has format 2"},
		{"node.json in an unknown phase", withNodeFields(map[string]any{"phase": "dreaming"}), 73, "node.json is damaged"},
		{"node.json from before the join", withNodeFields(map[string]any{"phase": "empty", "group": ""}), 73, "node.json is older than"},
		{"node.json without a cluster ID", withNodeFields(map[string]any{"group": ""}), 73, "node.json is damaged"},
		{"partial temporary node.json", withContent("node.json.tmp", `{"for`), 0, ""},

		{"node.key missing", removed("node.key"), 73, "node.key"},
		{"node.key empty", empty("node.key"), 73, "node.key"},
		{"node.key garbage", garbage("node.key"), 73, "node.key"},
		{"node.key of another node", copiedFrom(otherMember, "node.key"), 73, "node.key"},
		{"node.key a folder", replacedByFolder("node.key"), 74, "cannot be read"},

		{"log missing", removed("raft.db"), 73, "is missing or empty"},
		{"log empty", empty("raft.db"), 73, "is missing or empty"},
		{"log cut within its first page", truncated("raft.db", 0.001), 78, "log is damaged"},
		{"log cut to a third", truncated("raft.db", 0.3), 78, "log is damaged"},
		{"log cut at its end", truncated("raft.db", 0.99), 78, "log is damaged"},
		{"log without preallocated space", truncated("raft.db", 1), 0, ""},
		{"log garbage", garbage("raft.db"), 78, "log is damaged"},
		{"log a folder", replacedByFolder("raft.db"), 74, "log cannot be opened"},
		{"log newer", withRow("raft.db", "conf", "Owner", func(b []byte) []byte {
			return []byte(strings.Replace(string(b), `"version":`, `"version":9`, 1))
		}), 73, "newer todod"},
		{"log of another node", copiedFrom(otherMember, "raft.db"), 73, "another data folder"},
		{"log of another cluster", copiedFrom(otherCluster, "raft.db"), 73, "another data folder"},

		// This case must precede the other repairs. After a repair, an older replica counts as an old copy.
		{"replica of another node", copiedFrom(otherMember, "replica.db"), 0, ""},
		{"replica missing", removed("replica.db"), 0, ""},
		{"replica empty", empty("replica.db"), 0, ""},
		{"replica cut within its first page", truncated("replica.db", 0.001), 0, ""},
		{"replica cut to a third", truncated("replica.db", 0.3), 0, ""},
		{"replica cut at its end", truncated("replica.db", 0.99), 0, ""},
		{"replica without preallocated space", truncated("replica.db", 1), 0, ""},
		{"replica garbage", garbage("replica.db"), 0, ""},
		{"replica a folder", replacedByFolder("replica.db"), 74, "replica"},
		{"replica newer", withRow("replica.db", "rows", metaKey, newerRow), 73, "newer todod"},
		{"replica of another cluster", copiedFrom(otherCluster, "replica.db"), 73, "another cluster"},
		{"partial temporary replica", withContent("replica-1.tmp", "half"), 0, ""},

		{"canary missing", removed("canary"), 0, ""},
		{"canary empty", empty("canary"), 0, ""},
		{"canary garbage", garbage("canary"), 0, ""},
		{"canary a folder", replacedByFolder("canary"), 74, "cannot be used"},
		{"lock missing", removed("lock"), 0, ""},
		{"lock garbage", garbage("lock"), 0, ""},
		{"lock a folder", replacedByFolder("lock"), 1, "cannot be written"},
		{"unknown files", func(t *testing.T, o *damageFixture) { withContent("x.db", "x")(t, o); replacedByFolder("old")(t, o) }, 0, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			copyFolder(t, o.intact, o.folder())
			c.do(t, o)
			o.want(t, c.code, c.says)
		})
	}
}

func (o *damageFixture) want(t *testing.T, code int, says string) {
	t.Helper()
	if code == 0 {
		o.n.start()
		defer o.n.Kill()
		o.g.waitReady(o.n)
		o.g.wantSameHashes(o.g.nodes...)
		o.n.terminate()
		copyFolder(t, o.folder(), o.intact) // the cluster would now reject the previous copy as old
		return
	}
	_, stderr, got := command(t, o.n.Command()...)
	if got != code {
		t.Errorf("exit code %d, want %d", got, code)
	}
	wantSentence(t, stderr, says, o.n.Data)
}

// withRow changes a row of a bolt file.
func withRow(name, bucket, key string, change func(value []byte) []byte) damage {
	return func(t *testing.T, o *damageFixture) {
		db, err := bolt.Open(o.file(name), 0o600, nil)
		must(t, err)
		defer db.Close()
		must(t, db.Update(func(tx *bolt.Tx) error {
			b := tx.Bucket([]byte(bucket))
			return b.Put([]byte(key), change(append([]byte(nil), b.Get([]byte(key))...)))
		}))
	}
}

const metaKey = "\x00meta"

// newerRow returns a replica's meta row as a newer version would write it.
func newerRow(row []byte) []byte {
	row = row[:len(row)-4]
	row[0]++
	sum := crc32.Update(uint32(xxhash.Sum64String(metaKey)), crc32.MakeTable(crc32.Castagnoli), row)
	return append(row, byte(sum>>24), byte(sum>>16), byte(sum>>8), byte(sum))
}

// The lock file is deleted while a node holds the lock.
func TestE2ELockFileDeleted(t *testing.T) {
	n := newNode(t, "n1")
	n.start()
	waitReady(t, n)
	must(t, os.Remove(filepath.Join(n.Data, n.ID, "lock")))
	_, stderr, code := command(t, "serve", "--id", n.ID, "--data", n.Data, "--http", freeAddr(t), "--raft", freeAddr(t))
	if code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	wantSentence(t, stderr, "another process", n.Data)
	n.add("bob", "after")
	n.terminate()
}
