package offline

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"todod/deploy/need"
	"todod/server/nodeerr"
)

// oldFolder unpacks the folder of a single node of b9f83b5. It has two writes, and the second is only in the log.
func oldFolder(t *testing.T) (data string, files map[string][]byte) {
	data, files = t.TempDir(), map[string][]byte{}
	for _, name := range []string{"node.json", "raft.db", "replica.db"} {
		b, _ := os.ReadFile("testdata/v0/" + name + ".gz")
		in, err := gzip.NewReader(bytes.NewReader(b))
		if err == nil {
			files[name], err = io.ReadAll(in)
		}
		if err := errors.Join(err, os.MkdirAll(data+"/n1", 0o700), os.WriteFile(data+"/n1/"+name, files[name], 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return data, files
}

func wantFiles(t *testing.T, dir string, files map[string][]byte) {
	t.Helper()
	for name, want := range files {
		if got, err := os.ReadFile(filepath.Join(dir, name)); !bytes.Equal(got, want) {
			t.Errorf("%s has changed: %v", name, err)
		}
	}
}

// The migration of a folder of format 0 is interrupted at each step in turn, and run again. The result has both writes,
// of which one was only in the old log, and the same cluster and epoch. The old files are kept unchanged.
func TestInterruptedMigrationResumes_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for stopAt := 1; ; stopAt++ {
		data, files := oldFolder(t)
		before, err := Verify(data, "")
		if err != nil || before.Replica.Rev != 1 {
			t.Fatalf("verifying the old folder gave %+v, %v, want rev 1", before, err)
		}

		// A panic in the step's hook stands for a crash.
		var stopped any // the name of that step
		func() {
			defer func() { stopped = recover() }()
			steps := 0
			_, err = (&Recovery{Step: func(step string) {
				steps++
				if steps == stopAt {
					panic(step)
				}
			}}).Migrate(data, "")
		}()

		_, resumeErr := new(Recovery).Migrate(data, "")
		after, verifyErr := Verify(data, "")
		if err := errors.Join(err, resumeErr, verifyErr); err != nil {
			t.Fatalf("stopped at %v: %v", stopped, err)
		}
		if after.Format0() || after.Replica.Rev != 2 || after.ClusterID != before.ClusterID || after.Replica.Epoch != before.Replica.Epoch {
			t.Errorf("stopped at %v: %+v", stopped, after.Info)
		}
		wantFiles(t, data+"/n1/before-upgrade-1", files)
		if stopped == nil { // the migration has fewer steps
			break
		}
	}
}

// A changed title in the log or the replica of an old folder is damage. The migration fails, and changes no file.
func TestDamagedOldFolderStaysAsItIs(t *testing.T) {
	for _, c := range []struct {
		file, title string
		code        int
	}{{"raft.db", "logged", nodeerr.ExitUnknownEntry}, {"replica.db", "flushed", nodeerr.ExitStorage}} {
		data, files := oldFolder(t)
		files[c.file] = bytes.ReplaceAll(files[c.file], []byte(c.title), bytes.ToUpper([]byte(c.title)))
		if err := os.WriteFile(data+"/n1/"+c.file, files[c.file], 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := new(Recovery).Migrate(data, ""); err == nil || nodeerr.AsExit(err).Code != c.code {
			t.Errorf("damage in %s: %v", c.file, err)
		}
		wantFiles(t, data+"/n1", files)
	}
}

func TestOldFolderWithoutClusterKeepsItsPhase(t *testing.T) {
	for phase, rest := range map[string]string{"empty": ``, "joining": `,"targets":["127.0.0.1:1"],"peers":{"127.0.0.1:2":"n2"}`} {
		data := t.TempDir()
		state := `{"version":1,"id":"n1","folder":"F","phase":"` + phase + `"` + rest + `}`
		written := errors.Join(os.Mkdir(data+"/n1", 0o700), os.WriteFile(data+"/n1/node.json", []byte(state), 0o600))
		_, err := new(Recovery).Migrate(data, "")
		v, verifyErr := Verify(data, "")
		if err := errors.Join(written, err, verifyErr); err != nil || v.Phase != phase || v.Folder == "F" {
			t.Errorf("the migrated folder in phase %s is %+v, %v, want the same phase and a new key", phase, v, err)
		}
	}
}
