package main

import (
	"context"
	"net/http"

	"todod/deploy/tests/client/generated"
)

// valuesTest puts, gets, lists and deletes a value.
func valuesTest(ctx context.Context, c *generated.ClientWithResponses) error {
	const key, value = "db/main", "{\"port\":5432}\r\n"
	put, err := c.PutValueWithTextBodyWithResponse(ctx, "app", key, nil, value)
	if err != nil {
		return err
	}
	if put.StatusCode() != http.StatusCreated {
		return unexpected("put of a value", put.HTTPResponse, put.Body)
	}

	got, err := c.GetValueWithResponse(ctx, "app", key, nil)
	if err != nil {
		return err
	}
	if string(got.Body) != value {
		return unexpected("get of a value", got.HTTPResponse, got.Body)
	}

	page, err := c.ListValuesWithResponse(ctx, "app", nil)
	if err != nil {
		return err
	}
	if p := page.JSON200; p == nil || len(p.Values) != 1 || p.Values[0].Key != key || p.Values[0].Value != value {
		return unexpected("list of values", page.HTTPResponse, page.Body)
	}

	deleted, err := c.DeleteValuesWithResponse(ctx, "app", &generated.DeleteValuesParams{Prefix: "db/"})
	if err != nil {
		return err
	}
	if d := deleted.JSON200; d == nil || len(d.Ids) != 1 {
		return unexpected("delete by prefix", deleted.HTTPResponse, deleted.Body)
	}
	return nil
}
