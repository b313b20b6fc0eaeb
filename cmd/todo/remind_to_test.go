package main

import (
	"net"
	"regexp"
	"strings"
	"sync"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

func TestSecondTargetWithTheSameAddressGetsARemark(t *testing.T) {
	h := newHousehold(t)
	hook := "remind-to http://" + h.node.HTTP + "/hook"
	for _, line := range []string{hook, hook + "2"} {
		if out := h.script(line); strings.Contains(out, "twice") {
			t.Errorf("%s: got %q, want no remark on a new address", line, out)
		}
	}

	stdout, stderr, code := h.streams(hook)
	earlier := regexp.MustCompile(`twice: 'todo (reminders remove \w+)'`).FindStringSubmatch(stderr)
	if code != 0 || earlier == nil || !strings.HasPrefix(stdout, "reminders go to") {
		t.Fatalf("the same address again: got %d, %q and %q, want a target and a remark", code, stdout, stderr)
	}
	h.script(earlier[1])
}

func TestSilentMailServerIsNamed_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	h := newHousehold(t)
	h.node.Kill()
	h.node.Args = append(h.node.Args, "--private-targets")
	h.start()

	silent, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts connections
	must(t, err)
	defer silent.Close()

	var commands sync.WaitGroup
	for scheme, want := range map[string]string{
		"smtp":  "the mail server is silent so far: if it begins with TLS, as on port 465, it needs smtps:// in place of smtp://\n",
		"smtps": "the mail server is silent so far\n",
	} {
		commands.Go(func() {
			stdout, stderr, code := h.streams("remind-to " + scheme + "@example.org --smtp " + scheme + "://" + silent.Addr().String())
			if code != 0 || !strings.Contains(stdout, "is on its way") || !strings.Contains(stderr, want) {
				t.Errorf("%s://: got %d, %q and %q, want a message on its way and %q", scheme, code, stdout, stderr, want)
			}
		})
	}
	defer commands.Wait()

	client := h.node.Client()
	defer client.Close()
	target := api.NewTarget{Kind: "mail", Address: "test@example.org", Secret: "smtp://" + silent.Addr().String()}
	made, err := client.AddTarget(t.Context(), target)
	must(t, err)

	stdout, stderr, code := h.streams("reminders test " + made.ID)
	if code != 1 || stdout != "" || !strings.Contains(stderr, "the mail server is silent") {
		t.Errorf("a test of the silent server: got %d, %q and %q, want 1 and an error that calls it silent", code, stdout, stderr)
	}
}
