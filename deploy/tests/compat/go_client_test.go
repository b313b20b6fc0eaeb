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

	// These calls refuse made-up arguments.
	_, _, err = admin.Import(soon(t), "home", "todotxt", strings.NewReader("Milk\n"), api.ImportOptions{})
	check(t, err)
	file, err := admin.Export(soon(t), "home", "csv", "", api.ReadOptions{})
	check(t, err)
	check(t, file.Close())
	_, err = admin.Quick(soon(t), api.Quick{Text: "Milk tomorrow"})
	check(t, err)
	_, err = admin.AddProgram(soon(t), api.NewProgram{Name: "billing"})
	check(t, err)
	check(t, admin.EndProgramTokens(soon(t), "billing"))

	clientcalls.WantAllAccepted(t, admin)
}
