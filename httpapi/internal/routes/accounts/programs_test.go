package accounts

import (
	"encoding/json"
	"slices"
	"testing"

	"todod/fsm"
	"todod/httpapi/api"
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

// Only an admin sees and ends the tokens of a program. That needs no new rule, so it works in a cluster of version 10.
func TestAdminEndsOneTokenOfAProgram(t *testing.T) {
	apitest.InOldHousehold(t, 10, func(h *apitest.Household) {
		program := fsm.Person{ID: fsm.NewID(), Name: "billing", Role: fsm.Program}
		h.Apply(fsm.SetPerson{Person: program}.Command(fsm.Root))
		for _, name := range []string{"old", "new"} {
			h.Secrets[name] = name
			token := fsm.Credential{Hash: fsm.HashSecret(name), Person: program.ID, Name: name, Token: true}
			h.Apply(fsm.SignIn{Credential: token}.Command(fsm.Root))
		}
		idOf := func(who, path, name string) string {
			var all api.Credentials
			if err := json.Unmarshal([]byte(h.Must(who, "GET", path, "").Body), &all); err != nil {
				h.T.Fatal(err)
			}
			return all.Tokens[slices.IndexFunc(all.Tokens, func(c api.Credential) bool { return c.Name == name })].ID
		}

		h.As("ann", "GET", "/v1/programs/billing/tokens", "").Want(403, "")
		h.As("new", "GET", "/v1/programs/billing/tokens", "").Want(403, "")
		h.As("ada", "GET", "/v1/programs/ann/tokens", "").Want(409, "")
		old := "/v1/tokens/" + idOf("ada", "/v1/programs/billing/tokens", "old")
		h.As("ann", "DELETE", old, "").Want(404, "")
		h.As("new", "DELETE", old, "").Want(403, "")

		h.Must("ada", "DELETE", old, "")
		h.As("old", "GET", "/v1/lists", "").Want(401, "")
		h.Must("new", "GET", "/v1/lists", "")

		h.Must("ann", "POST", "/v1/tokens", `{"name":"phone"}`)
		h.As("ada", "DELETE", "/v1/tokens/"+idOf("ann", "/v1/tokens", "phone"), "").Want(404, "")
	})
}

func TestProgramNeedsVersion9(t *testing.T) {
	apitest.InOldHousehold(t, 8, func(h *apitest.Household) {
		h.As("ada", "POST", "/v1/programs", `{"name":"billing"}`).Want(409, "").Contains(`"code":"version"`)
	})
}
