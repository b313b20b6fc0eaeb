package e2e_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"todod/deploy/need"
)

// A container once ran setup, and then gets another name. The command in its warning makes links follow the flag again.
func TestE2EStoredNameHidesTheAdvertisedOne_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, setup := range []string{"todod setup --proxy 10.77.0.9 old.test", "todod setup old.test"} {
		m := newMachines(t, 1, "10.77.0")[0]
		restart := func(env ...string) {
			m.node.Kill()
			m.env = env
			m.start("n1")
		}
		restart("TODOD_ADVERTISE_HTTP=https://old.test")
		m.run(setup, "https://old.test/welcome#")

		restart("TODOD_ADVERTISE_HTTP=https://new.test", "TODOD_RAFT=127.0.0.1:7454", "TODOD_PROXY=10.77.0.9")
		var advice []byte
		waitFor(t, "the warning", func() error {
			log, err := os.ReadFile(filepath.Join(m.dir, "log"))
			if advice = regexp.MustCompile(`todod setup --forget [^']*`).Find(log); advice == nil {
				return errors.Join(err, errors.New("the log has no advice"))
			}
			return nil
		})
		m.run("todod user add bob", "https://old.test/welcome#")
		m.run(string(advice), "Users connect at https://new.test")
		m.run("todod user add eve", "https://new.test/welcome#")

		restart("TODOD_ADVERTISE_HTTP=https://third.test")
		waitFor(t, "the third name", func() error {
			out, err := m.try("todod oidc")
			if err == nil && !regexp.MustCompile(`redirect URI +https://third.test/`).MatchString(out) {
				return errors.New(out)
			}
			return err
		})
	}
}
