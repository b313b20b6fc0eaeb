package httpapi

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
	"todod/fsm/todo"
	"todod/httpapi/caldav"
	"todod/server/nodeerr"
)

const calendarType = "Content-Type: text/calendar; charset=utf-8"

// vtodo returns a calendar with a to-do of these lines.
func vtodo(lines ...string) string {
	return "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//a//b\r\nBEGIN:VTODO\r\nDTSTAMP:20261220T081500Z\r\n" + strings.Join(lines, "\r\n") + "\r\nEND:VTODO\r\nEND:VCALENDAR\r\n"
}

// davResponse is one response of a multistatus.
type davResponse struct {
	href   string
	status int
	props  map[string]*caldav.Element // with status 200, by local name
	lacks  []string                   // with status 404
}

// multistatus reads a multistatus and returns its sync token.
func (a *answer) multistatus() (all []davResponse, token string) {
	a.t.Helper()
	a.want(207, "").has("Content-Type", "application/xml; charset=utf-8")
	root, err := caldav.Parse([]byte(a.body))
	if err != nil || !root.Is(caldav.DAV, "multistatus") {
		a.t.Fatalf("%s: %v in %q", a.what, err, a.body)
	}
	for _, r := range root.Children {
		if r.Is(caldav.DAV, "sync-token") {
			token = r.Value()
			continue
		}
		one := davResponse{href: r.Child(caldav.DAV, "href").Value(), props: map[string]*caldav.Element{}}
		if s := r.Child(caldav.DAV, "status"); s != nil {
			fmt.Sscanf(s.Value(), "HTTP/1.1 %d", &one.status)
		}
		for _, stat := range r.Children {
			ok := strings.Contains(stat.Child(caldav.DAV, "status").Value(), " 200 ")
			for _, p := range stat.Child(caldav.DAV, "prop").All() {
				if ok {
					one.props[p.Name.Local] = p
				} else {
					one.lacks = append(one.lacks, p.Name.Local)
				}
			}
		}
		all = append(all, one)
	}
	return all, token
}

func propfindBody(names ...string) string {
	return `<D:propfind xmlns:D="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav" xmlns:CS="http://calendarserver.org/ns/" xmlns:A="http://apple.com/ns/ical/"><D:prop><` +
		strings.Join(names, "/><") + `/></D:prop></D:propfind>`
}

func (w *world) davSync(list, token string) (changed map[string]string, gone []string, next string) {
	w.t.Helper()
	all, next := w.do("REPORT", list, `<D:sync-collection xmlns:D="DAV:"><D:sync-token>`+token+`</D:sync-token><D:sync-level>1</D:sync-level><D:prop><D:getetag/></D:prop></D:sync-collection>`).multistatus()
	changed = map[string]string{}
	for _, r := range all {
		if r.status == 404 {
			gone = append(gone, r.href)
		} else {
			changed[r.href] = r.props["getetag"].Value()
		}
	}
	return changed, gone, next
}

func (w *world) get(path string) string {
	w.t.Helper()
	a := w.do("GET", path, "").want(200, "")
	return strings.ReplaceAll(a.body, "\r\n", "\n")
}

// A client discovers a list from the host name.
func TestDAVDiscovery(t *testing.T) {
	w := newWorld(t, withNodeClock)
	w.do("POST", "/v1/lists/home/entries", `{"title":"Milk"}`).want(201, "")
	w.do("PROPFIND", "/.well-known/caldav", "").want(301, "").has("Location", "/dav/")
	for _, path := range []string{"/", "/dav", "/dav/", "/dav/me/", "/dav/bob/", "/dav/me/home/", "/dav/me/home"} {
		all, _ := w.do("PROPFIND", path, propfindBody("D:resourcetype", "D:current-user-principal"), "Depth: 1").multistatus()
		for i, r := range all {
			if r.props["resourcetype"] == nil || i == 0 && r.href != path {
				t.Errorf("PROPFIND %s gave %+v, want a resourcetype, and that path first", path, r)
			}
		}
		a := w.do("OPTIONS", path, "").want(200, "")
		if dav := a.header.Get("DAV"); !strings.Contains(dav, "calendar-access") || strings.Contains(dav, "schedule") {
			t.Errorf("OPTIONS %s: DAV is %q", path, dav)
		}
	}
	all, _ := w.do("PROPFIND", "/dav/me/", propfindBody("D:displayname", "C:supported-calendar-component-set", "D:sync-token", "CS:getctag"), "Depth: 1",
		"Authorization: Basic eDp5").multistatus() // without accounts any name and password will do
	if len(all) != 2 || all[1].href != "/dav/me/home/" || all[1].props["displayname"].Value() != "home" || all[1].props["sync-token"].Value() != all[1].props["getctag"].Value() ||
		all[1].props["supported-calendar-component-set"].Children[0].Attribute("name") != "VTODO" {
		t.Errorf("the home is %+v, want a list for VTODOs in it", all)
	}
	w.do("PROPFIND", "/dav/me/", "", "Depth: infinity").want(403, "")
	w.do("PROPFIND", "/dav/me/nothing/", "").want(404, "")
	w.do("LOCK", "/dav/me/home/", "").want(405, "")
}

