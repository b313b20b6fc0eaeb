package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"todod/httpapi/api"
)

// runRefused runs an admin command whose node refuses the connection, and returns what the program says.
func runRefused(t *testing.T, env map[string]string, args ...string) string {
	cmd := &cobra.Command{Use: "status", RunE: func(*cobra.Command, []string) error {
		return &api.Error{Problem: api.Problem{Code: string(api.CodeUnreachable), Detail: "the node cannot be reached: connection refused"}}
	}}
	new(Connection).AddAdminFlags(cmd)
	cmd.Flags().Bool("check", false, "")
	root := &cobra.Command{Use: "todod"}
	root.AddCommand(cmd)
	var said strings.Builder
	Program{Root: root, Out: &said, Err: &said, Env: func(name string) string { return env[name] }}.Run(t.Context(), args)
	return said.String()
}

func TestRefusedConnectionNamesTheService(t *testing.T) {
	defer func(real []string) { unitFiles = real }(unitFiles)
	unitFiles = []string{filepath.Join(t.TempDir(), "todod.service")}
	const advice = "systemctl status todod"
	if said := runRefused(t, nil, "status"); strings.Contains(said, advice) {
		t.Errorf("without a unit: %s", said)
	}
	if err := os.WriteFile(unitFiles[0], nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if said := runRefused(t, nil, "status"); !strings.Contains(said, advice) {
		t.Errorf("with a unit: %s", said)
	}
	if said := runRefused(t, nil, "status", "--server", "n2.example:5454"); strings.Contains(said, advice) {
		t.Errorf("for another node: %s", said)
	}
}

func TestInvalidSwitchNamesItsValues(t *testing.T) {
	if said := runRefused(t, map[string]string{"TODOD_CHECK": "on"}, "status"); !strings.Contains(said, "--check: use true or false") {
		t.Errorf("the refusal is %q, want it to say that --check takes true or false", said)
	}
}
