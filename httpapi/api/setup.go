package api

import (
	"context"
	"time"
)

// Setup configures how other machines reach a node. The node chooses values for omitted fields.
type Setup struct {
	Host    string   `json:"host,omitempty"`    // host name or IP address
	Port    int      `json:"port,omitempty"`    // for HTTPS, 443 by default
	Proxies []string `json:"proxies,omitempty"` // IP addresses or networks of proxies that terminate TLS
	Token   string   `json:"token,omitempty"`   // a join token; the node uses the address that the members see
}

// Addresses are the advertised addresses of a node.
type Addresses struct {
	HTTP     string `json:"http"` // as in Member
	Raft     string `json:"raft"`
	Restarts bool   `json:"restarts"` // the node restarts to apply them
	// Closed is the public address that the host name resolves to. It is set only if peers cannot reach the node there.
	Closed string `json:"closed,omitempty"`
}

// Setup sets the addresses of this client's only node. The node restarts if they change. Setup requires the admin socket.
func (c *Client) Setup(ctx context.Context, in Setup) (out Addresses, err error) {
	err = c.post(ctx, "/v1/cluster/setup", in, &out)
	return out, err
}

// JoinToken lets new nodes join the cluster.
type JoinToken struct {
	Token string    `json:"token"`
	Nodes int       `json:"nodes"`
	Ends  time.Time `json:"ends"`
}

// Certificate is the status of a publicly trusted certificate.
type Certificate struct {
	Host  string    `json:"host"`
	Ends  time.Time `json:"ends,omitzero"`   // left out if there is none yet
	Error string    `json:"error,omitempty"` // why the last attempt to get a new one failed
}
