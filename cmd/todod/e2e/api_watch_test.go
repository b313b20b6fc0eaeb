package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// A client follows changes through the loss of its node and of the leader, until a restore. It receives each acknowledged change
// exactly once and in order.
func TestE2EWatchThroughFailovers_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	g := newGroup(t, 3)
	client, err := api.NewClient([]string{g.nodes[0].HTTP, g.nodes[1].HTTP, g.nodes[2].HTTP}, api.Options{Patience: 30 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	const changes = 120
	ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		for i := range changes {
			if _, _, err := client.AddEntry(ctx, "bob", api.NewEntry{Title: fmt.Sprint(i)}, api.WriteOptions{}); err != nil {
				t.Errorf("add %d: %v", i, err)
				cancel()
				return
			}
		}
	}()
	defer func() { <-done }()

	var killed *node
	last := api.Change{ID: "0"}
	for change, err := range client.Watch(ctx, "", "0") {
		if err != nil {
			t.Fatal(err)
		}
		if change.Rev != last.Rev+1 || len(change.Items) != 1 || change.Items[0].Entry.Title != fmt.Sprint(last.Rev) {
			t.Fatalf("got change %+v after %+v", change, last)
		}
		last = change
		switch change.Rev {
		case changes / 4: // the client started on this node
			g.nodes[0].Kill()
		case changes / 2:
			g.nodes[0].start()
			waitReady(t, g.nodes[0])
			killed = g.leader()
			killed.Kill()
		}
		if change.Rev == changes {
			break
		}
	}
	if last.Rev != changes {
		t.Fatalf("got last change %+v, want rev %d", last, changes)
	}

	running := g.others(killed)[0]
	file := filepath.Join(t.TempDir(), "lists.backup")
	wantCommand(t, 0, "backup", file, "--server", running.HTTP)
	wantCommand(t, 0, "restore", file, "--yes", "--server", running.HTTP)
	for _, err := range client.Watch(ctx, "", last.ID) {
		if !errors.Is(err, api.CodeGone) {
			t.Errorf("after a restore: %v", err)
		}
		break
	}
}
