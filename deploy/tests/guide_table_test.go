package deploy_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// TestGuideTableForEtcd runs the lines of the table "Coming from etcd or Consul" in their order, on the node of key-value.md.
func TestGuideTableForEtcd(t *testing.T) {
	needCurl(t)
	t.Parallel()
	const guide = "../docs/key-value.md"
	text, err := os.ReadFile(guide)
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## Coming from etcd or Consul\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := regexp.MustCompile("(?m)\\| `([^`]+)` \\| (?:`([^`]+)` )?\\|$").FindAllStringSubmatch(section, -1)
	if want := strings.Count(section, "\n| ") - 1; len(rows) != want {
		t.Fatalf("found %d lines in %d rows", len(rows), want)
	}

	examples := shellLines(t, guide)
	lines := append([]string{}, examples[:3]...) // start the node
	for _, row := range rows {
		command := row[1]
		if strings.HasPrefix(command, "curl -sN ") { // a stream never ends
			command = "grep -m 1 ^data <(" + command + ")"
		}
		lines = append(lines, command+"    # ~ "+row[2])
	}
	lines = append(lines, examples[len(examples)-2:]...) // stop it

	dir := t.TempDir()
	if err := os.Symlink(filepath.Dir(program(t, "todod")), filepath.Join(dir, "bin")); err != nil {
		t.Fatal(err)
	}
	addrs := map[string]string{}
	moved := func(text string) string { return withFreeAddrs(t, addrs, text) }
	runLines(t, []string{"HOME=" + dir}, dir, lines, moved, 3*time.Minute)
}
