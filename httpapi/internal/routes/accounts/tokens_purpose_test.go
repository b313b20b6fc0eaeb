package accounts

import (
	"strings"
	"testing"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

var privatePaths = []string{"/v1/backup", "/v1/audit", "/v1/registry", "/v1/registry/home"}

// makeToken gives the admin a token with a purpose, which is also its name.
func makeToken(h *apitest.Household, purpose string) {
	var made api.Token
	h.Must("ada", "POST", "/v1/tokens", `{"name":"script","purpose":"`+purpose+`"}`).Decode(&made)
	h.Secrets[purpose] = made.Token
}

// seesStorageOfAnn reports whether the list of people tells how much Ann stores.
func seesStorageOfAnn(h *apitest.Household, who string) bool {
	var all api.People
	h.Must(who, "GET", "/v1/people", "").Decode(&all)
	return all.People[1].UsedBytes > 0
}

func TestAnAdminsTokenIsForListsFromVersion9(t *testing.T) {
	apitest.InOldHousehold(t, 8, func(h *apitest.Household) {
		h.Script("add home secret")
		h.Token("phone", "ada")
		for _, path := range privatePaths {
			h.Must("phone", "GET", path, "")
		}
		if !seesStorageOfAnn(h, "phone") {
			t.Error("at version 8, an admin's token does not see the storage of others")
		}

		h.Upgrade()
		for _, path := range privatePaths {
			h.As("phone", "GET", path, "").Problem(api.CodeForbidden, "", "'todo token NAME --backup'")
			h.Must("ada", "GET", path, "")
		}
		if seesStorageOfAnn(h, "phone") || !seesStorageOfAnn(h, "ada") {
			t.Error("the storage of others must show with an admin's session, and not with a token")
		}
		for _, path := range []string{"/metrics", "/v1/cluster/settings", "/v1/lists"} {
			h.Must("phone", "GET", path, "")
		}
	})
}

func TestTokensForBackupsAndMetrics(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		h.Script("add home secret")
		makeToken(h, "backup")
		makeToken(h, "metrics")
		h.Must("ada", "GET", "/v1/tokens", "").Contains(`"purpose":"backup"`).Contains(`"purpose":"metrics"`)

		h.Restore(h.Must("backup", "GET", "/v1/backup", "").Body) // which ends neither token
		h.Must("backup", "GET", "/v1/backup", "")
		h.Must("ada", "GET", "/v1/audit", "").Contains(`"who":"ada","action":"` + fsm.AuditBackup + `"`)
		h.Must("metrics", "GET", "/metrics", "")
		h.Must("metrics", "GET", "/v1/cluster", "").Contains(h.Must("ada", "GET", "/v1/cluster", "").Body)
		h.As("metrics", "GET", "/v1/backup", "").Problem(api.CodeForbidden, "", "can only read the status")
		for _, path := range []string{"/metrics", "/v1/lists", "/v1/export", "/v1/people", "/v1/audit"} {
			h.As("backup", "GET", path, "").Want(403, "").Contains("can only download backups")
		}
		if a := h.As("backup", "PROPFIND", "/dav/", ""); a.Status != 403 || strings.Contains(a.Body, "ada") {
			t.Errorf("CalDAV answered a token for backups with %d %s, want 403", a.Status, a.Body)
		}

		// The tokens are worth only as much as their maker's role.
		h.Must("ada", "PATCH", "/v1/people/ann", `{"role":"admin"}`)
		h.Must("ann", "PATCH", "/v1/people/ada", `{"role":"member"}`)
		h.As("backup", "GET", "/v1/backup", "").Problem(api.CodeForbidden, "", "only an admin")
		h.As("metrics", "GET", "/metrics", "").Want(403, "").Contains("only an admin")
	})
}

func TestRefusedPurposes(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		h.As("ann", "POST", "/v1/tokens", `{"name":"x","purpose":"backup"}`).Problem(api.CodeForbidden, "not_applied", "only an admin")
		h.As("ada", "POST", "/v1/tokens", `{"name":"x","purpose":"all"}`).Problem(api.CodeInvalid, "not_applied", "backup or metrics")
		h.As("ada", "POST", "/v1/tokens", `{"name":"x","purpose":"backup","lists":["home"]}`).
			Problem(api.CodeInvalid, "not_applied", "uses no list")
	})
}
