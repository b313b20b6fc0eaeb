package main

import (
	"context"
	"net/http"
	"net/http/cookiejar"
	"strings"

	"github.com/oapi-codegen/oapi-codegen/v2/pkg/securityprovider"

	"todod/deploy/tests/client/generated"
)

// signInTest turns accounts on, and signs in with a token in both ways that the document declares.
func signInTest(ctx context.Context, server string) error {
	token, err := newToken(ctx, server)
	if err != nil {
		return err
	}
	bearer, err := securityprovider.NewSecurityProviderBearerToken(token)
	if err != nil {
		return err
	}
	basic, err := securityprovider.NewSecurityProviderBasicAuth("ann", token)
	if err != nil {
		return err
	}

	c, err := generated.NewClientWithResponses(server)
	if err != nil {
		return err
	}

	refused, err := c.GetSessionWithResponse(ctx)
	if err != nil {
		return err
	}
	if refused.ApplicationproblemJSON401 == nil {
		return unexpected("a request without a token", refused.HTTPResponse, refused.Body)
	}

	for scheme, add := range map[string]generated.RequestEditorFn{"bearer": bearer.Intercept, "basic": basic.Intercept} {
		session, err := c.GetSessionWithResponse(ctx, add)
		if err != nil {
			return err
		}
		if s := session.JSON200; s == nil || s.Person == nil || s.Person.Name != "ann" {
			return unexpected("sign in with "+scheme, session.HTTPResponse, session.Body)
		}
	}

	return nil
}

// newToken makes the first account, and then a token with the cookie of its session.
func newToken(ctx context.Context, server string) (string, error) {
	jar, _ := cookiejar.New(nil) // it cannot fail
	c, err := generated.NewClientWithResponses(server, generated.WithHTTPClient(&http.Client{Jar: jar}))
	if err != nil {
		return "", err
	}

	added, err := c.AddPersonWithResponse(ctx, nil, generated.NewPerson{Name: "ann"})
	if err != nil {
		return "", err
	}
	if added.JSON200 == nil {
		return "", unexpected("add a person", added.HTTPResponse, added.Body)
	}

	link, password := added.JSON200.Link, "correct horse battery staple"
	welcomed, err := c.UseLinkWithResponse(ctx, nil, generated.Welcome{
		Code:     link[strings.LastIndexAny(link, "#/=")+1:],
		Password: &password,
	})
	if err != nil {
		return "", err
	}
	if welcomed.JSON200 == nil {
		return "", unexpected("use the link", welcomed.HTTPResponse, welcomed.Body)
	}

	made, err := c.NewTokenWithResponse(ctx, nil, generated.NewCredential{Name: "generated client"})
	if err != nil {
		return "", err
	}
	if made.JSON200 == nil {
		return "", unexpected("make a token", made.HTTPResponse, made.Body)
	}

	return made.JSON200.Token, nil
}