// Missing properties are reported with 404, and addresses are escaped.
func TestDAVMissingProperties(t *testing.T) {
	w := newWorld(t, withNodeClock)
	w.do("POST", "/v1/lists/ann@caf%C3%A9/entries", `{"title":"Milk"}`).want(201, "")
	names := []string{"D:add-member", "D:quota-used-bytes", "C:calendar-timezone", "CS:checksum-versions", "A:calendar-order", "CS:push-transports", "D:owner", "D:getetag"}
	all, _ := w.do("PROPFIND", "/dav/me/", propfindBody(names...), "Depth: 1").multistatus()
	if len(all) != 2 || all[1].href != "/dav/me/ann%40caf%C3%A9/" || len(all[1].lacks)+len(all[1].props) != len(names) || all[1].props["owner"] == nil {
		t.Errorf("the home is %+v, want one list that gives or denies each property, with an owner", all)
	}
	// Without property names, clients get the basic WebDAV properties but no large or expensive ones.
	all, _ = w.do("PROPFIND", "/dav/me/ann@caf%C3%A9/", "").multistatus()
	if all[0].props["displayname"] == nil || all[0].props["resourcetype"] == nil || all[0].props["sync-token"] != nil || len(all[0].lacks) > 0 {
		t.Errorf("PROPFIND without a body gave %+v, want the name and the type, and no sync token", all)
	}
	all, _ = w.do("PROPFIND", "/dav/me/ann@caf%C3%A9/", `<propfind xmlns="DAV:"><propname/></propfind>`).multistatus()
	if all[0].props["sync-token"] == nil || all[0].props["sync-token"].Value() != "" {
		t.Errorf("PROPFIND of the names gave %+v, want an empty sync token", all)
	}
}

