package server

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"todod/deploy/testseed"
	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/datadir"
	"todod/server/datadir/offline"
	"todod/server/nodeerr"
	"todod/server/raft/raftlog/raftlogtest"
)

// entryWithoutCommands returns a valid log entry of term 1 that changes nothing.
func entryWithoutCommands(index uint64) *raft.Log {
	data := machine.EncodeLogEntry(machine.EntryHeader{Time: int64(index), Term: 1}, nil)
	return &raft.Log{Index: index, Term: 1, Type: raft.LogCommand, Data: data}
}

// logFolder creates the folder of n1, a stopped member of cluster G. Its log has the entries first to last, which change
// nothing, and it has no replica. It returns the node's Config.Data, and the node's own folder in it.
func logFolder(t *testing.T, first, last uint64) (data, dir string) {
	t.Helper()
	data = t.TempDir()
	f, err := datadir.Open(data, "n1")
	if err != nil {
		t.Fatal(err)
	}
	dir = f.Dir
	err = f.Change(func(s *datadir.State) { s.ClusterID, s.Phase = "G", datadir.Member })
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}

	l := openLog(t, dir)
	const fresh = true // a new log takes entries only after a folder and a cluster have claimed it
	err = l.Claim(f.State.Folder, "G", fresh)
	for i := first; i <= last; i++ {
		err = errors.Join(err, l.StoreLog(entryWithoutCommands(i)))
	}
	if err := errors.Join(err, l.Close()); err != nil {
		t.Fatal(err)
	}
	return data, dir
}

// wantRefused checks that n1 does not start on data. The error has the exit code and the text, but not the path.
func wantRefused(t *testing.T, data string, code int, says string) {
	t.Helper()
	n, err := Open(Config{ID: "n1", Data: data, Raft: "127.0.0.1:0", AdvertiseHTTP: "127.0.0.1:1", NoSync: true})
	if err == nil {
		n.Close()
	}
	e, isExit := errors.AsType[*nodeerr.Exit](err)
	if !isExit || e.Code != code || !strings.Contains(e.Reason, says) || strings.Contains(e.Reason, data) {
		t.Errorf("got %+v, want %d and %q", err, code, says)
	}
}

// A node is refused if its replica ends before the log begins, because nothing can fill the gap. A missing replica is built
// again only from a complete log.
func TestReplicaBehindTheLog(t *testing.T) {
	for _, c := range []struct {
		name        string
		first, last uint64
	}{
		{name: "the log was truncated", first: 5, last: 8},
		{name: "the log is empty: a snapshot cleared it", first: 1, last: 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			data, _ := logFolder(t, c.first, c.last)
			wantRefused(t, data, nodeerr.ExitStorage, "replica is damaged")
			_, err := (&offline.Recovery{AcceptLoss: true}).Do(data, "n1", nil)
			if err == nil || !strings.Contains(err.Error(), "since the last backup are lost") {
				t.Errorf("the recovery gave %v, want a refusal that names the last backup", err)
			}
		})
	}

	t.Run("an old replica was restored", func(t *testing.T) {
		data, _ := logFolder(t, 5, 8)

		// An empty replica stands for the old one. It lacks the entries 1 to 4.
		r, err := fsm.Open(fsm.Config{Dir: filepath.Join(data, "n1"), NoSync: true})
		if err := errors.Join(err, r.Close()); err != nil {
			t.Fatal(err)
		}
		wantRefused(t, data, nodeerr.ExitStorage, "replica is damaged")
	})
}

