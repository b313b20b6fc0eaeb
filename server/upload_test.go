package server

import (
	"bytes"
	"context"
	"crypto/sha256"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/nodeerr"
)

// readerWithStep runs a function before it reads the third chunk.
type readerWithStep struct {
	io.ReaderAt
	step func()
}

func (r readerWithStep) ReadAt(b []byte, offset int64) (int, error) {
	if offset == 2*fsm.ChunkSize {
		r.step()
	}
	return r.ReaderAt.ReadAt(b, offset)
}

// An upload survives the death of the leader. One that meets full disks ends, and the sweep leaves nothing of it.
func TestUploadThroughFaults(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		leader := d.leader().id
		at, data := d.runningExcept(leader), bytes.Repeat([]byte("photo"), fsm.ChunkSize)
		d.mustAddEntries(at, 1)
		attach := func(midway func()) (fsm.Result, error) {
			file := &todo.Attachment{Name: "a", Type: "image/jpeg", Size: int64(len(data)), SHA256: sha256.Sum256(data)}
			cmd := todo.Command{Ops: []todo.Op{{Kind: todo.AddComment, List: "bob", ID: 1, Comments: []todo.Comment{{File: file}}}}}
			return NewUploader(d.node(at)).Attach(context.Background(), cmd, WriteOptions{}, readerWithStep{bytes.NewReader(data), midway}, 5*time.Second)
		}
		if res, err := attach(func() { d.crash(leader) }); err != nil || res.Code != todo.OK {
			t.Fatalf("code %d, %v", res.Code, err)
		}
		d.mustStart(leader, nil)
		_, err := attach(func() {
			for _, disk := range d.disks {
				disk.free.Store(0)
			}
			time.Sleep(10 * time.Second)
		})
		if e := nodeerr.As(err); err == nil || e.Kind != nodeerr.DiskFull || e.Outcome != nodeerr.NotApplied {
			t.Errorf("on full disks: %v", err)
		}
		spool, err := d.node(at).Spool()
		if err != nil {
			t.Fatal(err)
		}
		defer spool.Close()
		if _, err := spool.Write(data); err == nil || nodeerr.As(err).Kind != nodeerr.DiskFull {
			t.Errorf("a spool on a full disk: %v", err)
		}
		if used := d.attachmentBytes(at); used != int64(len(data)+2*fsm.ChunkSize) {
			t.Errorf("%d bytes before the sweep", used)
		}
		time.Sleep(5 * time.Second) // the upload has ended itself
		for _, id := range d.running() {
			if used := d.attachmentBytes(id); used != int64(len(data)) {
				t.Errorf("%s has %d bytes after the sweep, want %d", id, used, len(data))
			}
		}
	})
}

// There is room for one file. Other uploads begin in the middle of the first.
func TestUploadsReserveTheirRoom(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		at, data := d.runningExcept(d.leader().id), bytes.Repeat([]byte("photo"), 3*fsm.ChunkSize)
		d.mustAddEntries(at, 1)
		if _, err := d.node(at).ChangeAccounts(context.Background(), fsm.SetSetting{Name: fsm.SettingAttachments, Value: "1"}, fsm.Root); err != nil {
			t.Fatal(err)
		}
		attach := func(ctx context.Context, key string, midway func()) (fsm.Result, error) {
			file := &todo.Attachment{Name: "a", Type: "image/jpeg", Size: int64(len(data)), SHA256: sha256.Sum256(data)}
			cmd := todo.Command{Ops: []todo.Op{{Kind: todo.AddComment, List: "bob", ID: 1, Comments: []todo.Comment{{File: file}}}}}
			return NewUploader(d.node(at)).Attach(ctx, cmd, WriteOptions{Key: key}, readerWithStep{bytes.NewReader(data), midway}, 5*time.Second)
		}
		ctx, leave := context.WithCancel(context.Background())
		if _, err := attach(ctx, "a client that leaves", leave); err == nil {
			t.Fatal("the upload went on")
		}
		first, err := attach(context.Background(), "first", func() {
			if res, err := attach(context.Background(), "second", func() { t.Error("it sent chunks") }); err != nil || res.Code != fsm.AttachmentsFull {
				t.Errorf("another upload: code %d, %v", res.Code, err)
			}
			if res, err := attach(context.Background(), "first", func() {}); err != nil || res.Code != todo.OK {
				t.Errorf("a retry: code %d, %v", res.Code, err)
			}
		})
		if err != nil || first.Code != todo.OK || !first.Replayed {
			t.Errorf("the first attempt: %+v, %v", first, err)
		}
		time.Sleep(5 * time.Second)
		if used := d.attachmentBytes(at); used != int64(len(data)) {
			t.Errorf("%d bytes are stored, want %d", used, len(data))
		}
	})
}

// A file that is larger than a small disk's reserve would stop that node. It is refused if the cluster needs the node.
func TestUploadSparesTheDisksOfAMajority(t *testing.T) {
	for voters, refused := range map[int]bool{2: true, 3: false} {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t)
			s.set = func(c *Config) { c.DiskReserve = 1 << 10 }
			s.startCluster(voters)
			s.mustAddEntries("n1", 1)
			data := bytes.Repeat([]byte("photo"), 10_000)
			s.disks["n2"].free.Store(int64(len(data)))
			s.await("n1 to learn the free space of n2", func() bool { return s.node("n1").Cluster().Members[1].Free == int64(len(data)) })
			file := &todo.Attachment{Name: "a", Type: "image/jpeg", Size: int64(len(data)), SHA256: sha256.Sum256(data)}
			cmd := todo.Command{Ops: []todo.Op{{Kind: todo.AddComment, List: "bob", ID: 1, Comments: []todo.Comment{{File: file}}}}}
			_, err := NewUploader(s.node("n1")).Attach(t.Context(), cmd, WriteOptions{}, bytes.NewReader(data), 5*time.Second)
			if (err != nil) != refused || refused && (nodeerr.As(err).Kind != nodeerr.DiskFull || s.attachmentBytes("n1") != 0) {
				t.Errorf("%d voters: got %v and %d stored bytes, want a refusal: %v", voters, err, s.attachmentBytes("n1"), refused)
			}
		})
	}
}

// A node exits soon after its data folder is gone. Until then it must send uploads and backups to another node.
func TestSpoolsWithoutADataFolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(1)
		n := s.node("n1")
		away := n.folder.Dir + ".away"
		if err := os.Rename(n.folder.Dir, away); err != nil {
			t.Fatal(err)
		}

		_, uploadErr := n.Spool()
		_, backupErr := n.Backup(t.Context(), ReadOptions{Level: Stale})
		if err := os.Rename(away, n.folder.Dir); err != nil {
			t.Fatal(err)
		}

		for what, err := range map[string]error{"an upload": uploadErr, "a backup": backupErr} {
			if kindOf(err) != nodeerr.Stopping {
				t.Errorf("%s without a data folder gave %q, want the refusal of a stopping node", what, err)
			}
		}
	})
}
