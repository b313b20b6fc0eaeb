package httpapi

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/server/reminders"
)

func (h *household) wantSent(within time.Duration, want ...string) {
	h.t.Helper()
	if got := slices.Sorted(slices.Values(h.pass(within))); !slices.Equal(got, want) {
		h.t.Errorf("delivered %q, want %q", got, want)
	}
}

func (h *household) failDeliveries(err error) {
	h.node.mu.Lock()
	defer h.node.mu.Unlock()
	h.sendErr = err
}

func TestScopeCoversRemindersAndPreferences(t *testing.T) {
	inHousehold(t, func(h *household) {
		var hook api.MadeTarget
		h.addHook("ann").decode(&hook)
		h.failDeliveries(&reminders.Failed{Final: true})
		h.script("add s x")
		h.must("ann", "POST", "/v1/lists/diary/entries", remindIn("dear diary", time.Minute))
		h.must("ann", "PATCH", "/v1/preferences", `{"lists":["diary","s"],"filters":[{"name":"diary","filter":"open"}]}`)
		h.pass(time.Hour)
		h.token("token", "ann", "s")
		for range 2 {
			h.addHook("token").want(403, "")
			h.as("token", "DELETE", "/v1/reminders/targets/"+hook.ID, "").want(403, "")
			h.as("token", "POST", "/v1/reminders/retry", "").want(403, "")
			h.as("token", "PATCH", "/v1/preferences", `{"filters":[]}`).want(403, "")
			h.as("token", "GET", "/v1/preferences", "").want(200, `{"lists":["s"],"filters":[]}`)
			h.must("token", "PUT", "/v1/lists/s/mute", "")
			for _, path := range []string{"/v1/reminders", "/"} {
				own, scoped := h.as("ann", "GET", path, "", "Accept: text/html").body, h.as("token", "GET", path, "", "Accept: text/html").body
				if !strings.Contains(own, "diary") || strings.Contains(scoped, "diary") || strings.Contains(scoped, hookPrefix) {
					h.t.Errorf("%s shows Ann %.500s\nand her token %.500s", path, own, scoped)
				}
			}
			h.upgrade()
		}
	})
}

func TestTargetsEndWithTheirMaker(t *testing.T) {
	inHousehold(t, func(h *household) {
		for _, name := range []string{"old", "revoked", "idle"} {
			h.token(name, "ann")
			h.addHook(name).want(200, "")
			h.upgrade()
		}
		h.signIn("laptop", "ann")
		h.addHook("laptop").want(200, "")
		h.apply(fsm.Target{ID: "push", Kind: "push", Address: "push"}.Command(fsm.HashSecret("laptop")))
		for title, wait := range map[string]time.Duration{"a": time.Minute, "b": 3 * time.Minute} {
			h.must("ann", "POST", "/v1/lists/l/entries", remindIn(title, wait))
		}
		h.restore(h.must("ada", "GET", "/v1/backup", "").body)
		h.wantSent(2*time.Minute, "idle a", "laptop a", "old a", "push a", "revoked a")
		for _, name := range []string{"old", "revoked", "laptop"} {
			h.must(name, "DELETE", "/v1/session", "")
		}
		h.wantSent(2*time.Minute, "idle b", "laptop b", "old b")
		h.stop()
		h.pass(tokenIdle)
		h.start()
		h.must("ann", "POST", "/v1/lists/l/entries", remindIn("c", time.Minute))
		h.wantSent(2*time.Minute, "idle c", "laptop c", "old c")
		var left api.Reminders
		h.must("ann", "GET", "/v1/reminders", "").decode(&left)
		if len(left.Targets) != 3 {
			h.t.Errorf("the targets are %+v, want those of idle, laptop and old", left.Targets)
		}
	})
}

// A delivery is retried only while its list is shared, under whatever name.
func TestRetriesCheckTheShare(t *testing.T) {
	for version := 1; version <= 2; version++ {
		inHousehold(t, func(h *household) {
			if version == 2 {
				h.upgrade()
			}
			h.addHook("bob")
			h.failDeliveries(&reminders.Failed{})
			for _, list := range []string{"renamed", "withdrawn", "reused"} {
				h.script("share " + list)
				h.must("ann", "POST", listsPrefix+list+"/entries", remindIn(list, time.Minute))
			}
			h.pass(2 * time.Minute)
			h.script("rename renamed m; unshare withdrawn; unshare reused; rename reused hid; share reused; add reused x")
			h.failDeliveries(nil)
			h.wantSent(time.Hour, "bob renamed")
		})
	}
}

