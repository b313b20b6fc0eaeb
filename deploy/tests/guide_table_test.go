package deploy_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
)

// TestGuideTableForEtcd runs the lines of the table "Coming from etcd or Consul" in their order, on the node of key-value.md.
func TestGuideTableForEtcd(t *testing.T) {
	needCurl(t)
	t.Parallel()
	text, err := os.ReadFile(keyValueGuide)
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## Coming from etcd or Consul\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := regexp.MustCompile("(?m)\\| `([^`]+)` \\| (?:`([^`]+)` )?\\|$").FindAllStringSubmatch(section, -1)
	if want := strings.Count(section, "\n| ") - 1; len(rows) != want {
		t.Fatalf("found %d lines in %d rows", len(rows), want)
	}

	lines := shellLines(t, keyValueGuide)[:2] // start the node, and set v1
	for _, row := range rows {
		command := row[1]
		if strings.HasPrefix(command, "curl -sN ") { // a stream never ends
			command = "grep -m 1 ^data <(" + command + ")"
		}
		lines = append(lines, command+"    # ~ "+row[2])
	}

	env, dir, moved := newReader(t)
	runLines(t, env, dir, lines, moved, 3*time.Minute)
}
