package api

import (
	"context"
	"net/http"
	"net/url"
)

// ClusterVersion returns the version of the cluster, from 1. It makes one small read, which every token may make.
func (c *Client) ClusterVersion(ctx context.Context) (uint64, error) {
	query := url.Values{"limit": {"1"}, "consistency": {"auto"}}
	m, err := c.do(ctx, call{method: http.MethodGet, path: "/v1/lists", query: query, idempotent: true}, new(Lists))
	return max(m.version, 1), err
}
