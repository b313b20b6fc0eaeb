//go:build compat

package compat_test

import (
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"

	"todod/deploy/testseed"
)

// scriptLines is the number of generated command lines.
const scriptLines = 560

// commandLines returns seeded lines of the kind that scripts have, both right and wrong. An underscore stands for a
// space inside an argument, and the first word is the default list or a hyphen.
func commandLines(t *testing.T) []string {
	random := testseed.Rand(t, 2)
	pick := func(choices string) string {
		all := strings.Split(choices, "|")
		return all[random.IntN(len(all))]
	}
	const lists = "home|home|work|work|rent|2|key:a|-l work"
	const titles = "buy milk|buy_bread|pay rent|rent|report|room 12|2 eggs|key gh-12|today|week|note"
	add := func() string {
		return "add " + pick(lists) + " " + pick(titles) + " " +
			pick("||friday|p1 #shop|every monday|--date 2131-04-01|--notes --json|-- --due|--literal|--parent 1")
	}
	which := func() string {
		return pick(lists+"|home|work|||nowhere") + " " + pick("1|2|3|4|5|6|7|8|1|2|3|1 2|2-4|3,5|99|2131-05-06|key:gh-12||"+titles)
	}

	var lines []string
	for range 60 {
		lines = append(lines, "- "+add())
	}
	for len(lines) < scriptLines {
		line := pick("done W|done W|undone W|undone W|show W|show W -o csv|history W|rm W|restore W|mv W work|mv W home --copy|" +
			"order W --first|order W --after 2|edit W --priority 2|edit W --title --due|edit W --date friday|edit W --add-tag x|" +
			"edit W --no-date|edit W --add-note more|edit W --parent 0|edit W friday|postpone W --to tomorrow|postpone W --to monday|postpone W monday|" +
			"comment W 5 apples|comment W|skip W|reopen W|snooze W --end|rm W --purge|done W -o json|done W --key KEY|" +
			"A|A|A|A -o json|A --key KEY|ls L|ls L --done=false --due friday|ls L --parent 1|ls|ls --all|list L|list|" +
			"list L --sort title|lists|trash L|undo|redo|search milk|filter this week|stats||done L -f #shop|" +
			"edit L -f has:date --add-tag y|rm L -f open -n|postpone L -f #shop --to friday")
		key := "0123456789abcdef" + pick("a|b|c|d|e|f|g|h") + pick("a|b|c|d|e|f|g|h")
		line = strings.NewReplacer("W", which(), "A", add(), "L", pick(lists), "KEY", key).Replace(line)
		defaultList := pick("-|-|home|work")
		if defaultList != "-" && strings.HasPrefix(line, "add ") { // since 0.15.0, a list before a quoted title counts here too
			line = strings.ReplaceAll(line, "_", " ")
		}
		lines = append(lines, defaultList+" "+line)
	}
	return lines
}

// outcome is what a script sees of a command.
type outcome struct {
	code           int
	stdout, stderr string
}

// varying matches what differs between two clusters: the times of changes, and revs.
var varying = regexp.MustCompile(`(?m)20\d\d-\d\d-\d\d[T ][\d:.]+Z?|(\w{3} )?\d+ \w{3}( 20\d\d)? \d\d:\d\d|"rev":\d+|"etag":"[^"]*"|` +
	`^\d+ +20\d\d-\S+ \S+|^REV +|,\d+,*$`)

// script runs lines with a release of todo, against a node of that release and without a terminal.
type script struct {
	t          *testing.T
	release    release
	home, addr string
}

func newScript(t *testing.T, r release) script {
	return script{t, r, t.TempDir(), start(t, r, 1)[0].HTTP}
}

func (s script) run(line string) outcome {
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "_", " ")
	}
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(s.t.Context(), s.release.path("todo"), args[1:]...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.Env = []string{"HOME=" + s.home, "TZ=Europe/Berlin", "TODO_TIMEOUT=1m", "TODO_SERVER=" + s.addr,
		"TODO_NOW=2131-03-07T12:00:00Z", "TODO_LIST=" + strings.TrimPrefix(args[0], "-")}
	_ = cmd.Run() // the exit code says what happened
	return outcome{cmd.ProcessState.ExitCode(),
		varying.ReplaceAllString(stdout.String(), "*"), varying.ReplaceAllString(stderr.String(), "*")}
}

// newRefusal matches a line and its error if the changelog says that the line is now refused.
var newRefusal = regexp.MustCompile(`(?s)^\w+ add .* may be the list or begin the title|` +
	`^\S+ \w+ .* -f .*: there is no list of that name|` +
	`^\S+ postpone .* is done, so nothing was postponed`)

// newRemark matches the remark about a repeat that stays in the title, which the latest release lacks.
var newRemark = regexp.MustCompile(`(?m)^the repeat with .* was not fully understood.*\n`)

// A line that works with the latest release has the same output today. One that fails keeps its exit code.
func TestScriptsDoTheSame(t *testing.T) {
	t.Parallel()
	lines, before, now := commandLines(t), newScript(t, latest), newScript(t, current)
	outcomes := make(chan outcome, len(lines))
	var ahead sync.WaitGroup
	t.Cleanup(ahead.Wait)
	ahead.Go(func() {
		for _, line := range lines {
			outcomes <- now.run(line)
		}
	})

	worked := 0
	for i, line := range lines {
		is := <-outcomes
		if is.code != 0 && newRefusal.MatchString(line+" "+is.stderr) { // the old cluster must stay unchanged too
			continue
		}
		is.stderr = newRemark.ReplaceAllString(is.stderr, "")
		was := before.run(line)
		if is.code != was.code || was.code == 0 && is != was {
			t.Fatalf("line %d, %s:\nwas %+v\nis  %+v", i, line, was, is)
		}
		if was.code == 0 {
			worked++
		}
	}
	if worked < 250 {
		t.Errorf("only %d of %d lines worked", worked, len(lines))
	}
}
