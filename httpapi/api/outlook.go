package api

import (
	"context"
	"net/url"
)

// Outlook counts the open entries of all lists that are due after today or have no date. No entry counts twice.
type Outlook struct {
	Rev        uint64 `json:"rev"`
	Tomorrow   int    `json:"tomorrow"`
	ThisWeek   int    `json:"this_week"` // after tomorrow, up to Sunday
	Later      int    `json:"later"`
	NoDate     int    `json:"no_date"`
	StartLater int    `json:"start_later"` // their start date is after today; their subtasks are left out
}

// Outlook counts the open entries that are not due yet. tz decides which day is today; "" stands for the zone of each list.
func (c *Client) Outlook(ctx context.Context, tz string, opt ReadOptions) (Outlook, Meta, error) {
	v := url.Values{}
	setNonEmpty(v, "tz", tz)
	return read[Outlook](ctx, c, "/v1/entries/outlook", v, opt)
}
