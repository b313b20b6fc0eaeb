package httpapi

import (
	"encoding/base64"
	"strings"
	"testing"

	"todod/fsm"
)

// With accounts, each person has a separate home. A shared list appears there under an address that cannot collide.
func TestDAVWithAccounts(t *testing.T) {
	p := newPeople(t, "ann", "eve", "bob")
	p.list("shopping") // Eve may write it and Bob read it
	for _, name := range []string{"ann", "eve", "bob"} {
		p.token(name+"'s phone", name, fsm.Credential{})
	}
	phone := func(name, method, path, body string, header ...string) *answer {
		t.Helper()
		pair := base64.StdEncoding.EncodeToString([]byte(name + ":" + p.secrets[name+"'s phone"]))
		return p.do(method, path, body, append(header, "Authorization: Basic "+pair)...)
	}
	home := func(name, path string) (all []davResponse) {
		t.Helper()
		all, _ = phone(name, "PROPFIND", path, propfindBody("D:displayname", "D:current-user-principal", "D:current-user-privilege-set", "D:sync-token"), "Depth: 1").multistatus()
		return all
	}
	for _, method := range []string{"PROPFIND", "GET", "PUT", "DELETE", "REPORT"} {
		body := ""
		if method == "PUT" {
			body = vtodo("UID:x")
		}
		p.do(method, "/dav/ann/shopping/x", body, calendarType).want(401, "").has("Www-Authenticate", `Basic realm="todod"`)
	}
	p.do("PROPFIND", "/.well-known/caldav", "").want(301, "")
	if all := home("eve", "/dav/"); all[0].props["current-user-principal"].Children[0].Value() != "/dav/eve/" || all[1].href != "/dav/eve/" {
		t.Errorf("eve's discovery gave %+v, want her home /dav/eve/", all)
	}
	phone("eve", "PROPFIND", "/dav/ann/", "").want(403, "")
	phone("eve", "DELETE", "/dav/ann/shopping/", "").want(403, "")
	own, shared := home("ann", "/dav/ann/"), home("eve", "/dav/eve/")
	if len(own) != 2 || len(shared) != 2 || own[1].href != "/dav/ann/shopping/" || !strings.HasPrefix(shared[1].href, "/dav/eve/~") || shared[1].props["displayname"].Value() != "shopping (ann)" {
		t.Fatalf("ann's home is %+v and eve's %+v, want the list shopping in both, for eve with its owner's name", own, shared)
	}
	list := shared[1].href
	phone("eve", "MKCALENDAR", "/dav/eve/shopping/", "").want(201, "") // her own list
	phone("eve", "PUT", list+"milk", vtodo("UID:milk", "SUMMARY:Milk"), calendarType).want(201, "")
	phone("ann", "GET", "/dav/me/shopping/milk", "").want(200, "")
	phone("bob", "GET", strings.Replace(list, "/eve/", "/bob/", 1)+"milk", "").want(200, "")
	phone("bob", "PUT", strings.Replace(list, "/eve/", "/bob/", 1)+"milk", vtodo("UID:milk", "SUMMARY:Beer"), calendarType).want(403, "")
	if all := home("bob", "/dav/bob/"); len(all[1].props["current-user-privilege-set"].Children) >= len(shared[1].props["current-user-privilege-set"].Children) {
		t.Errorf("bob's home is %+v, want fewer privileges than eve has", all)
	}
	p.as("ann", "PATCH", "/v1/lists/shopping", `{"name":"food"}`).want(200, "")
	phone("eve", "GET", list+"milk", "").want(200, "")

	// Deleting somebody else's list only ends the share.
	token := home("ann", "/dav/ann/")[1].props["sync-token"].Value()
	phone("eve", "DELETE", list, "").want(204, "")
	if all := home("eve", "/dav/eve/"); len(all) != 2 || all[1].href != "/dav/eve/shopping/" {
		t.Errorf("after eve left the shared list her home is %+v, want only her own list", all)
	}
	changes, next := phone("ann", "REPORT", "/dav/ann/shopping/", `<sync-collection xmlns="DAV:"><sync-token>`+token+`</sync-token><prop/></sync-collection>`).multistatus()
	if all := home("ann", "/dav/ann/"); len(all) != 2 || len(changes) > 0 || next == token || next != all[1].props["sync-token"].Value() {
		t.Errorf("from the token %s to %s the owner gets %+v, and has %+v", token, next, changes, all)
	}
	phone("ann", "DELETE", "/dav/ann/shopping/", "").want(204, "")
	if all := home("bob", "/dav/bob/"); len(all) != 1 {
		t.Errorf("after ann deleted the list bob's home is %+v, want no list", all)
	}
}

// Over the quota a client learns why it cannot add a to-do, and can still complete one.
func TestDAVOverQuota(t *testing.T) {
	p := newPeople(t, "ann")
	p.as("ann", "MKCALENDAR", "/dav/me/home/", "").want(201, "")
	put := func(uid, line string) *answer {
		return p.as("ann", "PUT", "/dav/me/home/"+uid, vtodo("UID:"+uid, "DUE:24310303", "RRULE:FREQ=DAILY", "X-A:"+strings.Repeat("a", 45<<10), line), calendarType)
	}
	for uid := range strings.SplitSeq("abcdefghijklmnopqrstuvwx", "") {
		put(uid, "").want(201, "")
	}
	p.change(fsm.SetSetting{Name: fsm.SettingQuota, Value: "1"}, fsm.Root)
	if a := put("y", "").want(507, ""); !strings.Contains(a.body, "<D:quota-not-exceeded/>") {
		t.Errorf("a write over the quota got %v, want the condition quota-not-exceeded", a.body)
	}
	put("a", "STATUS:COMPLETED").want(204, "")
}