// Clients create lists, and find them where they put them.
func TestDAVMakeLists(t *testing.T) {
	w := newWorld(t, withNodeClock)
	make := `<C:mkcalendar xmlns:D="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav" xmlns:A="http://apple.com/ns/ical/"><D:set><D:prop><D:displayname>Einkauf</D:displayname>` +
		`<A:calendar-color symbolic-color="custom">#FF2968FF</A:calendar-color><A:calendar-order>7</A:calendar-order><C:supported-calendar-component-set><C:comp name="VTODO"/></C:supported-calendar-component-set></D:prop></D:set></C:mkcalendar>`
	w.do("MKCALENDAR", "/dav/me/2F8A/", make).want(201, "")
	w.do("GET", "/v1/lists/Einkauf", "").want(200, `{"name":"Einkauf","entries":0,"open":0,"rev":1,"colour":"#ff2968"}`)
	w.do("MKCALENDAR", "/dav/me/2F8A/", make).want(405, "")
	w.do("MKCALENDAR", "/dav/me/3C/", make).want(201, "") // the name is taken
	w.do("GET", "/v1/lists/3C", "").want(200, `{"name":"3C","entries":0,"open":0,"rev":2,"title":"Einkauf","colour":"#ff2968"}`)
	w.do("MKCOL", "/dav/me/plain", `<mkcol xmlns="DAV:"><set><prop><resourcetype><collection/><calendar xmlns="urn:ietf:params:xml:ns:caldav"/></resourcetype></prop></set></mkcol>`).want(201, "")
	all, _ := w.do("PROPFIND", "/dav/me/", propfindBody("D:displayname", "A:calendar-color", "A:calendar-order"), "Depth: 1").multistatus()
	var got []string
	for _, r := range all[1:] {
		got = append(got, r.href+" "+r.props["displayname"].Value()+" "+r.props["calendar-color"].Value()+" "+r.props["calendar-order"].Value())
	}
	if want := []string{"/dav/me/3C/ Einkauf #ff2968 7", "/dav/me/2F8A/ Einkauf #ff2968 7", "/dav/me/plain/ plain  "}; !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}

	// Floating times are in the time zone of the client.
	for property, zone := range map[string]string{"calendar-timezone-id": "Asia/Tokyo", "calendar-timezone": "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//a//b\r\nBEGIN:VTIMEZONE\r\nTZID:Europe/Berlin\r\nEND:VTIMEZONE\r\nEND:VCALENDAR\r\n"} {
		w.do("MKCALENDAR", "/dav/me/"+property, `<mkcalendar xmlns="urn:ietf:params:xml:ns:caldav"><set xmlns="DAV:"><prop><x:`+property+` xmlns:x="urn:ietf:params:xml:ns:caldav">`+zone+`</x:`+property+`></prop></set></mkcalendar>`).want(201, "")
	}
	for list, zone := range map[string]string{"calendar-timezone-id": "Asia/Tokyo", "calendar-timezone": "Europe/Berlin"} {
		if a := w.do("GET", "/v1/lists/"+list, ""); !strings.Contains(a.body, `"tz":"`+zone+`"`) {
			t.Errorf("the list is %v, want the zone %s", a.body, zone)
		}
	}

	// A new name does not change the address.
	patch := func(props string) string {
		return `<D:propertyupdate xmlns:D="DAV:" xmlns:A="http://apple.com/ns/ical/"><D:set><D:prop>` + props + `</D:prop></D:set></D:propertyupdate>`
	}
	all, _ = w.do("PROPPATCH", "/dav/me/2F8A/", patch("<D:displayname>Food</D:displayname><D:getetag>x</D:getetag>")).multistatus()
	if w.do("GET", "/v1/lists/Food", "").status != 404 || len(all[0].props) != 0 {
		t.Errorf("a failed PROPPATCH was partly applied: %+v", all)
	}
	w.do("PROPPATCH", "/dav/me/2F8A/", patch("<D:displayname>Food</D:displayname><A:calendar-color>#112233</A:calendar-color>")).want(207, "")
	w.do("GET", "/v1/lists/Food", "").want(200, "")
	all, _ = w.do("PROPFIND", "/dav/me/2F8A/", propfindBody("D:displayname", "A:calendar-order")).multistatus()
	if all[0].props["displayname"].Value() != "Food" || all[0].props["calendar-order"].Value() != "7" {
		t.Errorf("the list has %+v, want the name Food and the order 7", all)
	}
}

// Conditions, file names and UIDs.
func TestDAVPut(t *testing.T) {
	w := newWorld(t, withNodeClock)
	w.do("PUT", "/dav/me/home/a.ics", vtodo("UID:u1", "SUMMARY:Milk"), calendarType).want(409, "")
	w.do("MKCALENDAR", "/dav/me/home/", "").want(201, "")
	w.do("PUT", "/dav/me/home/a%20file", vtodo("UID:u1", "SUMMARY:Milk"), calendarType, "If-None-Match: *").want(201, "").lacks("ETag")
	w.do("PUT", "/dav/me/home/a%20file", vtodo("UID:u1", "SUMMARY:Bread"), calendarType, "If-None-Match: *").want(412, "")
	a := w.do("GET", "/dav/me/home/a%20file", "").want(200, "")
	tag := a.header.Get("ETag")
	w.do("PUT", "/dav/me/home/a%20file", a.body, calendarType, "If-Match: "+tag).want(204, "").has("ETag", tag)
	w.do("PUT", "/dav/me/home/a%20file", vtodo("UID:u1", "SUMMARY:Bread"), calendarType, `If-Match: "x"`).want(412, "")
	w.do("PUT", "/dav/me/home/a%20file", vtodo("UID:u1", "SUMMARY:Bread"), calendarType, "If-Match: "+tag).want(204, "").lacks("ETag")
	w.do("PUT", "/dav/me/home/a%20file", vtodo("UID:u1", "SUMMARY:Bread"), calendarType, "If-Match: "+tag).want(204, "") // the answer got lost
	w.do("GET", "/v1/lists/home/entries?fields=title", "").want(200, `{"list":"home","rev":3,"entries":[{"title":"Bread"}]}`)

	a = w.do("PUT", "/dav/me/home/other.ics", vtodo("UID:u1", "SUMMARY:Twice"), calendarType).want(409, "")
	if !strings.Contains(a.body, "<C:no-uid-conflict><D:href>/dav/me/home/a%20file</D:href></C:no-uid-conflict>") {
		t.Errorf("a second file with the UID got %v, want no-uid-conflict with the first file", a.body)
	}
	w.do("PUT", "/dav/me/home/a%20file", vtodo("UID:u2", "SUMMARY:Another"), calendarType).want(409, "")

	get := `<C:calendar-multiget xmlns:D="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav"><D:prop><D:getetag/><C:calendar-data/></D:prop><D:href>/dav/me/home/a%20file</D:href><D:href>/dav/me/home/no.ics</D:href><D:href>/dav/me/eve/a%20file</D:href></C:calendar-multiget>`
	all, _ := w.do("REPORT", "/dav/me/home/", get).multistatus()
	if len(all) != 3 || !strings.Contains(all[0].props["calendar-data"].Text, "SUMMARY:Bread") || all[1].status != 404 || all[2].status != 404 {
		t.Errorf("the multiget gave %+v, want Bread and twice 404", all)
	}
	w.do("DELETE", "/dav/me/home/a%20file", "", `If-Match: "x"`).want(412, "")
	w.do("DELETE", "/dav/me/home/a%20file", "").want(204, "")
	w.do("DELETE", "/dav/me/home/a%20file", "").want(404, "")
	w.do("POST", "/v1/lists/home/trash/1/restore", "").want(200, "")
	w.do("GET", "/dav/me/home/a%20file", "").want(200, "")
}

