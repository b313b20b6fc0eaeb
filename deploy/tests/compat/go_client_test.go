//go:build compat

package compat_test

import (
	"strings"
	"testing"

	"todod/deploy/clientcalls"
	"todod/httpapi/api"
)

// The Go client believes only a node. It must ask for no more proof than the latest release gives.
func TestGoClientRecognisesTheLatestRelease(t *testing.T) {
	t.Parallel()
	n := start(t, latest, 1)[0]
	anonymous := n.Client()
	defer anonymous.Close()
	if _, err := anonymous.Session(soon(t)); err != nil && api.AsError(err).Status == 0 {
		t.Errorf("without accounts, Session failed: %v", err)
	}

	link, err := anonymous.AddPerson(soon(t), api.NewPerson{Name: "ann"})
	check(t, err)
	_, code, _ := strings.Cut(link.Link, "#")
	_, session, err := anonymous.Welcome(soon(t), api.Welcome{Code: code, Password: password})
	check(t, err)
	admin, err := api.NewClient([]string{n.HTTP}, api.Options{Token: session})
	check(t, err)
	defer admin.Close()
	clientcalls.WantAllAccepted(t, admin)
}
