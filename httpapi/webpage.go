package httpapi

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	qr "github.com/piglig/go-qr"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/httpapi/openapi"
	"todod/httpapi/page"
	"todod/httpapi/signin"
	"todod/server"
)

var webPage = formats{"text/html": ""}

var pageRoutes = []route{
	{http.MethodGet, "/", getHome, nil, about{
		id:    "getHome",
		who:   anyone,
		does:  "The web page: what is due today",
		more:  "Clients that do not ask for text/html get a short text.",
		gives: formats{"text/html": "", "text/plain": homeText},
	}},
	{http.MethodGet, "/upcoming", getPage, nil, about{
		id:    "getUpcomingPage",
		who:   anyone,
		does:  "The web page: what is due later",
		gives: webPage,
	}},
	{http.MethodGet, "/mine", getPage, nil, about{
		id:    "getMinePage",
		who:   anyone,
		does:  "The web page: what is assigned to you",
		gives: webPage,
	}},
	{http.MethodGet, "/lists", getPage, nil, about{id: "getListsPage", who: anyone, does: "The web page: all lists", gives: webPage}},
	{http.MethodGet, "/list/{list}", getPage, nil, about{id: "getListPage", who: anyone, does: "The web page: a list", gives: webPage}},
	{http.MethodGet, "/list/{list}/{id}", getPage, nil, about{
		id:    "getEntryPage",
		who:   anyone,
		does:  "The web page: a to-do beside its list",
		gives: webPage,
	}},
	{http.MethodGet, "/search", getPage, nil, about{id: "getSearchPage", who: anyone, does: "The web page: search", gives: webPage}},
	{http.MethodGet, "/filter", getPage, nil, about{id: "getFilterPage", who: anyone, does: "The web page: filters", gives: webPage}},
	{http.MethodGet, "/trash", getPage, nil, about{
		id:    "getTrashPage",
		who:   anyone,
		does:  "The web page: what was deleted",
		gives: webPage,
	}},
	{http.MethodGet, "/group", getPage, nil, about{id: "getGroupPage", who: anyone, does: "The web page: the nodes", gives: webPage}},
	{http.MethodGet, "/account", getPage, nil, about{
		id:    "getAccountPage",
		who:   anyone,
		does:  "The web page: your account",
		gives: webPage,
	}},
	{http.MethodGet, "/settings/{screen}", getPage, nil, about{
		id: "getSettingsPage", who: anyone, does: "The web page: a screen for settings", gives: webPage,
		words: openapi.Words{"screen": {Description: "The name of the screen.", MinLength: 1, Examples: []any{"reminders"}}},
	}},
	{http.MethodGet, "/phone.svg", getPhoneCode, nil, about{
		id:    "getPhoneCode",
		who:   anyone,
		does:  "The address at which phones find your to-dos, as a QR code",
		gives: formats{"image/svg+xml": ""},
	}},
	{http.MethodGet, "/shell", getShell, []string{"script"}, about{
		id: "getShell", who: anyone, does: "The web page without data, for a start without a connection", how: fixed, gives: webPage,
		more: "Its ETag changes with the node, its release, the person, the language and the members of the cluster.",
		words: openapi.Words{"script": {
			Description: "With `linked`, the document names its script instead of containing it.",
			Examples:    []any{"linked"},
		}},
	}},
}

const (
	firstLists = 500       // lists embedded in the page
	firstRows  = 100       // to-dos embedded in the page
	firstBytes = 256 << 10 // of those lists, and of those to-dos
	firstLook  = 2000      // to-dos scanned to find them
)

const homeText = "todod keeps to-do lists on several machines. Open this address in a browser to see yours.\n\n" +
	"Documentation of the API: /docs\nThe same for programs: /openapi.json\nYour lists: /v1/lists\n" +
	"A to-do by its key, with PUT and GET: " + keyPath + "\n" +
	"A value by its key, with PUT and GET: " + valuePath + "\n" +
	"The leader and the other nodes: /v1/cluster\n"

