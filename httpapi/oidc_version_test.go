package httpapi

import (
	"net/http"
	"testing"

	"todod/fsm"
	"todod/httpapi/api"
)

// While an older node holds the cluster back, only the writes of OpenID Connect are refused. The sign-in page offers no provider.
func TestProviderBelowVersion3(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: 2}.Encode()})
		h.as("ada", "PUT", "/v1/cluster/oidc", `{"issuer":"https://id.example","client_id":"todod","client_secret":"s"}`).problem(api.CodeVersion, "not_applied", "upgrade")
		h.as("ada", "DELETE", "/v1/cluster/oidc", "").problem(api.CodeVersion, "not_applied")
		h.as("ann", "DELETE", "/v1/session/oidc", "").problem(api.CodeVersion, "not_applied")
		for _, who := range []string{"", "ann"} {
			var ways api.SignInWays
			h.must(who, "GET", "/v1/session/oidc", "").decode(&ways)
			if ways != (api.SignInWays{}) {
				t.Errorf("%q is offered %+v", who, ways)
			}
		}
		h.as("", "GET", returnPath+"?state=x&code=y", "").want(303, "").has("Location", "/signin?oidc=expired")

		code := h.must("ada", "POST", "/v1/people", `{"name":"eve"}`).code()
		h.as("", "POST", "/v1/session/oidc", `{"code":"`+code+`"}`).problem(api.CodeConflict, "not_applied", "use your password")
		h.must("", "POST", "/v1/welcome", `{"code":"`+code+`","password":"plums in the icebox"}`)
		signedIn := h.must("", "POST", "/v1/session", signInBody("eve", "plums in the icebox"))
		session, err := http.ParseSetCookie(signedIn.header.Get("Set-Cookie"))
		if err != nil {
			t.Fatal(err)
		}
		h.secrets["eve"] = session.Value
		h.must("eve", "GET", "/v1/session", "").contains(`"name":"eve"`)
	})
}
