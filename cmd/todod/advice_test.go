package main

import (
	"cmp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
)

// parsedCommand returns the command of a line, with its flags set. Words such as TODOD_ID=n2 may begin the line.
func parsedCommand(t *testing.T, words ...string) *cobra.Command {
	t.Helper()
	variables := map[string]string{}
	for strings.HasPrefix(words[0], "TODOD_") {
		name, value, _ := strings.Cut(words[0], "=")
		variables[name] = value
		words = words[1:]
	}
	env := func(name string) string { return variables[name] }

	root := newRoot(env)
	cmd, flags, err := root.Find(words)
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.ParseFlags(flags); err != nil {
		t.Fatal(err)
	}
	if err := (cli.Program{Root: root, Env: env}).FromEnv(cmd); err != nil {
		t.Fatal(err)
	}
	return cmd
}

func TestAdviceToResetRepeatsTheFolderFlags(t *testing.T) {
	for want, line := range map[string][]string{
		`'todod reset'`:                               {"serve"},
		`'todod reset --id n2'`:                       {"serve", "--id", "n2"},
		`'todod reset --id n3'`:                       {"TODOD_ID=n3", "serve"},
		`'todod reset --data /srv/to\ do\'s --id n2'`: {"serve", "--id=n2", "--data", "/srv/to do's"},
	} {
		if got := cli.CloseAdvice(parsedCommand(t, line...), "'todod reset'"); got != want {
			t.Errorf("%q advises %s, want %s", line, got, want)
		}
	}
}

func TestHintsRepeatTheFlagsThatTheirCommandAccepts(t *testing.T) {
	for _, c := range []struct{ line, hint, want string }{ // without want, the hint stays as it is
		{"status --server b:1,c:2", "'sudo todod remove n3'", "'sudo todod remove n3 --server b:1,c:2'"},
		{"status --socket s", "'todod user reset NAME'", "'todod user reset NAME --socket s'"},
		{"status --socket s", "use: sudo todod setup NAME\n", "use: sudo todod setup NAME --socket s\n"},
		{"status --server b:1", "'todo reminders'", "'todo reminders --server b:1'"},
		{"status --server https://b/#secret", "'todod clock'", "'todod clock --server https://b/'"},
		{"TODOD_SOCKET=s join --server b:1", "'todod status'", "'todod status --server b:1'"},
		{"TODOD_SERVER=b:1 join", "'todod status'", "'todod status --server b:1'"},
		{"TODOD_SERVER=b:1 status", "'todod clock'", ""},
		{"status --server https://ann:secret@b", "'todod clock'", ""},
		{"status --socket s", "'todo reminders', 'todod reset'", ""},
		{"status --server b:1", "'todod setup', 'todod join --help', 'todod join b:1 --server c:2'", ""},
		{"status --server b:1", "'todod token' on a member, 'todod status' there: todod runs", ""},
	} {
		got := cli.Hint(parsedCommand(t, strings.Fields(c.line)...), c.hint)
		if want := cmp.Or(c.want, c.hint); got != want {
			t.Errorf("%s hints %q, want %q", c.line, got, want)
		}
	}
}

func TestHintsLeaveTheirArgumentsAlone(t *testing.T) {
	cmd := parsedCommand(t, "status", "--socket", "100%s")
	got := cli.Hintf(cmd, "%s, see 'todod remove %s'", "run 'todod leave'", "n3")
	if want := `run 'todod leave', see 'todod remove n3 --socket 100\%s'`; got != want {
		t.Errorf("the hint is %q, want %q", got, want)
	}
}

func TestErrorsGetOneClosingSentence(t *testing.T) {
	for _, c := range []struct{ line, text, closing string }{
		{"remove --server b:1", "see 'todod members', and 'todod members'",
			". For this node, add --server b:1 to 'todod members'."},
		{"status --server b:1", "run 'todod recover --join TOKEN' there, or 'todod remove n2' here",
			". For this node, add --server b:1 to 'todod remove n2'."},
		{"serve --data d --socket s", "run 'todod recover' here, or 'todod restore FILE'",
			". For this node, add --data d to 'todod recover', and --socket s to 'todod restore FILE'."},
		{"join --server b:1", "run 'todod reset' on this machine",
			". For this node, add its --data and --id to 'todod reset'."},
		{"join --server b:1", "make a new token with 'todod token'", ""},
		{"join --server b:1", `"'todod status' here" is not an address`, ""},
		{"remove", "see 'todod members' or 'todod reset'", ""},
	} {
		got := cli.CloseAdvice(parsedCommand(t, strings.Fields(c.line)...), c.text)
		if want := c.text + c.closing; got != want {
			t.Errorf("%s says %q, want %q", c.line, got, want)
		}
	}
}

func TestOnlyAFolderWithASocketGivesItToHints(t *testing.T) {
	for _, c := range []struct{ data, socketVariable, want string }{
		{"d", "", " --socket d/n3/admin.sock"},
		{"/var/lib/todod/", "", ""},
		{"/data", "/data/todod.sock", ""},
	} {
		t.Setenv("TODOD_SOCKET", c.socketVariable)
		cmd := parsedCommand(t, "reset", "--data", c.data)
		operator.UseFolderSocketInHints(cmd, c.data, "n3")
		if got := cli.NodeFlags(cmd, "todod join TOKEN"); got != c.want {
			t.Errorf("after a reset in %s, join gets %q, want %q", c.data, got, c.want)
		}
	}
}
