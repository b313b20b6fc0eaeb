package httpapi

import (
	"context"
	"strings"
	"testing"

	"todod/fsm"
	"todod/httpapi/api"
)

func TestHeartbeatSetting(t *testing.T) {
	w := newWorld(t)
	const path = "/v1/cluster/settings"
	const set = `{"trash_days":30,"events_mib":128,"heartbeat_url":"https://monitor.example/ping/k?status=up"}`
	w.do("PATCH", path, set).want(200, set)
	for _, bad := range []string{"monitor.example/k", "ftp://monitor.example", "https:///k", "https://monitor.example/?a b", "https://monitor.example/" + strings.Repeat("k", 2048)} {
		w.do("PATCH", path, `{"alert_after":"1m","heartbeat_url":"`+bad+`"}`).problem(api.CodeInvalid, "not_applied", "http or https address")
	}
	w.do("GET", path, "").want(200, set)
	w.do("PATCH", path, `{"heartbeat_url":null}`).want(200, `{"trash_days":30,"events_mib":128}`)
}

func TestHeartbeatSettingNeedsVersion3(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: 2}.Encode()})
		h.srv.cfg.TryMonitor = func(context.Context, string) error {
			h.t.Error("a refused address got a beat")
			return nil
		}
		h.as("ada", "PATCH", "/v1/cluster/settings", `{"alert_after":"7m","heartbeat_url":"https://monitor.example/k"}`).problem(api.CodeVersion, "not_applied")
		h.must("ada", "GET", "/v1/cluster/settings", "").omits("7m")
	})
}

func TestNamedSettings(t *testing.T) {
	w := newWorld(t)
	const path = "/v1/cluster/settings"
	const all = `{"trash_days":7,"events_mib":128,"quota_mib":5,"alert_after":"90s","push_contact":"mailto:ann@example.org"}`
	w.do("PATCH", path, all).want(200, all)
	for body, says := range map[string]string{
		`{"quota_mib":1048577}`: "quota_mib must be", `{"quota_mib":9,"alert_after":"5"}`: "such as 5m", `{"quota_mib":9,"trash_days":9999}`: "trash_days",
		`{"push_contact":"ann@example.org"}`: "mailto:", `{"push_contact":"mailto:ann"}`: "mailto:", `{"push_contact":"http://example.org"}`: "https:",
		`{"push_contact":"mailto:ann@localhost"}`: "public domain", `{"push_contact":"mailto:ann@nas.lan"}`: "public domain",
		`{"push_contact":"https://192.168.1.10"}`: "public domain",
	} {
		w.do("PATCH", path, body).problem(api.CodeInvalid, "not_applied", says)
	}
	w.do("GET", path, "").want(200, all)
	w.do("PATCH", path, `{"quota_mib":0,"alert_after":null,"push_contact":""}`).want(200, `{"trash_days":7,"events_mib":128}`)
}
