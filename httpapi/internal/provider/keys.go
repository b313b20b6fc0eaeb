package provider

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
)

// maxLoggedKeys limits how many skipped keys of one set are logged.
const maxLoggedKeys = 5

// withUsableKeys is withClient for fetching the provider's keys.
func withUsableKeys(ctx context.Context, log *slog.Logger) context.Context {
	client := newClient(ctx)
	client.Transport = usableKeys{client.Transport, log}
	return oidc.ClientContext(ctx, client)
}

// usableKeys removes the keys that cannot be read from a key set (RFC 7517, section 5). go-oidc would give up the whole set.
type usableKeys struct {
	http.RoundTripper
	log *slog.Logger
}

// RoundTrip fetches a JSON Web Key Set, and removes the keys that cannot be parsed from a successful response.
func (u usableKeys) RoundTrip(r *http.Request) (*http.Response, error) {
	res, err := u.RoundTripper.RoundTrip(r)
	if err != nil || res.StatusCode != http.StatusOK {
		return res, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, err
	}
	body = u.filter(body)
	filtered := *res
	filtered.Body, filtered.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return &filtered, nil
}

// filter returns a key set without its unusable keys. It leaves anything else as it is.
func (u usableKeys) filter(body []byte) []byte {
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if json.Unmarshal(body, &set) != nil {
		return body
	}

	all := set.Keys
	set.Keys = nil
	for i, key := range all {
		err := new(jose.JSONWebKey).UnmarshalJSON(key)
		if err == nil {
			set.Keys = append(set.Keys, key)
			continue
		}

		if skipped := i - len(set.Keys); skipped < maxLoggedKeys {
			var named struct {
				ID string `json:"kid"`
			}
			_ = json.Unmarshal(key, &named) // the position names a key without an ID
			u.log.Warn("skipped an unusable key of the sign-in provider: if sign-ins fail, replace it there",
				"kid", visible(named.ID), "position", i+1, "err", fmt.Sprintf("%.200s", err))
		}
	}

	filtered, err := json.Marshal(set)
	if err != nil {
		return body
	}
	return filtered
}
