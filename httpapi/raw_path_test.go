package httpapi

import (
	"net/url"
	"testing"
)

// curl sends these characters as they are typed.
func TestBareCharactersInAKeyOfASharedList(t *testing.T) {
	t.Parallel()
	inHousehold(t, func(h *household) {
		h.must("ann", "PUT", "/v1/lists/home/shares/bob", `{"may":"write"}`)
		for _, bare := range []string{"|", "^", "{", "}", `"`, `\`, "<", ">", "`", "ü", "[", "]"} {
			key := "a" + bare + "b"
			h.as("bob", "PUT", "/v1/lists/ann%2Fhome/keys/"+key, `{"title":"Milk"}`).entry(201)

			for who, path := range map[string]string{
				"ann": "/v1/lists/home/keys/" + key,
				"bob": "/v1/lists/ann%2Fhome/keys/" + url.PathEscape(key),
			} {
				if got := h.as(who, "GET", path, "").entry(200).UID; got != key {
					h.t.Errorf("%s reads the key %q at %s", who, got, path)
				}
			}
		}
	})
}
