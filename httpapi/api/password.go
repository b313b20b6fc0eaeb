package api

import (
	"context"
	"net/http"
	"time"
)

// NewPassword is the body of PUT /v1/session/password.
type NewPassword struct {
	Old  string   `json:"old"`
	New  string   `json:"new"`
	Keep []string `json:"keep,omitempty"` // the IDs of the grants that stay valid
}

// Grant is a token, a calendar feed or a public link that a person has made.
type Grant struct {
	ID    string    `json:"id"`
	Kind  string    `json:"kind"` // GrantToken, GrantFeed or GrantLink
	Name  string    `json:"name"`
	List  string    `json:"list,omitempty"` // of a link, unless the list is deleted
	Since time.Time `json:"since"`
	Used  time.Time `json:"used,omitzero"` // accurate to a day; zero if no use is recorded
}

// The kinds of grants.
const (
	GrantToken = "token"
	GrantFeed  = "feed"
	GrantLink  = "link"
)

// Grants lists the grants that a new password would end, or has ended.
type Grants struct {
	Grants []Grant `json:"grants"`
}

// Grants returns the tokens, feeds and links that SetPassword would end. Before cluster version 11 it ends none.
func (c *Client) Grants(ctx context.Context) (Grants, error) {
	return get[Grants](ctx, c, "/v1/session/password")
}

// SetPassword changes the password of the person who is signed in. Their other sessions end, and so do their grants, except
// those in p.Keep.
func (c *Client) SetPassword(ctx context.Context, p NewPassword) error {
	_, err := c.ChangePassword(ctx, p)
	return err
}

// ChangePassword is SetPassword, and also returns the grants that have ended.
func (c *Client) ChangePassword(ctx context.Context, p NewPassword) (ended Grants, err error) {
	_, err = c.do(ctx, call{method: http.MethodPut, path: "/v1/session/password", jsonBody: p}, optionalAnswer{&ended})
	return ended, err
}
