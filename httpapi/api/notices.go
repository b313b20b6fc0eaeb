package api

import (
	"context"
	"net/http"
	"net/url"
	"time"
)

// Notify says which notices of a list a person gets: any of "assigned", "added" and "done".
type Notify struct {
	On []string `json:"on"`
}

// Snooze is the body of PUT .../entries/{id}/snooze.
type Snooze struct {
	Until time.Time `json:"until"`
}

// Snoozed is a to-do of which a person will be reminded once.
type Snoozed struct {
	List  string    `json:"list"`
	ID    uint64    `json:"id"`
	Title string    `json:"title"`
	Until time.Time `json:"until"`
}

// Notify returns which notices of a list the caller gets.
func (c *Client) Notify(ctx context.Context, list string) (Notify, error) {
	return get[Notify](ctx, c, listPath(list)+"/notify")
}

// SetNotify chooses which notices of a list the caller gets.
func (c *Client) SetNotify(ctx context.Context, list string, on ...string) error {
	_, err := c.do(ctx, call{
		method:     http.MethodPut,
		path:       listPath(list) + "/notify",
		jsonBody:   Notify{append([]string{}, on...)},
		idempotent: true,
	}, nil)
	return err
}

// SetNotices turns notices and the daily summary on or off for a target.
func (c *Client) SetNotices(ctx context.Context, id string, on bool) error {
	return c.toggle(ctx, on, call{path: "/v1/reminders/targets/" + url.PathEscape(id) + "/notices", idempotent: true})
}

// SummaryAt sets the time of day, as 15:04, of the caller's daily summary. "" turns it off.
func (c *Client) SummaryAt(ctx context.Context, at string) error {
	return c.patchPreferences(ctx, PreferencesPatch{SummaryAt: &at})
}

// Snooze reminds the caller of a to-do once, at most 30 days from now. It replaces an earlier snooze of that to-do.
func (c *Client) Snooze(ctx context.Context, list string, id uint64, until time.Time) error {
	req := call{method: http.MethodPut, path: entryPath(list, id) + "/snooze", jsonBody: Snooze{until}, idempotent: true}
	_, err := c.do(ctx, req, nil)
	return err
}

// EndSnooze ends the caller's snooze of a to-do, if there is one.
func (c *Client) EndSnooze(ctx context.Context, list string, id uint64) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: entryPath(list, id) + "/snooze", idempotent: true}, nil)
	return err
}
