package httpapi

import (
	"testing"

	"todod/httpapi/api"
)

func TestNamedSettings(t *testing.T) {
	w := newWorld(t)
	const path = "/v1/cluster/settings"
	const all = `{"trash_days":7,"events_mib":128,"quota_mib":5,"alert_after":"90s","push_contact":"mailto:ann@example.org"}`
	w.do("PATCH", path, all).want(200, all)
	for body, says := range map[string]string{
		`{"quota_mib":1048577}`: "quota_mib must be", `{"quota_mib":9,"alert_after":"5"}`: "such as 5m", `{"quota_mib":9,"trash_days":9999}`: "trash_days",
		`{"push_contact":"ann@example.org"}`: "mailto:", `{"push_contact":"mailto:ann"}`: "mailto:", `{"push_contact":"http://example.org"}`: "https:",
	} {
		w.do("PATCH", path, body).problem(api.CodeInvalid, "not_applied", says)
	}
	w.do("GET", path, "").want(200, all)
	w.do("PATCH", path, `{"quota_mib":0,"alert_after":null,"push_contact":""}`).want(200, `{"trash_days":7,"events_mib":128}`)
}
