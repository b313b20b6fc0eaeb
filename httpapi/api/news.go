package api

import (
	"context"
	"net/url"
	"time"
)

// News are what others did that concerns the caller, in all lists and in the last 30 days.
type News struct {
	News []NewsItem `json:"news"`           // newest first
	More bool       `json:"more,omitempty"` // a limit may have left out older items
}

// NewsItem is one thing that somebody else did to an entry. What is assigned, turn or comment. Later releases may add kinds.
type NewsItem struct {
	What  string    `json:"what"`
	At    time.Time `json:"at"`
	By    string    `json:"by"`
	New   bool      `json:"new,omitempty"` // At is after the preference NewsSeen
	List  string    `json:"list"`
	ID    uint64    `json:"id"`
	Title string    `json:"title"`
	Date  string    `json:"date,omitempty"`

	Comment  uint64 `json:"comment,omitempty"`   // the ID of a comment
	Text     string `json:"text,omitempty"`      // its first 200 characters as one line, or the name of its file
	FileType string `json:"file_type,omitempty"` // the media type of that file
}

// News returns the caller's news.
func (c *Client) News(ctx context.Context, opt ReadOptions) (News, Meta, error) {
	return read[News](ctx, c, "/v1/news", url.Values{}, opt)
}

// SetNewsSeen marks the news up to a time as seen, on all of the caller's devices.
func (c *Client) SetNewsSeen(ctx context.Context, upTo time.Time) error {
	seen := upTo.UTC().Format(time.RFC3339Nano)
	return c.patchPreferences(ctx, PreferencesPatch{NewsSeen: &seen})
}