// A damaged log entry is found at the start, even if the replica has applied it. Otherwise it would be found only when
// another node needs it.
func TestDamagedAppliedEntryIsDetected(t *testing.T) {
	data, dir := logFolder(t, 1, 8)
	replica, err := fsm.Open(fsm.Config{Dir: filepath.Join(data, "n1"), NoSync: true, ClusterID: "G"})
	if err != nil {
		t.Fatal(err)
	}
	for i := uint64(1); i <= 8; i++ {
		replica.Apply(entryWithoutCommands(i))
	}
	isThird := func(index uint64) bool { return index == 3 }
	if err := errors.Join(replica.Close(), raftlogtest.FlipEntry(dir, testseed.Rand(t, 1), isThird)); err != nil {
		t.Fatal(err)
	}

	wantRefused(t, data, nodeerr.ExitUnknownEntry, "log entry 3")
	_, err = offline.Verify(data, "n1")
	why, isExit := errors.AsType[*nodeerr.Exit](err)
	if !isExit || why.Code != nodeerr.ExitUnknownEntry {
		t.Errorf("Verify gave %v, want ExitUnknownEntry", err)
	}
}

// A running node that finds a damaged entry is told to start over only if the other nodes can remove it.
// That takes three voters for the voter n1, and is always possible for the non-voter n4.
func TestAdviceForALogThatIsDamagedWhileRunning(t *testing.T) {
	for voters, advice := range map[int]string{1: "todod recover --help", 2: "todod recover --help", 3: "todod reset"} {
		withCluster(t, voters, func(t *testing.T, s *sim) {
			if err := s.joinAsNonVoter("n4"); err != nil {
				t.Fatal(err)
			}
			s.awaitEqualReplicas()

			for id, want := range map[string]string{"n1": advice, "n4": "todod reset"} {
				// A stand-in with the node's state gets the failure, so that the real node keeps running.
				damaged := &Node{id: id, log: s.log, ended: make(chan struct{}), folder: s.node(id).folder}
				damaged.current.Store(s.groupOf(id))
				damaged.storageFailed(machine.ErrDamaged)
				if why := damaged.Err(); why.Code != nodeerr.ExitUnknownEntry || !strings.Contains(why.Reason, want) {
					t.Errorf("%s with %d voters: got %d %q, want the advice %q", id, voters, why.Code, why.Reason, want)
				}
			}
		})
	}
}

// A log belongs to one node and one cluster. It is refused elsewhere, even in the same folder with another cluster ID.
func TestLogOwner(t *testing.T) {
	data, dir := logFolder(t, 1, 3)
	f, err := datadir.OpenStopped(data, "n1")
	if err != nil {
		t.Fatal(err)
	}
	folder := f.State.Folder
	// The node needs a peer, because a sole node would be told to recover instead.
	err = f.Change(func(s *datadir.State) { s.Peers = map[string]datadir.Peer{"n2": {}} })
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}

	// The log records its owner beside Raft's term and vote. Each case overwrites that record.
	editHardState := func(change func(b *bolt.Bucket) error) {
		t.Helper()
		db, err := bolt.Open(filepath.Join(dir, datadir.HardStateFile), 0o600, nil)
		if err != nil {
			t.Fatal(err)
		}
		err = db.Update(func(tx *bolt.Tx) error { return change(tx.Bucket([]byte("conf"))) })
		if err := errors.Join(err, db.Close()); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		owner string // "" for none
		code  int
		says  string
	}{
		{`{"version":1,"folder":"OTHER","group":"G"}`, nodeerr.ExitFolderRefused, "another data folder"},
		{`{"version":1,"folder":"` + folder + `","group":"OTHER"}`, nodeerr.ExitFolderRefused, "another data folder"},
		{`{"version":3,"folder":"` + folder + `","group":"G"}`, nodeerr.ExitFolderRefused, "newer todod"},
		{`{"version":0,"folder":"` + folder + `","group":"G"}`, nodeerr.ExitUnknownEntry, "log is damaged"},
		{`{"version":`, nodeerr.ExitUnknownEntry, "log is damaged"},
		{"", nodeerr.ExitUnknownEntry, "log is damaged"},
	} {
		editHardState(func(b *bolt.Bucket) error {
			if c.owner == "" {
				return b.Delete([]byte("Owner"))
			}
			return b.Put([]byte("Owner"), []byte(c.owner))
		})
		wantRefused(t, data, c.code, c.says)
	}
}
