package e2e_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"regexp"
	"strings"

	"todod/cmd/localnode"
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

// rollBackOnlyMachine follows the manual after a snapshot of the only machine was restored. New writes then reuse the
// revs and ids of lost ones, and no client takes them for those.
func (s *rollbackStory) rollBackOnlyMachine() {
	t, n1 := s.t, s.nodes[0]
	s.run("todo add home Old", "")
	image := n1.takeImage()
	s.run("todo add home Lost", "")
	var synced api.Synced
	must(t, json.Unmarshal([]byte(s.asAnn(n1, http.StatusOK, "GET", "/v1/lists/home/sync").body), &synced))
	sync := "/v1/lists/home/sync?cursor=" + synced.Cursor
	lostTag := s.asAnn(n1, http.StatusOK, "GET", "/v1/lists/home/entries/2").header.Get("ETag")
	lostEvent := regexp.MustCompile(`\d+\.\d+`).FindString(lostTag)

	n1.rollBack(image)
	waitReady(t, n1)
	s.asAnn(n1, http.StatusGone, "GET", sync) // a client that returns at once

	page, err := os.ReadFile("../../../deploy/docs/members.md")
	must(t, err)
	steps := regexp.MustCompile(`(?s)If it is your only machine.*?systemctl stop todod\s+sudo todod (\w+)\s+sudo systemctl start todod`)
	n1.terminate()
	n1.runPrinted(string(page), steps.String(), "--yes", "--data", n1.Data)
	n1.start()
	waitReady(t, n1)
	s.run("todo add home New", "")
	s.run("todo add home Newer", "")

	s.asAnn(n1, http.StatusGone, "GET", sync)
	s.asAnn(n1, http.StatusGone, "GET", "/v1/events?since="+lostEvent)
	s.asAnn(n1, http.StatusPreconditionFailed, "DELETE", "/v1/lists/home/entries/2", "If-Match", lostTag)
	s.run("todo ls home", "Old")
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
	output, err := os.CreateTemp(s.dir, "output")
	must(t, err)
	defer output.Close()
	cmd := s.command("todo", "watch", "home", "--since", "1")
	cmd.Stdout, cmd.Stderr = output, output
	watch, err := localnode.StartProcess(cmd, nil)
	must(t, err)
	t.Cleanup(watch.Kill)
	printed := func() string {
		text, _ := os.ReadFile(output.Name())
		return string(text)
	}
	s.run("todo add home Stray", "")
	waitFor(t, "the watch to print the copy's write", func() error {
		if !strings.Contains(printed(), "Stray") {
			return errors.New(printed())
		}
		return nil
	})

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
