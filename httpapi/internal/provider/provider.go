// Package provider talks to an OpenID Connect provider, by the code flow with PKCE. It keeps no state: each call discovers the
// provider again. Its errors never contain the client secret.
package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

const (
	maxAnswer      = 1 << 20 // bytes of an answer of the provider
	maxConnections = 16      // to one host; further requests wait until their context ends
	maxRedirects   = 3       // of discovery
	maxName        = 60      // characters of an account's name
	discoveryPath  = "/.well-known/openid-configuration"
	// freshFor is how long before the start of a flow a fresh sign-in may have happened. It allows for the provider's clock.
	freshFor = 2 * time.Minute
)

// The errors that callers tell apart.
var (
	ErrUnreachable = errors.New("the provider does not answer")
	ErrClient      = errors.New("the provider refuses the client ID or the client secret")
	ErrNotFresh    = errors.New("the provider did not confirm a new sign-in")
	ErrNoAuthTime  = errors.New("the provider does not report the time of a sign-in")
	errRedirect    = errors.New(
		"the issuer redirects to another origin, or too often: enter the address that the provider calls its issuer")
)

// Provider is the configuration that the cluster stores as a secret.
type Provider struct {
	Issuer       string `json:"issuer"`
	ClientID     string `json:"client_id"`
	ClientSecret string `json:"client_secret"`
	Label        string `json:"label"`
	Key          []byte `json:"key"` // seals flows; see NewKey
}

// transport uses HTTP/1, so that its limit of connections is one of requests too.
var transport = func() http.RoundTripper {
	t := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		MaxConnsPerHost:     maxConnections,
		IdleConnTimeout:     time.Minute,
		DialContext:         (&net.Dialer{Timeout: 10 * time.Second}).DialContext,
		TLSHandshakeTimeout: 10 * time.Second,
		Protocols:           new(http.Protocols),
	}
	t.Protocols.SetHTTP1(true)
	return limited{t}
}()

// withClient gives ctx a client for the libraries.
func withClient(ctx context.Context) context.Context { return oidc.ClientContext(ctx, newClient(ctx)) }

// newClient returns a client that repeats the deadline of ctx, because go-oidc fetches keys without it.
func newClient(ctx context.Context) *http.Client {
	client := &http.Client{Transport: transport, CheckRedirect: checkRedirect}
	if end, ok := ctx.Deadline(); ok {
		client.Timeout = max(time.Until(end), time.Nanosecond)
	}
	return client
}

// checkRedirect lets discovery follow redirects within its origin. Other requests follow none, because they may carry a secret.
func checkRedirect(next *http.Request, via []*http.Request) error {
	switch first := via[0]; {
	case first.Method != http.MethodGet || !strings.HasSuffix(first.URL.Path, discoveryPath):
		return http.ErrUseLastResponse
	case len(via) > maxRedirects || next.URL.Scheme != first.URL.Scheme || !strings.EqualFold(next.URL.Host, first.URL.Host):
		return errRedirect
	}
	return nil
}

// limited cuts off long answers.
type limited struct{ http.RoundTripper }

func (l limited) RoundTrip(r *http.Request) (*http.Response, error) {
	res, err := l.RoundTripper.RoundTrip(r)
	if err == nil {
		res.Body = http.MaxBytesReader(nil, res.Body, maxAnswer)
	}
	return res, err
}

// IsSafeURL reports whether a URL uses HTTPS, or HTTP on this machine, and has no user name.
func IsSafeURL(text string) bool {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.User != nil {
		return false
	}
	ip, _ := netip.ParseAddr(u.Hostname())
	return u.Scheme == "https" || u.Scheme == "http" && (ip.IsLoopback() || u.Hostname() == "localhost")
}

// publicKeyAlgorithm matches the algorithms that go-oidc verifies.
var publicKeyAlgorithm = regexp.MustCompile(`^([REP]S(256|384|512)|EdDSA)$`)

