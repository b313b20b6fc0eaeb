package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

const (
	// released predates every build. It detects an unset clock: a Raspberry Pi boots in 1970 until it gets the network time.
	released = "2026-12-24T00:00:00Z"
	// clockTimeout is how long setup waits for the clock to be set.
	clockTimeout = time.Minute
	// restartTimeout is how long a node may take to restart and obtain a certificate.
	restartTimeout = 90 * time.Second
)

func setupCommand(env func(string) string) *cobra.Command {
	var conn cli.Connection
	var in api.Setup
	var name string
	var yes bool
	cmd := &cobra.Command{
		Use: "setup [NAME | ADDRESS]", Short: "let people and other machines use the node on this machine",
		Long: `setup makes the node on this machine ready for other machines. It chooses the address at which they reach it, switches to
HTTPS, makes the first account, and prints the link for that person and the line with which other machines join.

With the host name of a server, that server gets a certificate that browsers trust. Without a name, setup takes a public address of
this machine, else one of Tailscale, else that of the local network. Run it again with another name or address to change that.

If Caddy or nginx already serves websites on this machine, name it with --proxy. The node then takes no port for HTTPS.`,
		Example: `  sudo todod setup todo.example.org
  sudo todod setup                                        # at home
  sudo todod setup --proxy 127.0.0.1 todo.example.org     # behind Caddy or nginx`,
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: cobra.NoFileCompletions,
	}
	conn.AddAdminFlags(cmd)
	addSetupFlags(cmd, &in)
	cmd.Flags().StringVar(&name, "name", "", "`NAME` of the first person (default yours on this machine)")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	cmd.RunE = withClient(&conn, conn.Client, func(_ context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		ctx := cmd.Context() // setup may take longer than --timeout
		if len(args) > 0 {
			in.Host = args[0]
		}
		if err := awaitClock(ctx, time.Now); err != nil {
			return err
		}
		before, err := c.Cluster(ctx)
		if err != nil {
			return err
		}
		people, err := c.People(ctx)
		if err != nil {
			return err
		}
		if len(people.People) == 0 && len(before.Members) > 1 && !yes {
			if err := confirm(cmd, strings.Join(memberNames(before), ", ")+" joined without a token. They stay members, so all of them must be yours."); err != nil {
				return err
			}
		}
		at, err := setUp(ctx, c, in)
		if err != nil {
			return err
		}
		var done setupDone
		done.URL, done.Raft, done.Closed = at.HTTP, at.Raft, at.Closed
		if len(people.People) == 0 {
			link, err := c.AddPerson(ctx, api.NewPerson{Name: cmp.Or(name, env("SUDO_USER"), env("USER"), "admin"), Admin: true})
			if err != nil {
				return err
			}
			done.Link = &link
		}
		if done.Join, err = c.MakeToken(ctx, api.MakeToken{}); err != nil {
			return err
		}
		if now, err := c.Cluster(ctx); err == nil {
			for _, cert := range now.Certificates {
				if cert.Ends.IsZero() {
					fmt.Fprintf(cmd.ErrOrStderr(), "browsers will warn about %s, because it has no certificate yet. The node keeps trying: see 'todod status'\n", cli.Safe(cert.Host))
				}
			}
		}
		if conn.JSON() {
			return cli.PrintJSON(cmd.OutOrStdout(), done)
		}
		_, err = fmt.Fprint(cmd.OutOrStdout(), done.text(&in))
		return err
	})
	return cmd
}

// addSetupFlags adds the flags that setup and join share.
func addSetupFlags(cmd *cobra.Command, in *api.Setup) {
	cmd.Flags().StringSliceVar(&in.Proxies, "proxy", nil, "`IP[,NETWORK...]` of proxies that speak HTTPS in place of the node")
	cmd.Flags().IntVar(&in.Port, "port", 0, "port for HTTPS (default 443)")
}

// setupDone is the output of setup.
type setupDone struct {
	URL    string        `json:"url"`
	Raft   string        `json:"raft"`
	Closed string        `json:"closed,omitempty"` // as in api.Addresses
	Link   *api.Link     `json:"link,omitempty"`   // the invitation for the first user
	Join   api.JoinToken `json:"join"`
}

func (d *setupDone) text(in *api.Setup) string {
	var b strings.Builder
	if len(in.Proxies) > 0 {
		fmt.Fprintf(&b, "Add this to the Caddyfile:\n\n  %s {\n  \treverse_proxy 127.0.0.1:5454\n  }\n\n", cli.Safe(strings.TrimPrefix(d.URL, "https://")))
	}
	if d.Link != nil {
		fmt.Fprintf(&b, "%s, open this link before %s and choose a password:\n\n  %s\n\n", cli.Safe(d.Link.Person), d.Link.Ends.Local().Format("2 Jan 15:04"), cli.Safe(d.Link.Link))
	} else {
		fmt.Fprintf(&b, "Users connect at %s\n\n", cli.Safe(d.URL))
	}
	fmt.Fprintf(&b, "Other machines reach this one at %s. To add one, install todod there and run before %s:\n\n  sudo todod join %s\n", cli.Safe(d.Raft), d.Join.Ends.Local().Format("15:04"), d.Join.Token)
	if _, port, err := net.SplitHostPort(d.Raft); err == nil && d.Closed != "" {
		fmt.Fprintf(&b, "\nThat works for machines in the same network. To add others, open port %s at %s for this machine, and run setup again.\n", port, cli.Safe(d.Closed))
	}
	return b.String()
}

func memberNames(c api.Cluster) (names []string) {
	for _, m := range c.Members {
		if m.ID != c.ID {
			names = append(names, cli.Safe(m.ID))
		}
	}
	return names
}

// setUp changes the addresses of the node and waits until it serves there.
func setUp(ctx context.Context, c *api.Client, in api.Setup) (api.Addresses, error) {
	at, err := c.Setup(ctx, in)
	if err != nil || !at.Restarts {
		return at, err
	}
	ctx, cancel := context.WithTimeout(ctx, restartTimeout)
	defer cancel()
	return at, pollUntil(ctx, "the node to start again: see its log", func() (bool, error) {
		now, err := c.Cluster(ctx)
		if err != nil {
			return false, nil
		}
		for _, m := range now.Members {
			if m.ID == now.ID && m.HTTP == at.HTTP && m.Raft == at.Raft {
				return c.Ready(ctx) == nil && now.CA != "" && (in.Token != "" || !slices.ContainsFunc(now.Certificates, certificatePending)), nil
			}
		}
		return false, nil
	})
}

// certificatePending reports whether a certificate request is still pending.
func certificatePending(c api.Certificate) bool { return c.Ends.IsZero() && c.Error == "" }

// awaitClock waits until the clock is past the build time. Certificates and tokens need the correct time.
func awaitClock(ctx context.Context, now func() time.Time) error {
	built, _ := time.Parse(time.RFC3339, released)
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if at, err := time.Parse(time.RFC3339, s.Value); s.Key == "vcs.time" && err == nil && at.After(built) {
				built = at
			}
		}
	}
	built = built.AddDate(0, 0, -1) // allow for clock skew on the build machine
	if now().After(built) {
		return nil
	}
	fmt.Fprintln(os.Stderr, "waiting for the clock, which says "+now().Format(time.DateOnly))
	wait, cancel := context.WithTimeout(ctx, clockTimeout)
	defer cancel()
	for !now().After(built) {
		select {
		case <-time.After(time.Second):
		case <-wait.Done():
			return errors.New("the clock of this machine says " + now().Format(time.DateOnly) + ": set it, for example with 'timedatectl set-ntp true', then run setup again")
		}
	}
	return nil
}
