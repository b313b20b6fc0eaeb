package api

import (
	"context"
	"net/http"
	"time"
)

// ClusterClock is the time of the cluster as a node sees it.
type ClusterClock struct {
	Time    time.Time `json:"time"`            // what writes and reminders go by
	Clocks  time.Time `json:"clocks,omitzero"` // the time on which a majority of the voters agree; zero if there is none
	AheadMS int64     `json:"ahead_ms"`        // how far Time is ahead of Clocks; 0 unless that is more than five minutes
	HeldMS  int64     `json:"held_ms"`         // the total of the jumps that end no idle session yet
}

// Clock returns the time of the cluster. Only admins may read it.
func (c *Client) Clock(ctx context.Context) (ClusterClock, error) {
	return get[ClusterClock](ctx, c, "/v1/cluster/clock")
}

// SetClockBack sets the time of the cluster back to the voters' clocks, if it is ahead of them. It fails with CodeConflict if
// those disagree or are not set.
func (c *Client) SetClockBack(ctx context.Context) error {
	_, err := c.do(ctx, call{method: http.MethodPost, path: "/v1/cluster/clock/set-back"}, nil)
	return err
}
