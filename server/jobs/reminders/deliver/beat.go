package deliver

import (
	"context"
	"io"
	"net/http"
	"strings"
)

const unknownCheck = "OK (not found)"

// Beat sends GET to the URL of a monitor, and returns an error unless the monitor took the beat. The error does not have the URL.
func (c *Client) Beat(ctx context.Context, to string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, to, nil)
	if err != nil {
		return finalError("the address cannot be read")
	}
	req.Header.Set("User-Agent", "todod")
	req.Close = true // net/http would repeat a GET that fails on a reused connection
	res, err := c.client.Do(req)
	if err != nil {
		return unreachable(err)
	}
	defer res.Body.Close()
	// The hosted service of healthchecks.io answers an unknown key with 200. That check never starts, so it never alerts.
	if answer, _ := io.ReadAll(io.LimitReader(res.Body, 64)); strings.TrimSpace(string(answer)) == unknownCheck {
		return finalError(`it answered "` + unknownCheck + `": copy the address from the monitor again`)
	}
	return c.statusError(res, "") // the body may quote the URL
}
