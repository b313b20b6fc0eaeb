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

// attachPhotoCommand returns the command that attaches a file with this content to the first to-do of the list bob.
func attachPhotoCommand(data []byte) todo.Command {
	file := &todo.Attachment{Name: "a", Type: "image/jpeg", Size: int64(len(data)), SHA256: sha256.Sum256(data)}
	return todo.Command{Ops: []todo.Op{{Kind: todo.AddComment, List: "bob", ID: 1, Comments: []todo.Comment{{File: file}}}}}
}

// An upload survives the death of the leader. An upload that meets full disks fails, and the periodic sweep deletes its
// chunks.
func TestUploadThroughFaults(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		leader := d.leader().id
		at := d.runningExcept(leader)
		data := bytes.Repeat([]byte("photo"), fsm.ChunkSize) // five chunks
		d.mustAddEntries(at, 1)
		attach := func(midway func()) (fsm.Result, error) { // midway runs after two chunks
			cmd := attachPhotoCommand(data)
			content := readerWithStep{bytes.NewReader(data), midway}
			return NewUploader(d.node(at)).Attach(context.Background(), cmd, WriteOptions{}, content, 5*time.Second)
		}

		// The leader dies during the first upload.
		if res, err := attach(func() { d.crash(leader) }); err != nil || res.Code != todo.OK {
			t.Fatalf("the upload through a failover gave code %d, %v, want OK", res.Code, err)
		}
		d.mustStart(leader, nil)

		// All disks fill up during the second upload.
		_, err := attach(func() {
			for _, disk := range d.disks {
				disk.free.Store(0)
			}
			time.Sleep(10 * time.Second)
		})
		if e := nodeerr.As(err); err == nil || e.Kind != nodeerr.DiskFull || e.Outcome != nodeerr.NotApplied {
			t.Errorf("the upload on full disks gave %v, want DiskFull and NotApplied", err)
		}

		// The spool, a temporary file for an incoming upload, takes no data either.
		spool, err := d.node(at).Spool()
		if err != nil {
			t.Fatal(err)
		}
		defer spool.Close()
		if _, err := spool.Write(data); err == nil || nodeerr.As(err).Kind != nodeerr.DiskFull {
			t.Errorf("a write to a spool on a full disk gave %v, want DiskFull", err)
		}

		// Two chunks of the failed upload are stored beside the first file, until the sweep.
		if used := d.attachmentBytes(at); used != int64(len(data)+2*fsm.ChunkSize) {
			t.Errorf("%d bytes are stored before the sweep, want %d and two chunks", used, len(data))
		}
		time.Sleep(5 * time.Second) // the upload has given up its reservation, so the sweep waits for no timeout
		for _, id := range d.running() {
			if used := d.attachmentBytes(id); used != int64(len(data)) {
				t.Errorf("%s has %d bytes after the sweep, want %d", id, used, len(data))
			}
		}
	})
}

// There is room for one file. An upload reserves that room at its start, so another upload is refused before it sends
// chunks. A retry with the same idempotency key is not refused, and the file is stored once.
func TestUploadsReserveTheirRoom(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		at := d.runningExcept(d.leader().id)
		data := bytes.Repeat([]byte("photo"), 3*fsm.ChunkSize)
		d.mustAddEntries(at, 1)
		oneMiB := fsm.SetSetting{Name: fsm.SettingAttachments, Value: "1"}
		if _, err := d.node(at).ChangeAccounts(context.Background(), oneMiB, fsm.Root); err != nil {
			t.Fatal(err)
		}
		attach := func(ctx context.Context, key string, midway func()) (fsm.Result, error) { // midway runs after two chunks
			cmd := attachPhotoCommand(data)
			content := readerWithStep{bytes.NewReader(data), midway}
			return NewUploader(d.node(at)).Attach(ctx, cmd, WriteOptions{Key: key}, content, 5*time.Second)
		}

		// A cancelled upload must give its room back, or the next one would fail.
		ctx, leave := context.WithCancel(context.Background())
		if _, err := attach(ctx, "a client that leaves", leave); err == nil {
			t.Fatal("the cancelled upload succeeded, want an error")
		}

		// Another upload and a retry run in the middle of the first. The retry finishes, so the first gets its result.
		first, err := attach(context.Background(), "first", func() {
			res, err := attach(context.Background(), "second", func() { t.Error("the second upload sent chunks") })
			if err != nil || res.Code != fsm.AttachmentsFull {
				t.Errorf("the second upload gave code %d, %v, want AttachmentsFull", res.Code, err)
			}
			if res, err := attach(context.Background(), "first", func() {}); err != nil || res.Code != todo.OK {
				t.Errorf("the retry gave code %d, %v, want OK", res.Code, err)
			}
		})
		if err != nil || first.Code != todo.OK || !first.Replayed {
			t.Errorf("the first attempt gave %+v, %v, want a replayed OK", first, err)
		}

		time.Sleep(5 * time.Second) // the sweep deletes the unused chunks
		if used := d.attachmentBytes(at); used != int64(len(data)) {
			t.Errorf("%d bytes are stored, want %d", used, len(data))
		}
	})
}

// A file would fill the disk of n2, and so stop that node. Two voters need n2 for a majority, so they refuse the file
// and store nothing. Three voters accept it.
func TestUploadSparesTheDisksOfAMajority(t *testing.T) {
	for voters, wantRefusal := range map[int]bool{2: true, 3: false} {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t)
			s.set = func(c *Config) { c.DiskReserve = 1 << 10 }
			s.startCluster(voters)
			s.mustAddEntries("n1", 1)
			data := bytes.Repeat([]byte("photo"), 10_000)
			s.disks["n2"].free.Store(int64(len(data)))
			s.await("n1 to learn the free space of n2", func() bool {
				return s.node("n1").Cluster().Members[1].Free == int64(len(data))
			})

			cmd := attachPhotoCommand(data)
			_, err := NewUploader(s.node("n1")).Attach(t.Context(), cmd, WriteOptions{}, bytes.NewReader(data), 5*time.Second)
			asWanted := err == nil
			if wantRefusal {
				asWanted = err != nil && nodeerr.As(err).Kind == nodeerr.DiskFull && s.attachmentBytes("n1") == 0
			}
			if !asWanted {
				t.Errorf("%d voters: got %v and %d stored bytes, want a refusal: %v",
					voters, err, s.attachmentBytes("n1"), wantRefusal)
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