// Nodes with different time zone data write different VTIMEZONEs. Storing another node's version changes nothing, but the client
// learns that the text differs.
func TestDAVTimeZoneOfAnotherNode(t *testing.T) {
	w := newWorld(t, withNodeClock)
	w.do("POST", "/v1/lists/home/entries", `{"title":"Dentist","date":"2030-07-01","time":"09:00","tz":"Europe/Berlin"}`).want(201, "")
	_, _, before := w.davSync("/dav/me/home/", "")
	e := w.do("GET", "/v1/lists/home/entries/1", "").want(200, "")
	all, _ := w.do("PROPFIND", "/dav/me/home/", propfindBody("D:getetag"), "Depth: 1").multistatus()
	a := w.do("GET", all[1].href, "").want(200, "")
	tag := a.header.Get("ETag")
	other := regexp.MustCompile(`(?m)^RDATE:.*\r\n`).ReplaceAllString(a.body, "")
	if other == a.body {
		t.Fatalf("no VTIMEZONE with an RDATE: %s", a.body)
	}
	w.do("PUT", all[1].href, other, calendarType, "If-Match: "+tag).want(204, "").lacks("ETag")
	w.do("GET", "/v1/lists/home/entries/1", "").want(200, strings.TrimSpace(e.body))
	if _, _, after := w.davSync("/dav/me/home/", ""); after != before {
		t.Errorf("the list has a new token: %s, was %s", after, before)
	}
	w.do("PUT", all[1].href, a.body, calendarType, "If-Match: "+tag).want(204, "").has("ETag", tag)
}

// Editing a title elsewhere leaves the rest of the object unchanged.
func TestDAVObjectSurvivesAPIEdit(t *testing.T) {
	w := newWorld(t, withNodeClock)
	w.do("MKCALENDAR", "/dav/me/home/", "").want(201, "")
	files, err := filepath.Glob("internal/ical/testdata/caldav/*.ics")
	if err != nil || len(files) == 0 {
		t.Fatal(err)
	}
	stamps := regexp.MustCompile(`(?m)^(DTSTAMP|LAST-MODIFIED|SUMMARY):.*\n( .*\n)*`)
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		path := fmt.Sprintf("/dav/me/home/%d.ics", i)
		w.do("PUT", path, string(text), calendarType).want(201, "")
		before := w.get(path)
		e, _ := w.node.entry(t, "home", fmt.Sprintf("%d.ics", i))
		w.do("PATCH", fmt.Sprintf("/v1/lists/home/entries/%d", e.ID), `{"title":"changed elsewhere"}`).want(200, "")
		after := w.get(path)
		if !strings.Contains(after, "SUMMARY:changed elsewhere\n") || stamps.ReplaceAllString(before, "") != stamps.ReplaceAllString(after, "") {
			t.Errorf("%s: before\n%s\nafter\n%s", file, before, after)
		}
	}
}

