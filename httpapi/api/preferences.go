package api

import "context"

// Preferences are a person's settings, shared by all their devices.
type Preferences struct {
	Lists   []string      `json:"lists"`   // in the order in which the person wants to see them; others follow by name
	Filters []NamedFilter `json:"filters"` // saved filters
	// RemindAt is the reminder time, as 15:04, for all-day to-dos in the person's own lists. "" means 9:00.
	RemindAt string `json:"remind_at,omitempty"`
}

// NamedFilter is a saved filter.
type NamedFilter struct {
	Name   string `json:"name"`
	Filter string `json:"filter"`
}

// PreferencesPatch changes the fields that are not nil.
type PreferencesPatch struct {
	Lists    *[]string      `json:"lists,omitempty"`
	Filters  *[]NamedFilter `json:"filters,omitempty"`
	RemindAt *string        `json:"remind_at,omitempty"`
}

// Preferences returns the caller's preferences.
func (c *Client) Preferences(ctx context.Context) (Preferences, error) {
	return get[Preferences](ctx, c, "/v1/preferences")
}