// getHome sends the web page to browsers, which ask for text/html, and text to all other clients.
func getHome(req *request) error {
	h := req.w.Header()
	h["Vary"] = append(slices.Clone(h["Vary"]), "Accept")
	if !strings.Contains(req.r.Header.Get("Accept"), "text/html") {
		return req.send(http.StatusOK, textPlain, []byte(homeText))
	}
	return getPage(req)
}

// getPage sends the web page with its first rows from the local replica. A node without a replica sends no rows, and the page
// asks the other members. A signed-out visitor gets the sign-in page at the same URL.
func getPage(req *request) error {
	r, err := req.open(req.r.Context(), server.ReadOptions{Level: server.Stale})
	if isSignedOut(err) {
		return getSignIn(req)
	}
	if err != nil {
		return req.sendPage(pageData{})
	}
	defer r.Close()
	about := req.signedInPerson(r)
	tomorrow := req.s.cfg.Now().UTC().AddDate(0, 0, 1).Format(time.DateOnly) // already today in some zones
	about.rows = appendInitialData(nil, r, req.list, tomorrow)
	return req.sendPage(about)
}

// getShell sends the page without rows. Service workers cache it for offline starts. Those of release 0.2.0 need a complete document.
func getShell(req *request) error {
	var about pageData
	r, err := req.open(req.r.Context(), server.ReadOptions{Level: server.Stale})
	if err == nil {
		defer r.Close()
		about = req.signedInPerson(r)
		about.Token = "" // it would expire in the cache
	}
	script, _ := req.query.lookup("script")
	doc, err := req.document(about, documentOptions{showMembers: !isSignedOut(err), linkScript: script == "linked"})
	if err != nil {
		return err
	}
	sum := sha256.Sum256(doc)
	if err := req.checkTag(hex.EncodeToString(sum[:8])); err != nil {
		return err
	}
	return req.send(http.StatusOK, textHTML, doc)
}

// pageData is the JSON that is embedded in the document.
type pageData struct {
	Node    string              `json:"node"`
	Members []map[string]string `json:"members"`
	Person  *pagePerson         `json:"person,omitempty"` // the signed-in person
	Token   string              `json:"token,omitempty"`  // a page token

	rows []byte // more fields, which begin with a comma
}

// pagePerson identifies the owner of the data that the page stores in the browser.
type pagePerson struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Admin bool   `json:"admin,omitempty"`
}

// signedInPerson returns the signed-in person and a page token that is valid at any node.
func (req *request) signedInPerson(r *server.Reading) (about pageData) {
	who, by := r.Who()
	if who.ID == "" || by.Token {
		return about
	}
	about.Person = &pagePerson{who.ID, who.Name, r.IsAdmin()}
	about.Token = signin.NewPageToken(who.ID, by.Hash, r.Now().Add(pageTokenFor))
	return about
}

// sendPage sends the document with a link to its script, unless the browser has failed to load that.
func (req *request) sendPage(about pageData) error {
	_, noCookie := req.r.Cookie(page.CompleteCookie)
	doc, err := req.document(about, documentOptions{showMembers: true, linkScript: noCookie != nil})
	if err != nil {
		return err
	}
	return req.send(http.StatusOK, textHTML, doc)
}

// documentOptions says what the HTML document of the web page contains.
type documentOptions struct {
	showMembers bool // false for signed-out visitors, who must not learn the node addresses
	linkScript  bool // the document links to its script instead of containing it
}

