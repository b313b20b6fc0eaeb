package api

import (
	"context"
	"net/http"
	"net/url"
	"time"
)

// Reminders lists a person's targets and their upcoming and failed reminders.
type Reminders struct {
	Targets []Target         `json:"targets"`
	Next    []NextReminder   `json:"next"`
	Failed  []FailedReminder `json:"failed"`
	Muted   []string         `json:"muted"`              // lists without reminders
	UTC     []string         `json:"utc,omitempty"`      // lists without a time zone, whose reminders ring in UTC
	PushKey string           `json:"push_key,omitempty"` // public key for Web Push subscriptions

	PushWarning string            `json:"push_warning,omitempty"` // which devices get no Web Push, and what to do
	Waiting     []WaitingReminder `json:"waiting,omitempty"`
	Snoozed     []Snoozed         `json:"snoozed,omitempty"`
}

// Alarm is a reminder that rang. Date identifies the occurrence, because a repeating entry rings for each of its dates.
type Alarm struct {
	At   time.Time `json:"at"`
	Date string    `json:"date,omitempty"`
}

// Target is a destination for reminders.
type Target struct {
	ID      string    `json:"id"`
	Kind    string    `json:"kind"` // webhook, ntfy, mail or push
	Address string    `json:"address"`
	Since   time.Time `json:"since"`
	Off     string    `json:"off,omitempty"`     // why the target was disabled
	Alerts  bool      `json:"alerts,omitempty"`  // it gets alerts about the cluster; set by Reminders
	Notices bool      `json:"notices,omitempty"` // it gets notices and the daily summary

	Changes *TargetChanges `json:"changes,omitempty"` // nil unless it gets changes; set by Reminders

	// Unconfirmed is true from a reset of its owner until KeepTarget. It gets only the reminders of private lists meanwhile.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
	// NeedsReview is true from a change of its owner's password until KeepTarget. It gets all but changes meanwhile.
	NeedsReview bool `json:"needs_review,omitempty"`

	// The last attempt to send a message.
	LastTried time.Time `json:"last_tried,omitzero"`
	LastError string    `json:"last_error,omitempty"` // "" if the message arrived
}

// NewTarget is the body of POST /v1/reminders/targets.
type NewTarget struct {
	Kind    string `json:"kind"`
	Address string `json:"address"`
	Secret  string `json:"secret,omitempty"`
	Notices bool   `json:"notices,omitempty"`
}

// MadeTarget is a new target. Secret is the signing key for its webhooks. It is shown once.
type MadeTarget struct {
	Target
	Secret string `json:"secret,omitempty"`
}

// NextReminder is a reminder that will ring.
type NextReminder struct {
	List  string    `json:"list"`
	ID    uint64    `json:"id"`
	Title string    `json:"title"`
	At    time.Time `json:"at"`
	Date  string    `json:"date,omitempty"` // of the entry
}

// FailedReminder is a message that could not be delivered.
type FailedReminder struct {
	Target  string    `json:"target"` // its id
	Titles  []string  `json:"titles"`
	Error   string    `json:"error"`
	GivenUp time.Time `json:"given_up"`
}

// WaitingReminder is a message that failed and will be tried again.
type WaitingReminder struct {
	Target  string    `json:"target"` // its id
	Titles  []string  `json:"titles"`
	Error   string    `json:"error"`
	NextTry time.Time `json:"next_try"`
}

// Retried counts the messages that will be resent.
type Retried struct {
	Messages int `json:"messages"`
	Left     int `json:"left,omitempty"` // they stay, because their targets have had five messages in this minute
}

// Reminders returns the caller's targets and reminders.
func (c *Client) Reminders(ctx context.Context) (Reminders, error) {
	return get[Reminders](ctx, c, "/v1/reminders")
}

// AddTarget adds a destination for reminders.
func (c *Client) AddTarget(ctx context.Context, t NewTarget) (out MadeTarget, err error) {
	err = c.post(ctx, "/v1/reminders/targets", t, &out)
	return out, err
}

// DeleteTarget removes a destination for reminders.
func (c *Client) DeleteTarget(ctx context.Context, id string) error {
	return c.delete(ctx, "/v1/reminders/targets/"+url.PathEscape(id))
}

// TestTarget queues a test message. LastTried of the target is zero until that was tried.
func (c *Client) TestTarget(ctx context.Context, id string) error {
	return c.post(ctx, "/v1/reminders/targets/"+url.PathEscape(id)+"/test", nil, nil)
}

// KeepTarget confirms a target that has Unconfirmed or NeedsReview.
func (c *Client) KeepTarget(ctx context.Context, id string) error {
	return c.post(ctx, "/v1/reminders/targets/"+url.PathEscape(id)+"/keep", nil, nil)
}

// SetAlerts turns alerts about the cluster on or off for a target. Only admins get them.
func (c *Client) SetAlerts(ctx context.Context, id string, on bool) error {
	return c.toggle(ctx, on, call{path: "/v1/reminders/targets/" + url.PathEscape(id) + "/alerts"})
}

// RetryReminders resends the failed messages.
func (c *Client) RetryReminders(ctx context.Context) (out Retried, err error) {
	err = c.post(ctx, "/v1/reminders/retry", nil, &out)
	return out, err
}

// RemindAt sets the time of day, as 15:04, at which to-dos with only a date remind the caller. "" is 9:00.
func (c *Client) RemindAt(ctx context.Context, at string) error {
	return c.patchPreferences(ctx, PreferencesPatch{RemindAt: &at})
}

// Mute turns the reminders of a list off for the caller, or on again.
func (c *Client) Mute(ctx context.Context, list string, off bool) error {
	return c.toggle(ctx, off, call{path: listPath(list) + "/mute"})
}

// toggle sends a call with PUT to turn something on, or with DELETE to turn it off.
func (c *Client) toggle(ctx context.Context, on bool, r call) error {
	r.method = http.MethodDelete
	if on {
		r.method = http.MethodPut
	}
	_, err := c.do(ctx, r, nil)
	return err
}
