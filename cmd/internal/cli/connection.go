package cli

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"todod/httpapi/api"
)

// DefaultServer is the default address of a node.
const DefaultServer = "127.0.0.1:5454"

// TokenVariable names the variable whose token replaces the saved login. There is no flag, because others can see a
// command line.
const TokenVariable = "TODO_TOKEN"

// Connection holds the flags of every command that talks to a node.
type Connection struct {
	Servers []string
	Timeout time.Duration
	Output  string
	// Formats are the values of --output, the default first; nil stands for text and json.
	Formats []string
	// NeedLeader is passed on as api.Options.NeedLeader.
	NeedLeader bool
	// Moved, unless nil, is called when a node could not answer, before the next one is tried.
	Moved func(node string, err error)
	// NoneReady and OnStream are api.Options.NoneReady and api.Options.Connected.
	NoneReady, OnStream func()
	// Credentials is the file with the sessions of 'todo login'.
	Credentials string
	// Token, unless "", is sent to the nodes of --server in place of those sessions.
	Token string

	// Authority is the CA fingerprint for all nodes of --server. It is not needed for nodes that 'todo login' stored.
	Authority string

	admin adminFlags
}

func (c *Connection) formats() []string {
	if c.Formats == nil {
		return []string{"text", "json"}
	}
	return c.Formats
}

// joinOr joins words for a sentence: a, b or c.
func joinOr(words []string) string {
	if len(words) < 2 {
		return strings.Join(words, "")
	}
	last := len(words) - 1
	return strings.Join(words[:last], ", ") + " or " + words[last]
}

// AddFlags adds the flags to cmd and its subcommands.
func (c *Connection) AddFlags(cmd *cobra.Command) {
	f := cmd.PersistentFlags()
	f.StringSliceVar(&c.Servers, "server", []string{DefaultServer},
		"`ADDR[,ADDR...]` of the cluster's nodes; if one does not answer, the next is tried")
	f.DurationVar(&c.Timeout, "timeout", 10*time.Second, "how long a request may take")
	f.StringVar(&c.Credentials, credentialsFlag, "", "`FILE` with the sessions of 'todo login'")
	_ = f.MarkHidden(credentialsFlag)
	c.AddOutput(cmd)
	_ = cmd.RegisterFlagCompletionFunc("server", cobra.NoFileCompletions)
}

// AddOutput adds the flag --output.
func (c *Connection) AddOutput(cmd *cobra.Command) {
	cmd.PersistentFlags().StringVarP(&c.Output, "output", "o", c.formats()[0], "`FORMAT`: "+joinOr(c.formats()))
	_ = cmd.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(c.formats(), cobra.ShellCompDirectiveNoFileComp))
}

// Check validates the flags.
func (c *Connection) Check() error {
	if !slices.Contains(c.formats(), c.Output) {
		return UsageError("--output must be %s, not %q", joinOr(c.formats()), c.Output)
	}
	if c.Timeout < 0 || c.Servers != nil && c.Timeout == 0 {
		return UsageError("--timeout must be more than 0")
	}
	return nil
}

// JSON reports whether --output is json.
func (c *Connection) JSON() bool { return c.Output == "json" }

// Client returns a client of the nodes of --server.
func (c *Connection) Client() (*api.Client, error) {
	if err := c.Check(); err != nil {
		return nil, err
	}

	secrets := LoadCredentials(c.Credentials)
	authorities := c.authorities(secrets)
	if c.Token != "" { // TODO_TOKEN replaces the saved sessions, but the saved CAs still apply
		// The token goes into an HTTP header, and has only visible ASCII characters.
		if strings.ContainsFunc(c.Token, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return nil, UsageError("TODO_TOKEN must hold only the token that 'todo token' printed")
		}
		secrets = c.tokenByNode()
	}

	client, err := api.NewClient(c.Servers, api.Options{
		Authorities: onlyNodes(authorities),
		Socket:      c.admin.choose(),
		UserAgent:   "todo/" + Version(),
		Patience:    c.Timeout,
		NeedLeader:  c.NeedLeader,
		Moved:       c.Moved,
		NoneReady:   c.NoneReady,
		Connected:   c.OnStream,
		Tokens:      onlyNodes(secrets),
	})
	if err != nil {
		return nil, UsageError("--server: %w", err)
	}
	return client, nil
}

// onlyNodes deletes the keys that are no addresses, such as a damaged line of the credentials file, and returns the map.
func onlyNodes(byNode map[string]string) map[string]string {
	maps.DeleteFunc(byNode, func(node, _ string) bool {
		_, err := api.NewClient([]string{node}, api.Options{})
		return err != nil || strings.HasPrefix(node, AuthorityOf)
	})
	return byNode
}

// tokenByNode returns api.Options.Tokens for Token. It is empty if an address is invalid.
func (c *Connection) tokenByNode() map[string]string {
	tokens := map[string]string{}
	if named, err := api.NewClient(c.Servers, api.Options{}); err == nil {
		for _, node := range named.Addrs() {
			tokens[node] = c.Token
		}
	}
	return tokens
}

// One returns a client for the one node that --server must name.
func (c *Connection) One() (*api.Client, error) {
	if len(c.Servers) != 1 && c.admin.choose() == "" {
		return nil, UsageError("--server must name exactly one node for this command")
	}
	return c.Client()
}

// Bound limits a context to --timeout.
func (c *Connection) Bound(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, c.Timeout)
}
