package api

import (
	"context"
	"net/http"
	"net/url"
	"time"
)

// ClusterProblem is a reason why a cluster is not healthy. Members that are down, disks, backups, certificates and diverged data
// have their own fields in Member and Cluster instead.
type ClusterProblem struct {
	Kind   string `json:"kind"`           // such as node_not_ready; also the kind of its alert
	Node   string `json:"node,omitempty"` // "" for the whole cluster
	Text   string `json:"text"`           // a short clause in English
	Detail string `json:"detail"`         // sentences in English, with what to do

	Unfit       bool `json:"unfit,omitempty"` // Node cannot help a majority to accept writes
	StopsWrites bool `json:"stops_writes,omitempty"`
}

// AlertTargets counts the targets that get alerts.
type AlertTargets struct {
	Targets int `json:"targets"`
	Failing int `json:"failing"` // those that did not receive their last message
}

// Heartbeat is the state of the leader's calls to an outside monitor.
type Heartbeat struct {
	On    bool      `json:"on"`              // heartbeat_url is set
	Last  time.Time `json:"last,omitzero"`   // the present leader's last good beat
	Error string    `json:"error,omitempty"` // why its last beat failed
}

// DismissProblem ends a problem that needs no repair. With the kind backups_gone, the node that answers forgets the backups that
// are gone. With off_site_overdue, the cluster expects no off-site copies until the next one succeeds.
func (c *Client) DismissProblem(ctx context.Context, kind string) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: "/v1/cluster/problems/" + url.PathEscape(kind), idempotent: true}, nil)
	return err
}
