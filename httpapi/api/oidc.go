package api

import (
	"context"
	"net/http"
)

// NewProvider is the body of PUT /v1/cluster/oidc.
type NewProvider struct {
	Issuer       string `json:"issuer"`
	ClientID     string `json:"client_id"`
	ClientSecret string `json:"client_secret"`
	Label        string `json:"label,omitempty"` // defaults to the host of the issuer
}

// Provider is the cluster's OpenID Connect provider. Without one it has only Redirect.
type Provider struct {
	Issuer   string `json:"issuer,omitempty"`
	ClientID string `json:"client_id,omitempty"`
	Label    string `json:"label,omitempty"`
	Redirect string `json:"redirect,omitempty"` // to register at the provider; "" while the cluster has no address
}

// SignInWays says how people can sign in beside passwords, and how the caller can.
type SignInWays struct {
	Label      string `json:"label,omitempty"`       // of the provider; "" if there is none
	Linked     bool   `json:"linked,omitempty"`      // the caller can sign in through it
	NoPassword bool   `json:"no_password,omitempty"` // the caller has no password
	Account    string `json:"account,omitempty"`     // the name of the caller's linked account, if it is known
	Pending    string `json:"pending,omitempty"`     // the name of an account that waits for ProviderSignIn.Confirm
}

// ProviderSignIn is the body of POST /v1/session/oidc. It has at most one of Code, Password and NewPassword.
type ProviderSignIn struct {
	Next        string `json:"next,omitempty"`         // the local path to show afterwards
	Code        string `json:"code,omitempty"`         // of a one-time link to use
	DisplayName string `json:"display_name,omitempty"` // only with the Code of an invitation
	Password    string `json:"password,omitempty"`     // the caller's password, to link their account
	NewPassword string `json:"new_password,omitempty"` // a first password for the caller
	Confirm     *bool  `json:"confirm,omitempty"`      // alone: whether to link the pending account
}

// ProviderLink is where the browser goes to sign in.
type ProviderLink struct {
	Link string `json:"link"`
}

// Provider returns the cluster's OpenID Connect provider, without its client secret.
func (c *Client) Provider(ctx context.Context) (Provider, error) {
	return get[Provider](ctx, c, "/v1/cluster/oidc")
}

// SetProvider checks an OpenID Connect provider and stores it.
func (c *Client) SetProvider(ctx context.Context, p NewProvider) (out Provider, err error) {
	_, err = c.do(ctx, call{method: http.MethodPut, path: "/v1/cluster/oidc", jsonBody: p}, &out)
	return out, err
}

// RemoveProvider ends sign-in through the OpenID Connect provider. Sessions stay.
func (c *Client) RemoveProvider(ctx context.Context) error { return c.delete(ctx, "/v1/cluster/oidc") }
