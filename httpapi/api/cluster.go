package api

import (
	"context"
	"net/http"
	"net/url"
)

// Cluster returns the state of the cluster as the answering node sees it.
func (c *Client) Cluster(ctx context.Context) (Cluster, error) {
	return get[Cluster](ctx, c, "/v1/cluster")
}

// Registry returns the list processes on the leader.
func (c *Client) Registry(ctx context.Context) (Registry, error) {
	return get[Registry](ctx, c, "/v1/registry")
}

// Where returns the node on which the process of a list runs.
func (c *Client) Where(ctx context.Context, list string) (Where, error) {
	return get[Where](ctx, c, "/v1/registry/"+url.PathEscape(list))
}

// Hash returns the hashes of the answering node's data.
func (c *Client) Hash(ctx context.Context) (Hash, error) {
	return get[Hash](ctx, c, "/v1/hash")
}

// Ready returns nil if the node can serve requests. Use it with a client of one node.
func (c *Client) Ready(ctx context.Context) error { return c.probe(ctx, "/readyz") }

// Live returns nil if the node's process responds. Use it with a client of one node.
func (c *Client) Live(ctx context.Context) error { return c.probe(ctx, "/livez") }

// probe does not retry, because a probe reports the current state.
func (c *Client) probe(ctx context.Context, path string) error {
	ctx, cancel := c.withPatience(ctx)
	defer cancel()
	req := call{method: http.MethodGet, path: path, idempotent: true}
	if _, err := c.tryNode(ctx, c.nodes[c.preferredNode.Load()], req, nil, new(probeAnswer)); err != nil {
		return err
	}
	return nil
}

// RemoveMember removes a node from the cluster permanently. If its machine was stolen, all sessions, tokens and links end, too.
//
// Changes of the cluster have no idempotency key. A call that may have arrived is not repeated but fails with an
// unknown outcome. Cluster then shows what happened.
func (c *Client) RemoveMember(ctx context.Context, id string, stolen bool) error {
	path := "/v1/cluster/members/" + url.PathEscape(id)
	if stolen {
		path += "?stolen=true"
	}
	return c.delete(ctx, path)
}

// JoinGroup makes the only node of this client join another cluster. See RemoveMember for errors.
func (c *Client) JoinGroup(ctx context.Context, to JoinAddr) error {
	return c.post(ctx, "/v1/cluster/join", to, nil)
}

// Promote lets a member that joined as a non-voter get a vote, once it has caught up. See RemoveMember for errors.
func (c *Client) Promote(ctx context.Context, id string) error {
	_, err := c.do(ctx, call{method: http.MethodPost, path: "/v1/cluster/members/" + url.PathEscape(id) + "/promote"}, nil)
	return err
}

// MakeToken makes a token with which new nodes join the cluster. See RemoveMember for errors.
func (c *Client) MakeToken(ctx context.Context, m MakeToken) (out JoinToken, err error) {
	err = c.post(ctx, "/v1/cluster/tokens", m, &out)
	return out, err
}

// Transfer transfers leadership to a voter, or to any for "". See RemoveMember for errors.
func (c *Client) Transfer(ctx context.Context, to string) error {
	return c.post(ctx, "/v1/cluster/transfer", Transfer{To: to}, nil)
}

// Settings returns the settings of the cluster.
func (c *Client) Settings(ctx context.Context) (Settings, error) {
	return get[Settings](ctx, c, "/v1/cluster/settings")
}

// SetSettings changes the settings that are not 0 or nil, and returns all of them.
func (c *Client) SetSettings(ctx context.Context, s Settings) (out Settings, err error) {
	patch := struct {
		Settings
		TrashDays uint64 `json:"trash_days,omitempty"`
		EventsMiB uint64 `json:"events_mib,omitempty"`
	}{s, s.TrashDays, s.EventsMiB}
	_, err = c.do(ctx, call{method: http.MethodPatch, path: "/v1/cluster/settings", jsonBody: patch, idempotent: true}, &out)
	return out, err
}

func get[T any](ctx context.Context, c *Client, path string) (T, error) {
	var out T
	_, err := c.do(ctx, call{method: http.MethodGet, path: path, idempotent: true}, &out)
	return out, err
}

func (c *Client) post(ctx context.Context, path string, in, out any) error {
	_, err := c.do(ctx, call{method: http.MethodPost, path: path, jsonBody: in}, out)
	return err
}

// Divergence reports that nodes have different data and no majority agrees.
type Divergence struct {
	Index  uint64          `json:"index"`  // of the log entry
	Agreed uint64          `json:"agreed"` // index at which this node last agreed with a majority, or 0
	Hashes map[string]Hash `json:"hashes"` // by node
}
