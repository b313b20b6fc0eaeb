package httpapi

import (
	"encoding/base64"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/signin"
)

// A program with a token must not mistake an empty node for its cluster. A proxy's credentials are not meant for todod.
func TestNodeWithoutAccountsRefusesOnlyTodoTokens(t *testing.T) {
	w := apitest.NewWorld(t)
	const value = "/v1/lists/app/values/leader"
	basic := func(password string) string {
		return "Basic " + base64.StdEncoding.EncodeToString([]byte("ann:"+password))
	}

	token := signin.NewToken()
	for _, header := range []string{"Bearer " + token, basic(token)} {
		w.Do("PUT", value, "me", "Authorization: "+header).Problem(api.CodeSignedOut, "not_applied", "has no accounts")
		var refusal api.Problem
		w.Do("GET", value+"?consistency=stale", "", "Authorization: "+header).Decode(&refusal)
		if refusal.Code != string(api.CodeSignedOut) || refusal.Reason != "no_accounts" {
			t.Errorf("a read gave %s with the reason %q, want signed_out with no_accounts", refusal.Code, refusal.Reason)
		}
		w.Do("GET", "/readyz", "", "Authorization: "+header).Contains("OK")
	}
	w.WantWrites(0)

	w.Do("PUT", value, "me", "Authorization: Bearer for-the-proxy").Want(201, "")
	w.Do("GET", value, "", "Authorization: "+basic("for the proxy")).Contains("me")
}