func (n *testNode) entry(t *testing.T, list, file string) (todo.Entry, bool) {
	t.Helper()
	v, err := n.replica.View()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	return v.File(list, file)
}

// Sync tokens.
func TestDAVSync(t *testing.T) {
	w := newWorld(t, withNodeClock)
	const list = "/dav/me/home/"
	w.do("MKCALENDAR", list, "").want(201, "")
	for _, name := range []string{"a", "b", "c"} {
		w.do("PUT", list+name, vtodo("UID:"+name, "SUMMARY:"+name), calendarType).want(201, "")
	}
	all, _, first := w.davSync(list, "")
	if len(all) != 3 || first == "" {
		t.Fatalf("the first sync gave %v, want 3 to-dos and a token", all)
	}
	w.do("POST", "/v1/lists/eve/entries", `{"title":"x"}`).want(201, "")
	if changed, gone, token := w.davSync(list, first); len(changed)+len(gone) != 0 || token != first {
		t.Errorf("another list changed: %v %v %s, was %s", changed, gone, token, first)
	}
	w.do("PATCH", "/v1/lists/home/entries/1", `{"title":"x"}`).want(200, "")
	w.do("DELETE", list+"b", "").want(204, "")
	w.do("MOVE", list+"c", "", "Destination: http://x/dav/me/eve/c%20moved").want(201, "")
	changed, gone, second := w.davSync(list, first)
	slices.Sort(gone)
	if len(changed) != 1 || changed[list+"a"] == all[list+"a"] || !slices.Equal(gone, []string{list + "b", list + "c"}) {
		t.Errorf("changed %v, gone %v", changed, gone)
	}
	if changed, gone, _ := w.davSync(list, second); len(changed)+len(gone) != 0 {
		t.Errorf("nothing changed, but %v and %v", changed, gone)
	}
	if !strings.Contains(w.get("/dav/me/eve/c%20moved"), "UID:c\n") {
		t.Error("the moved to-do has another UID")
	}
	for _, token := range []string{"x", "http://todod.invalid/sync/1.1.1", strings.Replace(first, ".1.", ".2.", 1), first + "0000"} {
		a := w.do("REPORT", list, `<D:sync-collection xmlns:D="DAV:"><D:sync-token>`+token+`</D:sync-token><D:prop/></D:sync-collection>`).want(403, "")
		if !strings.Contains(a.body, "<D:valid-sync-token/>") {
			t.Errorf("the token %s got %s, want the condition valid-sync-token", token, a.body)
		}
	}
}

// A to-do that moves to another list replaces only itself there (RFC 4791, section 5.3.2.1).
func TestDAVMove(t *testing.T) {
	w := newWorld(t, withNodeClock)
	for _, list := range []string{"home", "work"} {
		w.do("MKCALENDAR", "/dav/me/"+list+"/", "").want(201, "")
		w.do("PUT", "/dav/me/"+list+"/a", vtodo("UID:a", "SUMMARY:"+list), calendarType).want(201, "")
	}
	w.do("PUT", "/dav/me/work/b", vtodo("UID:b"), calendarType).want(201, "")
	for to, taken := range map[string]string{"b": "b", "c": "a"} {
		a := w.do("MOVE", "/dav/me/home/a", "", "Destination: /dav/me/work/"+to).want(409, "")
		if !strings.Contains(a.body, "<C:no-uid-conflict><D:href>/dav/me/work/"+taken+"</D:href></C:no-uid-conflict>") {
			t.Errorf("to %s: %s", to, a.body)
		}
	}
	w.do("MOVE", "/dav/me/home/a", "", "Destination: /dav/me/work/a", "Overwrite: F").want(412, "")
	w.do("MOVE", "/dav/me/home/a", "", "Destination: /dav/me/work/a").want(204, "")
	if text := w.get("/dav/me/work/a"); !strings.Contains(text, "SUMMARY:home\n") {
		t.Errorf("the moved to-do must replace the one in work:\n%v", text)
	}
}

