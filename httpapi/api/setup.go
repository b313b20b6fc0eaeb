package api

import (
	"context"
	"time"
)

// Setup configures how other machines reach a node. The node chooses values for omitted fields.
type Setup struct {
	Host    string   `json:"host,omitempty"`           // host name or IP address
	Port    int      `json:"port,omitempty"`           // for HTTPS, 443 by default
	Proxies []string `json:"proxies,omitempty"`        // IP addresses or networks of proxies that terminate TLS
	Token   string   `json:"token,omitempty"`          // a join token; the node uses the address that the members see
	Shared  string   `json:"shared_address,omitempty"` // an IPv4 address that the machines share
	Forget  []string `json:"forget,omitempty"`         // names and addresses that the cluster stops using

	DNS        string `json:"dns,omitempty"`              // duckdns, cloudflare, command or off
	DNSToken   string `json:"dns_token,omitempty"`        // of that provider
	DNSWait    int    `json:"dns_wait_seconds,omitempty"` // 1 to 1,800
	DNSAddress string `json:"dns_address,omitempty"`      // an IPv4 address for the name, in place of a shared one
}

// Addresses are the advertised addresses of a node.
type Addresses struct {
	HTTP     string `json:"http"` // as in Member
	Raft     string `json:"raft"`
	Restarts bool   `json:"restarts"` // the node restarts to apply them
	// Closed is the public address that the host name resolves to. It is set only if peers cannot reach the node there.
	Closed string `json:"closed,omitempty"`

	Node     string `json:"node,omitempty"`       // its ID, which changes if the cluster to join has it already
	Local    string `json:"local_http,omitempty"` // where programs on its machine reach it
	URL      string `json:"url,omitempty"`        // the cluster's address
	Pending  bool   `json:"pending,omitempty"`    // URL was not stored, because there is no leader
	Unsigned bool   `json:"unsigned,omitempty"`   // the cluster's CA cannot sign the host of URL

	DNSWait int `json:"dns_wait_seconds,omitempty"` // as in ClusterDNS; 0 without one
}

// ClusterAddress is the address at which people reach a cluster. Only admins get the fields after OwnCA.
type ClusterAddress struct {
	URL   string `json:"url"`    // that of the answering node while Node is down
	OwnCA bool   `json:"own_ca"` // devices must trust /ca.pem

	Node     string   `json:"node,omitempty"` // set if the address is just this member's own
	Shared   string   `json:"shared_address,omitempty"`
	Standbys []string `json:"standbys,omitempty"` // the live members that can hold Shared
	Proxies  []string `json:"proxies,omitempty"`
	Local    string   `json:"local_http,omitempty"`   // where a proxy reaches the node on its own machine
	Lost     string   `json:"lost_address,omitempty"` // the answering node's IP address, if its machine no longer has it

	Holders  []string `json:"holders,omitempty"`           // the live members whose machines have Shared
	Outdated []string `json:"outdated_standbys,omitempty"` // empty, unless the node has release 0.13.0 or an earlier one
	MovedTo  string   `json:"moved_to,omitempty"`          // the answering node's peer address, while the log has an earlier one

	DNS *ClusterDNS `json:"dns,omitempty"`
}

// ClusterDNS describes the name that gets its certificate through its DNS provider.
type ClusterDNS struct {
	Name     string   `json:"name"`
	Provider string   `json:"provider"`              // duckdns, cloudflare or command
	Wait     int      `json:"dns_wait_seconds"`      // how long the provider gets to publish a record
	Address  string   `json:"dns_address,omitempty"` // as in Setup
	HasToken bool     `json:"has_token"`             // setup was given a token
	Renewers []string `json:"renewers,omitempty"`    // the members that can order the certificate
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
