package e2e_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"todod/cmd/localnode"
	"todod/fsm"
	"todod/httpapi/api"
)

// asAnn sends a request with Ann's session, if the cluster has accounts, and checks its status.
func (s *rollbackStory) asAnn(n *node, status int, method, path string, header ...string) response {
	s.t.Helper()
	if s.session != "" {
		header = append(header, "Authorization", "Bearer "+s.session)
	}
	return n.must(status, method, path, "", header...)
}

// rollBackOnlyMachine restores an image of the only machine, while a program keeps writing. New to-dos get the ids of lost ones,
// and no client takes them for those.
func (s *rollbackStory) rollBackOnlyMachine() {
	t, n1 := s.t, s.nodes[0]
	s.run("todo add home Old", "")
	image := n1.takeImage()
	s.run("todo add home Lost", "")
	sync := s.syncPath("home")
	lostTag := s.asAnn(n1, http.StatusOK, "GET", "/v1/lists/home/entries/2").header.Get("ETag")
	lostEvent := regexp.MustCompile(`\d+\.\d+`).FindString(lostTag)
	_, lostRev, _ := strings.Cut(lostEvent, ".")

	n1.rollBack(image)
	waitReady(t, n1)
	for i := range 4 {
		for _, path := range []string{sync, sync + "&consistency=stale", "/v1/events?since=" + lostEvent, "/v1/events?since=" + lostRev} {
			if body := s.asAnn(n1, http.StatusGone, "GET", path).body; !strings.Contains(body, `"reason":"skipped_rev"`) {
				t.Errorf("after %d new writes, %s gave %s, want the reason skipped_rev", i, path, body)
			}
		}
		s.asAnn(n1, http.StatusOK, "GET", "/v1/lists/home/entries?consistency=stale", "Todod-Min-Index", lostRev)
		if i == 1 { // the lost add is the last step but one
			s.run("todo undo", "New")
			s.wantConflict("is gone already", "undo")
		}
		s.run("todo add home New", "")
	}

	s.wantConflict("has lost that change", "undo", "--rev", lostRev)
	s.wantConflict("rolled back", "watch", "home", "--since", lostEvent)
	s.asAnn(n1, http.StatusPreconditionFailed, "DELETE", "/v1/lists/home/entries/3", "If-Match", lostTag)
	s.run("todo ls home", "Old")
}

// syncPath returns the path that reads the changes of a list from now on.
func (s *rollbackStory) syncPath(list string) string {
	path := "/v1/lists/" + list + "/sync"
	var synced api.Synced
	must(s.t, json.Unmarshal([]byte(s.asAnn(s.nodes[0], http.StatusOK, "GET", path).body), &synced))
	return path + "?cursor=" + synced.Cursor
}

// wantConflict runs todo, and checks that it exits with 4 and prints a text.
func (s *rollbackStory) wantConflict(text string, args ...string) {
	s.t.Helper()
	cmd := s.command(append([]string{"todo"}, args...)...)
	output, _ := cmd.CombinedOutput()
	if code := cmd.ProcessState.ExitCode(); code != 4 || !strings.Contains(string(output), text) {
		s.t.Errorf("todo %v exited with %d and printed %q, want 4 and %q", args, code, output, text)
	}
}

// restartOnlyMachine restarts the only node four times, with and without writes in between. The rev jumps, and no client notices.
func (s *rollbackStory) restartOnlyMachine() {
	t, n1 := s.t, s.nodes[0]
	s.run("todo add home Old", "")
	sync := s.syncPath("home")
	old := s.asAnn(n1, http.StatusOK, "GET", "/v1/lists/home/entries/1").header
	if rev := old.Get("Todod-Index"); rev != "1" {
		t.Errorf("the first change of a cluster has rev %s, want 1", rev)
	}
	watch, printed := s.startWatch("--since", "0")
	waitForText(t, printed, "Old")

	restart := func() {
		n1.terminate()
		n1.start()
		waitReady(t, n1)
	}
	restart()
	restart()
	for _, title := range []string{"Second", "Third"} {
		s.run("todo add home "+title, "")
		waitForText(t, printed, title)
		restart()
	}
	s.run("todo undo", "Third")
	s.run("todo add home Last", "")
	waitForText(t, printed, "Last")
	if lines := strings.Count(printed(), "\n"); !watch.Running() || lines != 5 {
		t.Errorf("the watch printed %d lines, want one for each of 5 changes, and that it goes on:\n%s", lines, printed())
	}

	synced := s.asAnn(n1, http.StatusOK, "GET", sync)
	if !strings.Contains(synced.body, "Second") || strings.Contains(synced.body, "Old") {
		t.Errorf("the cursor from before the restarts gave %s, want only the later changes", synced.body)
	}
	if rev, _ := strconv.ParseUint(synced.header.Get("Todod-Index"), 10, 64); rev < 4*fsm.MinSkip {
		t.Errorf("after four restarts the rev is %d, want four jumps", rev)
	}
	s.asAnn(n1, http.StatusNotModified, "GET", "/v1/lists/home/entries/1", "If-None-Match", old.Get("ETag"))
}

// startWatch runs 'todo watch home' until the test ends. printed returns its standard output so far.
func (s *rollbackStory) startWatch(args ...string) (watch *localnode.Process, printed func() string) {
	output, err := os.CreateTemp(s.dir, "output")
	must(s.t, err)
	s.t.Cleanup(func() { output.Close() })
	cmd := s.command(append([]string{"todo", "watch", "home"}, args...)...)
	cmd.Stdout = output
	watch, err = localnode.StartProcess(cmd, nil)
	must(s.t, err)
	s.t.Cleanup(watch.Kill)
	return watch, func() string {
		text, _ := os.ReadFile(output.Name())
		return string(text)
	}
}

func waitForText(t *testing.T, printed func() string, text string) {
	t.Helper()
	waitFor(t, "the watch to print "+text, func() error {
		if !strings.Contains(printed(), text) {
			return errors.New(printed())
		}
		return nil
	})
}

// watchOldCopy lets a watch see a write of an old copy, whose rev names another write in the cluster. The watch must not
// go on at the cluster, where it would skip that write.
func (s *rollbackStory) watchOldCopy() {
	t, n1 := s.t, s.nodes[0]
	s.run("todo add home Old", "")
	image := n1.takeImage()
	others := []*node{s.join("n2"), s.join("n3")}
	s.run("todo add home Real", "")
	s.run("todo add home Later", "")
	for _, n := range others {
		n.terminate()
	}

	n1.rollBack(image)
	waitReady(t, n1)
	watch, printed := s.startWatch("--since", "1")
	s.run("todo add home Stray", "")
	waitForText(t, printed, "Stray")

	for _, n := range others {
		n.start()
	}
	waitFor(t, "the watch to end", func() error {
		if watch.Running() {
			return errors.New(printed())
		}
		return nil
	})
	if watch.Code != 4 || strings.Contains(printed(), "Later") {
		t.Errorf("the watch exited with %d, want 4 and no change of the cluster:\n%s", watch.Code, printed())
	}
}