// A repeating to-do advances, however a client completes it.
func TestDAVCompletionAdvancesRepeat(t *testing.T) {
	w := newWorld(t, func(c *Config) { c.Now = func() time.Time { return time.Date(2027, 1, 4, 9, 0, 0, 0, time.UTC) } })
	w.do("MKCALENDAR", "/dav/me/home/", "").want(201, "")
	series := []string{"UID:s", "SUMMARY:Bins", "DTSTART;VALUE=DATE:20270104", "DUE;VALUE=DATE:20270104", "RRULE:FREQ=WEEKLY;COUNT=3"}
	done := "END:VTODO\r\nBEGIN:VTODO\r\nDTSTAMP:20270104T081500Z\r\nUID:s\r\nSUMMARY:Bins\r\nSTATUS:COMPLETED\r\nCOMPLETED:20270104T071500Z\r\nRECURRENCE-ID;VALUE=DATE:"
	due := regexp.MustCompile(`DUE[^:]*:(\d+)`)
	is := func(path, want string) {
		t.Helper()
		text := w.get(path)
		if m := due.FindStringSubmatch(text); m == nil || m[1] != strings.TrimSuffix(want, " done") || strings.Contains(text, "STATUS:COMPLETED") != strings.HasSuffix(want, " done") || strings.Count(text, "BEGIN:VTODO") != 1 {
			t.Errorf("%s is not %s:\n%s", path, want, text)
		}
	}
	w.do("PUT", "/dav/me/home/new", strings.ReplaceAll(vtodo(append(series, done+"20270104")...), "UID:s", "UID:n"), calendarType).want(201, "")
	is("/dav/me/home/new", "20270111")

	w.do("PUT", "/dav/me/home/s", vtodo(series...), calendarType).want(201, "")
	is("/dav/me/home/s", "20270104")
	w.do("PUT", "/dav/me/home/s", vtodo(append(series, done+"20270104")...), calendarType).want(204, "").lacks("ETag") // as Thunderbird
	is("/dav/me/home/s", "20270111")
	if a := w.do("GET", "/v1/lists/home/entries/2/history", "").want(200, ""); !strings.Contains(a.body, `"completed"`) && !strings.Contains(a.body, "2027-01-11") {
		t.Errorf("the history is %v, want the completion in it", a.body)
	}
	w.do("GET", "/v1/lists/home/entries/2", "").want(200, "")
	next := slices.Clone(series)
	next[2], next[3], next[4] = "DTSTART;VALUE=DATE:20270111", "DUE;VALUE=DATE:20270111", "RRULE:FREQ=WEEKLY;COUNT=2"
	w.do("PUT", "/dav/me/home/s", vtodo(append(next, "STATUS:COMPLETED")...), calendarType).want(204, "") // as simple clients
	is("/dav/me/home/s", "20270118")
	next[2], next[3], next[4] = "DTSTART;VALUE=DATE:20270118", "DUE;VALUE=DATE:20270118", "RRULE:FREQ=WEEKLY;COUNT=1"
	w.do("PUT", "/dav/me/home/s", vtodo(append(next, "STATUS:COMPLETED")...), calendarType).want(204, "")
	is("/dav/me/home/s", "20270118 done")

	// A later occurrence that was already completed is skipped.
	later := strings.ReplaceAll(vtodo(append(series[:4:4], "RRULE:FREQ=WEEKLY", done+"20270111")...), "UID:s", "UID:l")
	w.do("PUT", "/dav/me/home/later", later, calendarType).want(201, "")
	is("/dav/me/home/later", "20270104")
	w.do("PATCH", "/v1/lists/home/entries/3", `{"done":true}`).want(200, "")
	is("/dav/me/home/later", "20270118")
}

// Subtasks may arrive before their parent, and a deleted list goes to the trash.
func TestDAVTreesAndTrash(t *testing.T) {
	w := newWorld(t, withNodeClock)
	w.do("MKCALENDAR", "/dav/me/AB/", `<mkcalendar xmlns="urn:ietf:params:xml:ns:caldav"><set xmlns="DAV:"><prop><displayname>Home</displayname></prop></set></mkcalendar>`).want(201, "")
	w.do("PUT", "/dav/me/AB/child", vtodo("UID:child", "SUMMARY:Candles", "RELATED-TO:top"), calendarType).want(201, "")
	w.do("PUT", "/dav/me/AB/top", vtodo("UID:top", "SUMMARY:Party"), calendarType).want(201, "")
	w.do("GET", "/v1/lists/Home/entries?fields=title,parent", "").want(200, `{"list":"Home","rev":3,"entries":[{"title":"Candles","parent":2},{"title":"Party"}]}`)
	w.do("PUT", "/dav/me/AB/top", vtodo("UID:top", "SUMMARY:Party", "RELATED-TO:child"), calendarType).want(204, "")
	if text := w.get("/dav/me/AB/top"); !strings.Contains(text, "RELATED-TO:child\n") {
		t.Errorf("the to-do must keep its RELATED-TO:\n%v", text)
	}
	before, _, _ := w.davSync("/dav/me/AB/", "")
	w.do("DELETE", "/dav/me/AB/", "").want(204, "")
	w.do("PROPFIND", "/dav/me/AB/", "").want(404, "")
	w.do("POST", "/v1/lists/Home/restore", "").want(200, "")
	after, _, _ := w.davSync("/dav/me/AB/", "")
	if len(after) != 2 || fmt.Sprint(after) != fmt.Sprint(before) {
		t.Errorf("%v came back as %v", before, after)
	}
}

