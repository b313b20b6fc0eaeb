package operator

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
	"todod/server/datadir"
	"todod/server/nodeerr"
	"todod/server/raft/joining/jointoken"
)

// PackageData is where the service unit keeps the node's folder.
const PackageData = "/var/lib/todod"

// UseFolderSocketInHints records the admin socket in the folder that --data and --id name, so that the commands which cmd
// suggests get a --socket flag. The service and a container keep their sockets elsewhere, and need no flag.
func UseFolderSocketInHints(cmd *cobra.Command, data, id string) {
	folderGiven := cmd.Flags().Changed("data") || cmd.Flags().Changed("id")
	if !folderGiven || filepath.Clean(data) == PackageData || os.Getenv("TODOD_SOCKET") != "" {
		return
	}

	dir := filepath.Join(data, id)
	if id == "" {
		dir = datadir.Find(data, "")
	}
	if dir != "" {
		cli.SetFolderSocket(cmd, filepath.Join(dir, "admin.sock"))
	}
}

// WithExitCode converts a nodeerr.Exit to a cli.Error with the same exit code.
func WithExitCode(err error) error {
	if exit, ok := errors.AsType[*nodeerr.Exit](err); ok {
		return &cli.Error{Code: exit.Code, Err: exit}
	}
	return err
}

// JoinTargets validates --join, which is either one join token or member addresses in the format of --server.
func JoinTargets(given []string) ([]string, error) {
	if len(given) == 0 {
		return nil, nil
	}
	if len(given) == 1 && jointoken.Is(given[0]) {
		if _, err := jointoken.Parse(given[0]); err != nil {
			return nil, cli.UsageError("--join: %w", err)
		}
		return given, nil
	}
	client, err := api.NewClient(given, api.Options{})
	if err != nil {
		return nil, cli.UsageError("--join: %w", err)
	}
	return client.Addrs(), nil
}
