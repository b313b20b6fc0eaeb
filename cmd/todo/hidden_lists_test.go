package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"todod/deploy/need"
)

// wantProcess runs a line of sh with the real todo and without a terminal, and checks its exit code and its output.
func (h *household) wantProcess(line string, code int, pattern string) {
	h.t.Helper()
	cmd := exec.CommandContext(h.t.Context(), "sh", "-c", line)
	cmd.Env = []string{"PATH=" + programs + ":" + os.Getenv("PATH"), "HOME=" + h.env["HOME"], "TODO_SERVER=" + h.node.HTTP}
	output, _ := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != code || !regexp.MustCompile(pattern).Match(output) {
		h.t.Errorf("%s exits with %d and prints %q, want %d and %s", line, got, output, code, pattern)
	}
}

// Ann shares the list app with Eve, who names it without its owner.
func TestShortNameOfASharedListOfValues_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	ann := newHousehold(t)
	eve := ann.invite("ann", "eve")
	ann.script("put app mode fast", "share app eve")
	tokenOf := func(line string) string {
		return "TODO_TOKEN=" + regexp.MustCompile(`(?m)^\S{20,}$`).FindString(eve.script(line))
	}
	const refusal = `^todo: .*write ann/app, or eve/app .*\n$`

	eve.wantProcess("todo lock app k -- echo RAN", 2, refusal)
	eve.wantProcess("todo get app mode", 3, "write ann/app")
	eve.wantProcess("todo lock ann/app k -- echo RAN", 0, `^RAN\n$`)
	eve.wantProcess("todo lock other k -- echo RAN", 0, `^RAN\n$`)
	ann.wantProcess("todo lock app k -- echo RAN", 0, `^RAN\n$`)

	// Tokens for one list work.
	forShared := tokenOf("token shared --only ann/app")
	eve.wantProcess(forShared+" todo lock ann/app k -- echo RAN", 0, `^RAN\n$`)
	eve.wantProcess(forShared+" todo lock app k -- echo RAN", 2, refusal)
	eve.wantProcess(tokenOf("token own --only other")+" todo lock other k -- echo RAN", 0, `^RAN\n$`)

	// The lookup fails for longer than --timeout. It is repeated, and never skipped.
	node := httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: ann.node.HTTP})
	}}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		log, _ := os.ReadFile(filepath.Join(eve.env["HOME"], "log"))
		if r.URL.Path != "/v1/lists" || strings.Contains(string(log), "waiting for") {
			node.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusServiceUnavailable)
		io.WriteString(w, `{"status":503,"code":"no_leader","outcome":"not_applied"}`)
	}))
	defer proxy.Close()
	behindProxy := tokenOf("token all") + " todo lock app k --timeout 1s --server " + proxy.URL
	eve.wantProcess(behindProxy+" --wait 0 -- echo RAN", 5, "")
	eve.wantProcess(behindProxy+" -- echo RAN 2> ~/log", 2, "^$")

	// A put creates Eve's own list, and warns once.
	eve.wantProcess("todo put app mode slow", 0, "hides a shared list: write ann/app")
	eve.wantProcess("todo put app mode slower", 0, "^$")
	eve.wantProcess("todo get ann/app mode", 0, "^fast$")
	eve.wantProcess("todo lock app k -- echo RAN", 0, `^todo: using your own list eve/app; write ann/app .*\nRAN\n$`)
	eve.wantProcess("todo lock eve/app k -- echo RAN", 0, `^RAN\n$`)
}

// Eve cannot lock in a list that she may only read, so that list does not disturb her job.
func TestLockBesideAReadOnlyShare(t *testing.T) {
	ann := newHousehold(t)
	eve := ann.invite("ann", "eve")
	ann.script("put app mode fast", "share app eve --read-only")

	eve.wantProcess("todo get app mode", 3, "write ann/app")
	eve.wantProcess("todo lock app k -- echo RAN", 0, `^todo: created your own list app, which hides .*ann/app.*\nRAN\n$`)
	eve.wantProcess("todo lock app k -- echo RAN", 0, `^RAN\n$`)

	ann.script("share app eve")
	eve.wantProcess("todo lock app k -- echo RAN", 0, `^todo: using your own list eve/app`)
}