// Without a leader, requests fail instead of returning an empty list.
func TestDAVWithoutALeader(t *testing.T) {
	w := newWorld(t, withNodeClock)
	w.do("POST", "/v1/lists/home/entries", `{"title":"Milk"}`).want(201, "")
	w.node.set(func(g *groupState) { g.readErr = &nodeerr.Error{Kind: nodeerr.NoLeader, Detail: "there is no leader"} })
	for _, method := range []string{"PROPFIND", "GET", "DELETE"} {
		w.do(method, "/dav/me/home/x", "").want(503, "").has("Retry-After", "1")
	}
	w.do("PUT", "/dav/me/home/x", vtodo("UID:x"), calendarType).want(503, "").has("Retry-After", "1")
}

// Bad input stores nothing, and the error names the failed precondition.
func TestDAVBadInput(t *testing.T) {
	w := newWorld(t, withNodeClock)
	w.do("MKCALENDAR", "/dav/me/home/", "").want(201, "")
	query := func(filter string) string {
		return `<C:calendar-query xmlns:D="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav"><D:prop/><C:filter>` + filter + `</C:filter></C:calendar-query>`
	}
	for _, c := range []struct {
		method, path, body, header string
		status                     int
		says                       string
	}{
		{"PUT", "/dav/me/home/x", "hello", calendarType, 400, "iCalendar"},
		{"PUT", "/dav/me/home/x", "{}", "Content-Type: application/json", 415, "text/calendar"},
		{"PUT", "/dav/me/home/x", "BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nUID:e\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n", calendarType, 403, "<C:supported-calendar-component/>"},
		{"PUT", "/dav/me/home/x", vtodo("UID:a", "END:VTODO", "BEGIN:VTODO", "UID:b"), calendarType, 403, "<C:valid-calendar-object-resource/>"},
		{"PUT", "/dav/me/home/x", vtodo("UID:a", "X-BIG:"+strings.Repeat("a", 128<<10)), calendarType, 403, "<C:max-resource-size/>"},
		{"PUT", "/dav/me/home/x", vtodo("UID:a", "X-BIG:"+strings.Repeat("a", 60<<10)), calendarType, 403, "<C:max-resource-size/>"},
		{"PUT", "/dav/me/home/x", vtodo("UID:a", "X-BIG:"+strings.Repeat(`"`, 40<<10), "DESCRIPTION;X=1:"+strings.Repeat("a", 40<<10)), calendarType, 403, "<C:max-resource-size/>"},
		{"PUT", "/dav/me/home/" + strings.Repeat("a", 256), vtodo("UID:a"), calendarType, 400, "255 bytes"},
		{"PUT", "/dav/me/home/a%2Fb", vtodo("UID:a"), calendarType, 404, ""},
		{"PUT", "/dav/me/home", vtodo("UID:a"), calendarType, 405, ""},
		{"DELETE", "/dav/me/", "", "", 403, ""},
		{"GET", "/dav/", "", "", 405, "enter it there"},
		{"MKCALENDAR", "/dav/me/events/", `<C:mkcalendar xmlns:D="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav"><D:set><D:prop><C:supported-calendar-component-set><C:comp name="VEVENT"/></C:supported-calendar-component-set></D:prop></D:set></C:mkcalendar>`,
			"", 403, "<C:supported-calendar-component/>"},
		{"MOVE", "/dav/me/home/x", "", "Destination: /dav/me/home/y", 403, ""},
		{"PROPFIND", "/dav/me/", "<a", "", 400, "XML"},
		{"PROPFIND", "/dav/me/", `<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>`, "", 400, "DOCTYPE"},
		{"PROPFIND", "/dav/me/", strings.Repeat("<a>", 33) + strings.Repeat("</a>", 33), "", 400, "32 deep"},
		{"PROPFIND", "/dav/me/", "<a>" + strings.Repeat("b", 1<<20) + "</a>", "", 413, "1 MiB"},
		{"REPORT", "/dav/me/home/", `<D:acl-principal-prop-set xmlns:D="DAV:"/>`, "", 403, "<D:supported-report/>"},
		{"REPORT", "/dav/me/home/", query(`<C:comp-filter name="VTODO"/>`), "", 403, "<C:valid-filter/>"},
		{"REPORT", "/dav/me/home/", query(`<C:comp-filter name="VCALENDAR"><C:prop-filter name="UID"><C:text-match collation="i;klingon">a</C:text-match></C:prop-filter></C:comp-filter>`), "", 403, "<C:supported-collation/>"},
		{"REPORT", "/dav/me/home/", `<C:calendar-multiget xmlns:D="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav"><D:prop/>` + strings.Repeat("<D:href>/a</D:href>", 5001) + `</C:calendar-multiget>`, "", 403, "within-limits"},
	} {
		header := []string{}
		if c.header != "" {
			header = append(header, c.header)
		}
		if a := w.do(c.method, c.path, c.body, header...); a.status != c.status || !strings.Contains(a.body, c.says) {
			t.Errorf("%s %.60s with %.60q: %d %.300s, want %d and %q", c.method, c.path, c.body, a.status, a.body, c.status, c.says)
		}
	}
	w.do("GET", "/v1/lists/home", "").want(200, `{"name":"home","entries":0,"open":0,"rev":1}`)
}

