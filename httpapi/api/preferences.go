package api

import (
	"context"
	"net/http"
	"net/url"
)

// Preferences are a person's settings, shared by all their devices.
type Preferences struct {
	Lists   []string      `json:"lists"`   // in the order in which the person wants to see them; others follow by name
	Filters []NamedFilter `json:"filters"` // saved filters
	// RemindAt is the reminder time, as 15:04, for all-day to-dos in the person's own lists. "" means 9:00.
	RemindAt string `json:"remind_at,omitempty"`
	// SummaryAt is the time of day, as 15:04 in TZ, of the person's daily summary. "" means none.
	SummaryAt string `json:"summary_at,omitempty"`
	// TZ is the IANA name of the person's time zone, which their lists without one take. "" means UTC.
	TZ string `json:"tz,omitempty"`
	// MovedLists is the number of lists that have moved to TZ. Only the answer to a patch that sets the zone has it.
	MovedLists *int `json:"moved_lists,omitempty"`
	// DefaultRemind is the reminder that typed to-dos with a time get, as in -PT15M. "" means none.
	DefaultRemind string `json:"default_remind,omitempty"`
	// NewsSeen is the time, in RFC 3339, of the newest item of News that the person has seen. "" means none.
	NewsSeen string `json:"news_seen,omitempty"`
	// Language is the code, such as "de", of the language of messages to the person's targets. "" means English.
	Language string `json:"language,omitempty"`
	// TargetsLost says that the person has no reminder target after the restore of another cluster's backup, and has not been told.
	TargetsLost bool `json:"targets_lost,omitempty"`
}

// NamedFilter is a saved filter.
type NamedFilter struct {
	Name   string `json:"name"`
	Filter string `json:"filter"`
}

// PreferencesPatch changes the fields that are not nil.
type PreferencesPatch struct {
	Lists     *[]string      `json:"lists,omitempty"`
	Filters   *[]NamedFilter `json:"filters,omitempty"`
	RemindAt  *string        `json:"remind_at,omitempty"`
	SummaryAt *string        `json:"summary_at,omitempty"`
	TZ        *string        `json:"tz,omitempty"`       // also moves the person's private lists, unless their zone was chosen
	FirstTZ   *string        `json:"first_tz,omitempty"` // sets TZ if the person has none, and moves only lists without a zone

	DefaultRemind *string `json:"default_remind,omitempty"`
	NewsSeen      *string `json:"news_seen,omitempty"`
	Language      *string `json:"language,omitempty"`
	TargetsLost   *bool   `json:"targets_lost,omitempty"` // false records that the person has been told

	// IfLists and IfFilters are the values that the caller has read. The patch fails with CodePrecondition if the stored one
	// is another. It must change that preference, and no other.
	IfLists   *[]string      `json:"if_lists,omitempty"`
	IfFilters *[]NamedFilter `json:"if_filters,omitempty"`
}

// SetDefaultReminder sets the preference DefaultRemind.
func (c *Client) SetDefaultReminder(ctx context.Context, remind string) error {
	return c.patchPreferences(ctx, PreferencesPatch{DefaultRemind: &remind})
}

// AcknowledgeLostTargets ends the preference TargetsLost, until the next such restore.
func (c *Client) AcknowledgeLostTargets(ctx context.Context) error {
	return c.patchPreferences(ctx, PreferencesPatch{TargetsLost: new(false)})
}

// SetLanguage sets the preference Language.
func (c *Client) SetLanguage(ctx context.Context, code string) error {
	return c.patchPreferences(ctx, PreferencesPatch{Language: &code})
}

// TimeZone returns the preference TZ, or "" if the caller has none.
func (c *Client) TimeZone(ctx context.Context, opt ReadOptions) (string, error) {
	prefs, _, err := read[Preferences](ctx, c, "/v1/preferences", url.Values{}, opt)
	return prefs.TZ, err
}

// SetTimeZone sets the preference TZ.
func (c *Client) SetTimeZone(ctx context.Context, tz string) error {
	return c.patchPreferences(ctx, PreferencesPatch{TZ: &tz})
}

// Preferences returns the caller's preferences.
func (c *Client) Preferences(ctx context.Context) (Preferences, error) {
	return get[Preferences](ctx, c, "/v1/preferences")
}

// UpdatePreferences changes the caller's preferences, and returns all of them.
func (c *Client) UpdatePreferences(ctx context.Context, p PreferencesPatch) (out Preferences, err error) {
	_, err = c.do(ctx, call{method: http.MethodPatch, path: "/v1/preferences", jsonBody: p, idempotent: true}, &out)
	return out, err
}

func (c *Client) patchPreferences(ctx context.Context, p PreferencesPatch) error {
	_, err := c.UpdatePreferences(ctx, p)
	return err
}
