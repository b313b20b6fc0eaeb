package serve

import (
	"cmp"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/demo"
	"todod/server"
	"todod/server/dial"
)

// LabNodeCommand returns the hidden variant of 'todod serve' that the Raft lab runs. The lab sends orders, such as to
// cut the network, through standard input. The node exits when that input ends.
func LabNodeCommand() *cobra.Command {
	var f serveFlags
	var cut bool
	cmd := serveWith(&f)
	cmd.Use, cmd.Hidden = demo.NodeCommand, true
	cmd.Short, cmd.Long, cmd.Example = "run a node for todod demo --lab", "", ""
	cmd.Flags().BoolVar(&cut, "cut", false, "begin cut off from the other nodes")

	serve := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := cmp.Or(dial.CheckLoopback("--http", f.http), dial.CheckLoopback("--raft", f.cfg.Raft)); err != nil {
			return cli.UsageError("%w", err)
		}
		network := demo.NewNetwork(cut)
		listener, err := network.Listen(f.cfg.Raft)
		if err != nil {
			return fmt.Errorf("listen for other nodes: %w", err)
		}
		f.cfg.Listener, f.cfg.Dial = listener, network.Dial
		f.cfg.NoMarkAtConnect = true
		f.cfg.NoSendAhead = true
		f.onServing = func(node *server.Node) {
			network.Obey(node, cmd.InOrStdin(), cmd.OutOrStdout())
			os.Exit(cli.Done) // the lab has ended, so nobody needs the data
		}
		return serve(cmd, args)
	}
	return cmd
}
