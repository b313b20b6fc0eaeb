package api

import (
	"context"
	"net/http"
	"net/url"
)

// ChangeChoice is the body of PUT /v1/reminders/targets/{id}/changes.
type ChangeChoice struct {
	Lists []string `json:"lists"` // beware that empty means all lists
}

// TargetChanges says which changes a webhook gets.
type TargetChanges struct {
	All   bool     `json:"all,omitempty"`
	Lists []string `json:"lists,omitempty"` // the chosen lists that the person can still read
}

// StartChanges sends the later changes of up to 100 lists to a webhook, or without lists those of all that the caller may read.
func (c *Client) StartChanges(ctx context.Context, id string, lists ...string) error {
	_, err := c.do(ctx, call{
		method:     http.MethodPut,
		path:       changesPath(id),
		jsonBody:   ChangeChoice{append([]string{}, lists...)},
		idempotent: true,
	}, nil)
	return err
}

// StopChanges sends no more changes to a webhook.
func (c *Client) StopChanges(ctx context.Context, id string) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: changesPath(id), idempotent: true}, nil)
	return err
}

func changesPath(id string) string { return "/v1/reminders/targets/" + url.PathEscape(id) + "/changes" }