// discover reads the provider's configuration (OpenID Connect Discovery 1.0, section 4).
func (p *Provider) discover(ctx context.Context, redirect string) (*oidc.Provider, *oauth2.Config, error) {
	discovered, err := oidc.NewProvider(ctx, p.Issuer)
	if mismatch, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok {
		return nil, nil, fmt.Errorf("the provider calls itself %.200q: enter exactly that as the issuer", mismatch.Discovered)
	}
	if errors.Is(err, errRedirect) {
		return nil, nil, errRedirect
	}
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return nil, nil, fmt.Errorf("%w (%v): check the issuer, and that the node reaches it", ErrUnreachable, failed.Err)
	}
	if err != nil { // it may quote a whole web page
		return nil, nil, errors.New(
			"the issuer has no valid /.well-known/openid-configuration: copy the issuer from the provider's settings")
	}

	if e := discovered.Endpoint(); !IsSafeURL(e.AuthURL) || !IsSafeURL(e.TokenURL) {
		return nil, nil, errors.New("the provider names endpoints without HTTPS: correct its public address")
	}

	var signs struct {
		With []string `json:"id_token_signing_alg_values_supported"`
	}
	if discovered.Claims(&signs) == nil && len(signs.With) > 0 && !slices.ContainsFunc(signs.With, publicKeyAlgorithm.MatchString) {
		return nil, nil, fmt.Errorf(
			"the provider signs only with %.40q, which todod cannot verify: choose a signing key at the provider, such as one for RS256",
			strings.Join(signs.With, ", "),
		)
	}

	return discovered, &oauth2.Config{
		ClientID:     p.ClientID,
		ClientSecret: p.ClientSecret,
		Endpoint:     discovered.Endpoint(),
		RedirectURL:  redirect,
		Scopes:       []string{oidc.ScopeOpenID},
	}, nil
}

// Check discovers the provider, and tries the client's credentials with a code that does not exist. A provider that looks at the
// code first passes with any credentials.
func (p *Provider) Check(ctx context.Context, redirect string) error {
	ctx = withClient(ctx)
	_, config, err := p.discover(ctx, redirect)
	if err != nil {
		return err
	}
	for _, style := range []oauth2.AuthStyle{oauth2.AuthStyleInHeader, oauth2.AuthStyleInParams} {
		config.Endpoint.AuthStyle = style
		_, err = config.Exchange(ctx, "todod-checks-its-credentials", oauth2.VerifierOption(oauth2.GenerateVerifier()))
		err = p.exchangeError(err)
		if errors.Is(err, ErrUnreachable) {
			return fmt.Errorf("%w: check that the node reaches its token endpoint", err)
		} else if err != ErrClient { // the provider has not objected to the credentials
			return nil
		}
	}
	return fmt.Errorf("%w: copy both from the provider's settings", ErrClient)
}

var errorCode = regexp.MustCompile(`^[a-z_]{1,40}$`)

// exchangeError converts an error of the token endpoint to one that is safe to show. It leaves out the response, which may
// repeat the client secret.
func (p *Provider) exchangeError(err error) error {
	refused, isRefusal := errors.AsType[*oauth2.RetrieveError](err)
	_, isNetworkError := errors.AsType[*url.Error](err)
	switch {
	case err == nil:
		return nil
	case isNetworkError:
		return ErrUnreachable
	case !isRefusal:
		return errors.New("the provider's token endpoint sent no valid answer")
	case refused.ErrorCode == "invalid_client",
		refused.Response.StatusCode == http.StatusUnauthorized && refused.ErrorCode != "invalid_grant":
		return ErrClient
	case errorCode.MatchString(refused.ErrorCode) && !strings.Contains(refused.ErrorCode, p.ClientSecret):
		return fmt.Errorf("the provider refused the code with %s", refused.ErrorCode)
	}
	return fmt.Errorf("the provider refused the code with status %d", refused.Response.StatusCode)
}

