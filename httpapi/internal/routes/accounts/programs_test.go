package accounts

import (
	"testing"

	"todod/httpapi/internal/apitest"
)

func TestProgramGetsNoRightsOfAPerson(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		h.As("ann", "POST", "/v1/programs", `{"name":"billing"}`).Want(403, "")
		h.Must("ada", "POST", "/v1/programs", `{"name":"Billing","display_name":"The bills"}`).Contains(`"role":"program"`)
		h.As("ada", "POST", "/v1/programs", `{"name":"ann"}`).Want(409, "")
		h.Must("ada", "GET", "/v1/people", "").Contains(`"display_name":"The bills"`).Omits("invited")

		h.As("ada", "POST", "/v1/people/billing/reset", "").Want(409, "").Contains("is_program")
		for _, role := range []string{"admin", "member"} {
			h.As("ada", "PATCH", "/v1/people/billing", `{"role":"`+role+`"}`).Want(409, "").Contains("is_program")
		}
		h.As("ada", "PATCH", "/v1/people/ann", `{"role":"program"}`).Want(400, "")
		h.As("", "POST", "/v1/session", apitest.SignInBody("billing", "")).Want(401, "")
		h.As("ada", "POST", "/v1/programs/billing/tokens", `{"name":"mine"}`).Want(403, "")
		h.As("ada", "DELETE", "/v1/programs/ann/tokens", "").Want(409, "")
		h.Must("ada", "DELETE", "/v1/programs/billing/tokens", "")

		h.Must("ann", "PUT", "/v1/lists/app/shares/billing", `{"may":"write"}`)
		h.Must("ann", "GET", "/v1/lists/app/shares", "").Contains(`"program":true`)
		h.As("ann", "POST", "/v1/lists/app/entries", `{"title":"Pay","assignee":"billing"}`).Want(409, "").Contains("bad_assignee")

		code := h.Must("ada", "POST", "/v1/people", `{"name":"eve"}`).Code()
		h.Must("ann", "PUT", "/v1/lists/app/shares/eve", `{"may":"read"}`)
		h.Preview(code).Contains(`"name":"ann"`).Omits("billing")

		h.Must("ada", "PATCH", "/v1/people/billing", `{"name":"bills"}`).Contains(`"role":"program"`)
	})
}

func TestProgramNeedsVersion9(t *testing.T) {
	apitest.InOldHousehold(t, 8, func(h *apitest.Household) {
		h.As("ada", "POST", "/v1/programs", `{"name":"billing"}`).Want(409, "").Contains(`"code":"version"`)
	})
}