// document returns the HTML of the web page with its data embedded as JSON, and sets the response headers.
func (req *request) document(about pageData, opt documentOptions) ([]byte, error) {
	app, err := webApps(req.language())
	if err != nil {
		return nil, err
	}

	c := req.s.node.Cluster()
	about.Node = c.ID
	about.Members = []map[string]string{}
	var origins []string
	if opt.showMembers { // the page fails over to these nodes, so its policy must allow them
		origins = policySources(memberOrigins(req.s.node))
		for _, m := range c.Members {
			about.Members = append(about.Members, map[string]string{"id": m.ID, "http": m.HTTP})
		}
	}
	data, err := json.Marshal(about)
	if err != nil {
		return nil, err
	}

	h := req.w.Header()
	h["Cache-Control"] = noStore
	h["Content-Security-Policy"] = []string{app.Policy(origins)}
	h["Referrer-Policy"] = noReferrer

	// Insert the fields that are already encoded before the closing brace.
	data = bytes.TrimSuffix(data, []byte("}"))
	data = append(data, about.rows...)
	data = append(data, '}')
	if opt.linkScript {
		return app.LinkedDocument(data), nil
	}
	return app.Document(data), nil
}

// appendInitialData appends the lists and the first rows. The rows are the open to-dos of list in manual order or, if list is "", the
// open to-dos due by day.
func appendInitialData(b []byte, r *server.Reading, list, day string) []byte {
	b = append(b, `,"last":"`...)
	b = wire.AppendETagText(b, r.Epoch(), r.Rev())
	b = append(b, `","lists":`...)
	all, _ := r.Lists("", "", firstLists)
	all = listsWithin(all, firstBytes)
	lists := make([]api.List, len(all))
	for i := range all {
		lists[i] = listWithID(r.View, &all[i])
	}
	text, _ := json.Marshal(lists) // encoding strings and numbers cannot fail
	b = append(b, text...)

	b = append(b, `,"preferences":`...)
	text, _ = json.Marshal(wirePreferences(r.View))
	b = append(b, text...)

	b = append(b, `,"entries":[`...)
	for _, e := range firstEntries(r, all, list, day) {
		b = wire.AppendNext(b, r.Epoch(), e.list, &e.Entry)
	}
	b = append(b, ']')
	if list != "" {
		b = wire.AppendString(append(b, `,"order":`...), list)
	}
	return b
}

func firstEntries(r *server.Reading, lists []todo.List, list, day string) (first []found) {
	looked, size := 0, 0
	take := func(list string, e *todo.Entry) bool {
		looked++
		if !e.Done && size < firstBytes {
			first = append(first, found{list, e.Clone()})
			size += e.Size()
		}
		return looked < firstLook && size < firstBytes
	}
	if list != "" {
		r.InOrder(list, todo.Position{}, func(e todo.Entry) bool { return take(list, &e) && len(first) < firstRows })
		return first
	}
	open := false
	for i := range lists {
		// A lower bound makes the replica use its index by date.
		r.Scan(lists[i].Name, &fsm.Query{From: "0001-01-01", To: day, Done: &open}, func(e *todo.Entry) bool {
			return take(lists[i].Name, e)
		})
	}
	slices.SortStableFunc(first, func(a, b found) int { return strings.Compare(a.Date, b.Date) })
	return first[:min(len(first), firstRows)]
}

// getPhoneCode sends a QR code of this node's CalDAV URL.
func getPhoneCode(req *request) error {
	code, err := qr.EncodeText(req.address()+"/dav/", qr.Medium)
	if err != nil {
		return &todo.Invalid{Field: "Host", Reason: "must be shorter"}
	}
	svg, err := code.ToSVGBytes(qr.NewQrCodeImgConfig(4, 4, qr.WithOptimalSVG()))
	if err != nil {
		return &problem.Error{Code: api.CodeInternal, Cause: err}
	}
	req.w.Header()["Cache-Control"] = noStore
	return req.send(http.StatusOK, []string{"image/svg+xml"}, svg)
}

// policySources returns origins as sources of a Content-Security-Policy. Its grammar has no IPv6 addresses, so those become any
// host with that scheme and port.
func policySources(origins []string) []string {
	for i, origin := range origins {
		if scheme, rest, ipv6 := strings.Cut(origin, "["); ipv6 {
			_, port, _ := strings.Cut(rest, "]")
			origins[i] = scheme + "*" + port
		}
	}
	return origins
}
