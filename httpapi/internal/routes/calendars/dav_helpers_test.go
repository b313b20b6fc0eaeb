package calendars

import (
	"fmt"
	"strings"
	"testing"

	"todod/fsm/todo"
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/caldav"
)

// davResponse is one response of a multistatus.
type davResponse struct {
	href   string
	status int
	props  map[string]*caldav.Element // with status 200, by local name
	lacks  []string                   // with status 404
}

// multistatus reads a multistatus and returns its sync token.
func multistatus(a *apitest.Answer) (all []davResponse, token string) {
	a.T.Helper()
	a.Want(207, "").Has("Content-Type", "application/xml; charset=utf-8")
	root, err := caldav.Parse([]byte(a.Body))
	if err != nil || !root.Is(caldav.DAV, "multistatus") {
		a.T.Fatalf("%s: %v in %q", a.What, err, a.Body)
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

func davSync(w *apitest.World, list, token string) (changed map[string]string, gone []string, next string) {
	w.T.Helper()
	all, next := multistatus(w.Do("REPORT", list, `<D:sync-collection xmlns:D="DAV:"><D:sync-token>`+token+
		`</D:sync-token><D:sync-level>1</D:sync-level><D:prop><D:getetag/></D:prop></D:sync-collection>`))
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

func storedEntry(n *apitest.Node, t *testing.T, list, file string) (todo.Entry, bool) {
	t.Helper()
	v, err := n.Replica.View()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	return v.File(list, file)
}