// The test begins at 00:00 UTC on 1 January. In New York, 9:00 is 14:00 UTC then, and in Los Angeles 17:00 UTC.
func TestOwnerDecidesTheZone(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.addHook("ann")
		h.script("share set; share unset")
		h.must("ann", "POST", "/v1/lists/set/entries?tz=America/New_York", `{"title":"east","date":"2000-01-01","remind":["PT0S"]}`)
		h.must("ann", "POST", "/v1/lists/unset/entries", `{"title":"west","date":"2000-01-01","remind":["PT0S"]}`)
		h.wantSent(time.Hour)
		h.as("ann", "PATCH", "/v1/preferences", `{"tz":"Mars/Base"}`).want(400, "")
		h.must("ann", "PATCH", "/v1/preferences", `{"tz":"America/Los_Angeles"}`).want(200, `{"lists":[],"filters":[],"tz":"America/Los_Angeles"}`)
		h.must("bob", "PATCH", "/v1/preferences", `{"tz":"Europe/Berlin"}`)
		for _, list := range []string{"/v1/lists/ann%2Fset", "/v1/lists/ann%2Funset"} {
			h.must("bob", "POST", list+"/entries?tz=Europe/Berlin", `{"title":"x"}`)
			h.as("bob", "PATCH", list, `{"tz":"Europe/Berlin"}`).problem(api.CodeForbidden, "not_applied", "only the owner")
			if today := h.must("bob", "GET", list+"/entries?filter=today", "").body; strings.Contains(today, "2000-01-01") {
				h.t.Errorf("it is 31 December in America, but today are %s", today)
			}
		}
		const berlin = `<propertyupdate xmlns="DAV:"><set><prop><calendar-timezone-id xmlns="urn:ietf:params:xml:ns:caldav">Europe/Berlin</calendar-timezone-id></prop></set></propertyupdate>`
		calendar := calendarPaths.FindString(h.as("bob", "PROPFIND", "/dav/bob/", "", "Depth: 1").body)
		h.as("bob", "PROPPATCH", calendar, berlin, "Content-Type: application/xml").want(207, "")
		h.wantSent(13*time.Hour - time.Minute)
		h.wantSent(3*time.Hour, "ann east")
		h.wantSent(2*time.Minute, "ann west")
	})
}

func TestLimitsOfSessionsAndTokens(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.as("ann", "POST", "/v1/tokens", `{"name":"none","lists":[]}`).problem(api.CodeInvalid, "not_applied", "must name a list")
		for i := range 100 {
			h.token(fmt.Sprint("token", i), "ann")
		}
		h.as("ann", "POST", "/v1/tokens", `{"name":"more"}`).problem(api.CodeConflict, "not_applied", "100 tokens")
		for i := range 100 {
			h.signIn(fmt.Sprint("session", i), "ann")
		}
		for who, status := range map[string]int{"ann": 401, "session0": 200, "session99": 200, "token0": 200, "token99": 200} {
			h.as(who, "GET", "/v1/lists", "").want(status, "")
		}
	})
}

func TestAdminsListInheritedLists(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.script("add p x; add q x; add old x; delete old")
		wantLists := func(who, query, want string) {
			h.t.Helper()
			var names []string
			for cursor := ""; cursor != "&cursor="; {
				var page api.Lists
				h.must(who, "GET", "/v1/lists?limit=1&prefix=ann/"+query+cursor, "").decode(&page)
				for _, l := range page.Lists {
					names = append(names, l.Name)
				}
				cursor = "&cursor=" + page.Next
			}
			if strings.Join(names, " ") != want {
				h.t.Errorf("%s finds %q with %q, want %q", who, names, query, want)
			}
		}
		wantLists("ada", "", "")
		for _, path := range []string{"entries", "sync", "trash"} {
			h.as("ada", "GET", "/v1/lists/ann%2Fp/"+path, "").want(404, "")
			h.as("ada", "GET", "/v1/lists/unused/"+path, "").want(200, "")
		}
		h.must("ada", "DELETE", "/v1/people/ann", "")
		wantLists("ada", "", "ann/p ann/q")
		wantLists("ada", "q", "ann/q")
		wantLists("ada", "&deleted=true", "ann/old")
		wantLists("bob", "", "")
		stream := h.open("ada", "GET", "/v1/lists/ann%2Fp/events", "")
		h.must("ada", "POST", "/v1/lists/ann%2Fp/entries", `{"title":"mine"}`)
		h.wantEvents("the admin", stream.news(), "add ann/p mine")
	})
}

func TestParentZeroIsNone(t *testing.T) {
	w := newWorld(t)
	w.do("POST", "/v1/lists/l/entries", `{"title":"a","parent":0}`).want(201, "")
	w.do("PUT", "/v1/lists/l/entries/1", `{"title":"b","parent":0}`).want(200, "")
}
