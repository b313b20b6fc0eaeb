package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"todod/deploy/need"
)

// A machine may lose power right after setup. The command and the node sync each file that they write, and then its folder.
func TestE2ESetupSyncsItsFiles(t *testing.T) {
	need.Programs(t, "strace", "keepalived")
	m := newMachines(t, 1, "10.77.0")[0]
	todod := installed(t)
	traced := func(output string) string { // with -D, the traced program is the child of the test
		return "strace -D -f -qq -y --seccomp-bpf -e trace=fsync,fdatasync -e signal=none -o " + output + " " + todod
	}
	m.server = traced("node.trace")
	m.start("n1")
	m.run(traced("setup.trace")+" setup --shared-address "+sharedIP, "ann, open this link")
	for _, want := range []struct{ trace, file, folders string }{
		{"node.trace", "data/n1/setup.json.tmp", "data/n1"},
		{"setup.trace", "etc/todod/keepalived.conf", "etc/todod etc"},
		{"setup.trace", "etc/todod/check-address", "etc/todod etc"},
		{"setup.trace", "etc/systemd/system/todod-address.service", "etc/systemd/system etc/systemd etc"},
	} {
		trace, err := os.ReadFile(filepath.Join(m.dir, want.trace))
		must(t, err)
		var synced []string
		for _, call := range regexp.MustCompile(`sync\(\d+<[^>]*?/((?:data/n1|etc)[^>]*)>`).FindAllSubmatch(trace, -1) {
			if path := string(call[1]); !strings.HasPrefix(path, "data/n1/") || path == want.file { // Raft syncs its files meanwhile
				synced = append(synced, path)
			}
		}
		if got := strings.Join(synced, " ") + " "; !strings.Contains(got, want.file+" "+want.folders+" ") {
			t.Errorf("want a sync of %s, and then of %s. These were synced: %s", want.file, want.folders, got)
		}
	}
}