// Whatever is done to a list, two to-dos with the same ETag have the same bytes.
func TestDAVETagsAreStrong(t *testing.T) {
	w := newWorld(t, withNodeClock)
	bodies, lists := map[string]string{}, 0
	testseed.Check(t, func(rt *rapid.T) {
		lists++
		list := fmt.Sprintf("list%d", lists)
		w.do("POST", "/v1/lists/"+list+"/entries", `{"title":"a"}`).want(201, "")
		for range rapid.IntRange(1, 12).Draw(rt, "commands") {
			id := rapid.IntRange(1, 4).Draw(rt, "id")
			entry := fmt.Sprintf("/v1/lists/%s/entries/%d", list, id)
			uid := fmt.Sprintf("u%d", rapid.IntRange(1, 3).Draw(rt, "uid"))
			switch rapid.IntRange(0, 8).Draw(rt, "command") {
			case 0:
				w.do("POST", "/v1/lists/"+list+"/entries", fmt.Sprintf(`{"title":"b","parent":%d}`, id))
			case 1:
				w.do("PUT", "/dav/me/"+list+"/"+uid, vtodo("UID:"+uid, "SUMMARY:c", "RELATED-TO:u2"), calendarType)
			case 2:
				w.do("PATCH", entry, `{"uid":"`+uid+`"}`)
			case 3:
				w.do("PATCH", entry, `{"title":"d","priority":3}`)
			case 4:
				w.do("DELETE", entry, "")
			case 5:
				w.do("POST", fmt.Sprintf("/v1/lists/%s/trash/%d/restore", list, id), "")
			case 6:
				w.do("POST", entry+"/place", `{"first":true}`)
			case 7:
				w.do("PATCH", entry, fmt.Sprintf(`{"parent":%d}`, rapid.IntRange(0, 4).Draw(rt, "parent")))
			case 8:
				w.do("PATCH", "/v1/lists/"+list, `{"colour":"#112233"}`)
			}
			all, _ := w.do("REPORT", "/dav/me/"+list+"/", `<C:calendar-query xmlns:D="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav"><D:prop><D:getetag/><C:calendar-data/></D:prop><C:filter><C:comp-filter name="VCALENDAR"/></C:filter></C:calendar-query>`).multistatus()
			for _, r := range all {
				tag, body := r.props["getetag"].Value(), r.href+r.props["calendar-data"].Text
				if was, known := bodies[tag]; known && was != body {
					rt.Fatalf("ETag %s has two bodies:\n%s and\n%s", tag, was, body)
				}
				bodies[tag] = body
			}
		}
	})
}
