// The helpers for attachments are in files that need the FUSE library.

//go:build amd64 || arm64

package e2e_test

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// A bit of a photo flips in the replica of a sole node, whose log no longer has it. That costs the photo and nothing else.
func TestE2ERecoverWithADamagedAttachment_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	n := newGroup(t, 1).nodes[0]
	random := rand.New(rand.NewPCG(1, 2))
	titles := []string{"tap", "roof"}
	var photos [][]byte
	c := n.Client()
	defer c.Close()
	for i, title := range titles {
		n.add("home", title)
		photo := randomBytes(random, 300<<10)
		_, _, err := c.Attach(t.Context(), "home", uint64(i+1), title+".jpg", bytes.NewReader(photo), api.WriteOptions{})
		must(t, err)
		photos = append(photos, photo)
	}
	n.terminate()
	wantCommand(t, 0, "recover", "--yes", "--data", n.Data) // this empties the log
	replica := filepath.Join(n.Data, n.ID, "replica.db")
	sound, err := os.ReadFile(replica)
	must(t, err)
	part := photos[1][100<<10:][:32]
	damaged := bytes.ReplaceAll(sound, part, append([]byte{part[0] ^ 1}, part[1:]...))
	must(t, os.WriteFile(replica, damaged, 0o600))

	const named = `"roof.jpg" of to-do 2 in the list home`
	n.start()
	n.wantExit(74)
	if said := n.LastLines(1); !strings.Contains(said, "run 'todod recover' here") {
		t.Errorf("the start says: %s", said)
	}
	if shown := wantCommand(t, 0, "recover", "--show", "--data", n.Data); !strings.Contains(shown, named) {
		t.Errorf("recover --show says: %s", shown)
	}
	if _, said, code := command(t, "recover", "--yes", "--data", n.Data); code != 74 || !strings.Contains(said, named) || !strings.Contains(said, "--accept-loss") {
		t.Errorf("recover exits with %d: %s", code, said)
	}
	if _, said, code := command(t, "recover", "--yes", "--accept-loss", "--data", n.Data); code != 0 || !strings.Contains(said, named) || strings.Contains(said, "tap") {
		t.Fatalf("recover --accept-loss exits with %d: %s", code, said)
	}
	if kept, err := os.ReadFile(filepath.Join(n.Data, n.ID, "before-recover-2", "replica.db")); err != nil || !bytes.Equal(kept, damaged) {
		t.Errorf("the damaged replica is not kept: %v", err)
	}
	wantCommand(t, 0, "verify", "--data", n.Data)

	n.start()
	waitReady(t, n)
	backup, other := filepath.Join(t.TempDir(), "backup"), newGroup(t, 1).nodes[0]
	wantCommand(t, 0, "backup", backup, "--server", n.HTTP)
	wantCommand(t, 0, "restore", backup, "--yes", "--foreign", "--server", other.HTTP)
	for _, n := range []*node{n, other} {
		n.wantTitles("home", titles)
		wantAttachment(n, "home", 1, photos[0])
		if got := n.must(200, "GET", entriesPath("home")+"/2/comments", "").body; strings.Contains(got, "roof.jpg") {
			t.Errorf("the lost photo is still listed: %s", got)
		}
	}
}