// Link returns the address at which the browser signs in. A flow that changes an account asks for a new sign-in, because somebody
// else may be signed in at the provider. With max_age, the token must have auth_time (OpenID Connect Core 1.0, section 3.1.2.1).
func (p *Provider) Link(ctx context.Context, f *Flow) (string, error) {
	_, config, err := p.discover(withClient(ctx), f.Redirect)
	if err != nil {
		return "", err
	}
	options := []oauth2.AuthCodeOption{oidc.Nonce(f.Nonce), oauth2.S256ChallengeOption(f.Verifier)}
	if f.Code != "" || f.Session != "" {
		options = append(options, oauth2.SetAuthURLParam("prompt", "login"), oauth2.SetAuthURLParam("max_age", "60"))
	}
	if f.AsksForProfile() {
		config.Scopes = append(config.Scopes, "profile")
	}
	return config.AuthCodeURL(f.State, options...), nil
}

// Account is a verified account at the provider.
type Account struct {
	ID   string // the subject
	Name string // only in a flow that links. It is the ID if the provider gives no name
}

// Verify redeems the code of a flow and verifies the ID token at now. It logs the provider's keys that it cannot use.
func (p *Provider) Verify(ctx context.Context, f *Flow, code string, now time.Time, log *slog.Logger) (account Account, err error) {
	ctx = withClient(ctx)
	discovered, config, err := p.discover(ctx, f.Redirect)
	if err != nil {
		return account, err
	}

	tokens, err := config.Exchange(ctx, code, oauth2.VerifierOption(f.Verifier))
	if err != nil {
		return account, p.exchangeError(err)
	}

	raw, _ := tokens.Extra("id_token").(string)
	checks := &oidc.Config{ClientID: p.ClientID, Now: func() time.Time { return now }}
	token, err := discovered.VerifierContext(withUsableKeys(ctx, log), checks).Verify(ctx, raw)
	if err != nil {
		return account, fmt.Errorf("verify the ID token: %.300s", strings.ReplaceAll(err.Error(), p.ClientSecret, "..."))
	}

	var claims struct {
		AuthTime float64 `json:"auth_time"`
		Party    string  `json:"azp"`
	}
	switch {
	case token.Claims(&claims) != nil, token.Nonce != f.Nonce, claims.Party != "" && claims.Party != p.ClientID:
		return account, errors.New("the ID token was made for another sign-in")
	case f.Password != "" && claims.AuthTime == 0: // setting a password needs a fresh sign-in
		return account, ErrNoAuthTime
	case f.Password != "" && int64(claims.AuthTime) < f.Began.Add(-freshFor).Unix():
		return account, ErrNotFresh
	}

	account.ID = token.Subject
	// A flow that links a person to the account also needs a name to show. If the token has none, UserInfo may have one.
	if f.Links() {
		account.Name = nameIn(token)
		if account.Name == "" && f.AsksForProfile() && IsSafeURL(discovered.UserInfoEndpoint()) {
			if info, err := discovered.UserInfo(ctx, oauth2.StaticTokenSource(tokens)); err == nil && info.Subject == account.ID {
				account.Name = nameIn(info)
			}
		}
		account.Name = cmp.Or(account.Name, visible(account.ID), "?")
	}
	return account, nil
}

// nameIn returns the name in an ID token or in user info, or "".
func nameIn(from interface{ Claims(any) error }) string {
	var claims struct {
		User string `json:"preferred_username"`
		Name string `json:"name"`
	}
	_ = from.Claims(&claims) // a claim of another type counts as absent
	return cmp.Or(visible(claims.User), visible(claims.Name))
}

// visible returns the beginning of a text, without control characters and direction marks.
func visible(text string) string {
	kept := slices.DeleteFunc([]rune(text), func(r rune) bool { return !unicode.IsGraphic(r) })
	return strings.TrimSpace(string(kept[:min(len(kept), maxName)]))
}
