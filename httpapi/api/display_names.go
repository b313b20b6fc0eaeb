package api

import (
	"context"
	"net/http"
	"net/url"
)

// DisplayName is the body of PUT /v1/session/name. "" removes the name.
type DisplayName struct {
	DisplayName string `json:"display_name"`
}

// Invitation is the preview that a one-time link gives to a person who has never signed in.
type Invitation struct {
	By    *Acquaintance `json:"by,omitempty"` // nil if a machine's administrator made the link
	Lists []InvitedList `json:"lists"`
	Count int           `json:"count"` // of all lists that are shared with the person
}

// InvitedList is a list in an Invitation.
type InvitedList struct {
	Title  string         `json:"title"`
	Colour string         `json:"colour,omitempty"`
	People []Acquaintance `json:"people"` // the owner first
	Shade  int            `json:"shade"`  // 0 to 7: the page's automatic colour, for a list without Colour
}

// Acquaintance is another person in an Invitation.
type Acquaintance struct {
	Name        string `json:"name"`
	DisplayName string `json:"display_name,omitempty"`
	Order       int    `json:"order"` // how many accounts are older
}

// SetDisplayName sets the display name of the person who is signed in. "" removes it.
func (c *Client) SetDisplayName(ctx context.Context, name string) error {
	_, err := c.do(ctx, call{method: http.MethodPut, path: "/v1/session/name", jsonBody: DisplayName{name}, idempotent: true}, nil)
	return err
}

// PatchPerson changes a person's name, display name or role. Only admins may.
func (c *Client) PatchPerson(ctx context.Context, name string, p PersonPatch) (out Person, err error) {
	_, err = c.do(ctx, call{method: http.MethodPatch, path: "/v1/people/" + url.PathEscape(name), jsonBody: p}, &out)
	return out, err
}
