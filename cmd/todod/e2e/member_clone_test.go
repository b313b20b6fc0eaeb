package e2e_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// Three cards are copied from one on which todod has started once.
func TestE2EClonedCards_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	m := newMachines(t, 4, "10.77.0")
	m[0].start("")
	m[0].node.Kill()
	for _, clone := range m[1:] {
		if err := localnode.CopyFolder(filepath.Join(clone.dir, "data"), filepath.Join(m[0].dir, "data")); err != nil {
			t.Fatal(err)
		}
	}
	for _, at := range m {
		at.start("")
	}
	used := m[3]
	used.run("todo add home Milk", "Milk")
	token := regexp.MustCompile(`todod1-\w+`).FindString(m[0].run("todod setup --name ann", "todod1-"))
	m[1].run("todod join "+token, "joined the cluster")
	m[2].run("todod join "+token, "joined the cluster")
	waitFor(t, "three nodes", func() error {
		_, err := m[0].try("todod status --check")
		return err
	})
	m[0].run("todod status", "3 of 3 nodes")
	if _, err := used.try("todod join " + token); err == nil || !strings.Contains(err.Error(), "is a copy of node") || !strings.Contains(err.Error(), "todod reset") {
		t.Errorf("the used copy: %v", err)
	}
	used.run("todo ls home", "Milk")

	// A new card in the third machine joins with a plain token.
	m[2].reinstall("")
	token = regexp.MustCompile(`todod1-\w+`).FindString(m[0].run("todod token", "todod1-"))
	m[2].run("todod join "+token, "todod remove ")
}
