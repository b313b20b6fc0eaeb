package main

import (
	"context"

	"todod/deploy/tests/client/generated"
)

// keysTest writes a key as JSON and reads it as text, and then the other way round.
func keysTest(ctx context.Context, c *generated.ClientWithResponses) error {
	raw := true
	put, err := c.PutKeyWithResponse(ctx, "home", "milk", nil, generated.NewEntry{Title: "Buy milk"})
	if err != nil {
		return err
	}
	if put.JSON201 == nil {
		return unexpected("put of JSON", put.HTTPResponse, put.Body)
	}
	got, err := c.GetKeyWithResponse(ctx, "home", "milk", &generated.GetKeyParams{Raw: &raw})
	if err != nil {
		return err
	}
	if string(got.Body) != "Buy milk\n" {
		return unexpected("get of text", got.HTTPResponse, got.Body)
	}

	put, err = c.PutKeyWithTextBodyWithResponse(ctx, "home", "milk", &generated.PutKeyParams{Raw: &raw}, "[2] Milk\nOat")
	if err != nil {
		return err
	}
	if put.JSON200 == nil {
		return unexpected("put of text", put.HTTPResponse, put.Body)
	}
	got, err = c.GetKeyWithResponse(ctx, "home", "milk", nil)
	if err != nil {
		return err
	}
	if e := got.JSON200; e == nil || e.Title != "[2] Milk" || e.Notes == nil || *e.Notes != "Oat" {
		return unexpected("get of JSON", got.HTTPResponse, got.Body)
	}
	return nil
}
