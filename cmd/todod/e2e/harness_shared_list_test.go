package e2e_test

import (
	"encoding/json"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"todod/httpapi/api"
)

// sharedHome is a cluster in which Ann shares her list home with Eve. Eve is the second member, and no admin.
type sharedHome struct {
	*accounts
	computer string // Eve's home folder, in which she has signed in with todo
}

func newSharedHome(t *testing.T, g *group) *sharedHome {
	t.Helper()
	h := &sharedHome{&accounts{g, map[string]string{}, map[string]string{}}, t.TempDir()}
	n := g.nodes[0]
	code := h.code(h.as("", n, 200, "POST", "/v1/people", `{"name":"ann"}`))
	welcome := h.as("", n, 200, "POST", "/v1/welcome", `{"code":"`+code+`","password":"`+testPassword+`"}`)
	h.secrets["ann"] = sessionCookie(welcome)

	var invitation api.Link
	must(t, json.Unmarshal([]byte(h.as("ann", n, 200, "POST", "/v1/people", `{"name":"eve"}`).body), &invitation))
	h.eveTypes("login", invitation.Link)
	h.as("ann", n, 204, "PUT", "/v1/lists/home/shares/eve", `{"may":"write"}`)
	return h
}

// eveTypes runs todo on Eve's computer, and returns what it printed on standard output.
func (h *sharedHome) eveTypes(args ...string) string {
	h.t.Helper()
	cmd := exec.Command(program(h.t, "todo"), args...)
	cmd.Env = []string{"HOME=" + h.computer, "TODO_SERVER=" + strings.Join(h.addrs(), ","), "TODO_TIMEOUT=30s"}
	cmd.Stdin = strings.NewReader(testPassword + "\n")
	out, errs, code := runCommand(h.t, cmd)
	if code != 0 {
		h.t.Fatalf("todo %s: exit code %d\n%s%s", args[0], code, out, errs)
	}
	return strings.TrimSpace(out)
}

// annAdds adds to-dos to the shared list.
func (h *sharedHome) annAdds(n *node, bodies ...string) {
	h.t.Helper()
	for _, body := range bodies {
		h.as("ann", n, 201, "POST", "/v1/lists/home/entries", body)
	}
}

// annReads returns the body of a GET below /v1/lists/home/entries.
func (h *sharedHome) annReads(n *node, rest string) string {
	h.t.Helper()
	return h.as("ann", n, 200, "GET", "/v1/lists/home/entries"+rest, "").body
}

// sharedSegment returns the segment of the shared list in Eve's CalDAV paths. It looks for it as phones.md says.
func (h *sharedHome) sharedSegment(n *node, token string) string {
	h.t.Helper()
	lists := n.must(207, "PROPFIND", "/dav/me/", "", "Authorization", "Bearer "+token, "Depth", "1").body
	found := regexp.MustCompile(`/dav/me/(~\w+)/`).FindStringSubmatch(lists)
	if found == nil || !strings.Contains(lists, "home (ann)") {
		h.t.Fatalf("Eve has no shared list in %s", lists)
	}
	return found[1]
}

// waitServing waits until the nodes answer linearizable reads, which need a leader.
func (h *sharedHome) waitServing(nodes ...*node) {
	h.t.Helper()
	for _, n := range nodes {
		waitFor(h.t, n.ID+" to have a leader", func() error {
			const path = "/v1/lists/home?consistency=linearizable"
			return wantStatus(200)(n.do("GET", path, "", "Authorization", "Bearer "+h.secrets["ann"]))
		})
	}
}
