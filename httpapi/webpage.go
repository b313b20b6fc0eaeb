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
		id:    "getShell",
		who:   anyone,
		does:  "The web page without data, for a start without a connection",
		how:   staticContent,
		gives: webPage,
		more:  "Its ETag changes with the node, its release, the person, the language and the members of the cluster.",
		words: openapi.Words{"script": {
			Description: "With `linked`, the document names its script instead of containing it.",
			Examples:    []any{"linked"},
		}},
	}},
}

const (
	maxInitialLists = 500       // lists embedded in the page
	maxInitialRows  = 100       // to-dos embedded in the page
	maxInitialBytes = 256 << 10 // of those lists, and of those to-dos
	maxInitialScan  = 2000      // to-dos scanned to find them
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
	view, err := req.openView(req.r.Context(), server.ReadOptions{Level: server.Stale})
	if isSignedOut(err) {
		return getSignIn(req)
	}
	if err != nil {
		return req.sendPage(pageData{})
	}
	defer view.Close()
	data := req.signedInPerson(view)
	tomorrow := req.s.cfg.Now().UTC().AddDate(0, 0, 1).Format(time.DateOnly) // already today in some zones
	data.extraJSON = appendInitialData(nil, view, req.list, tomorrow)
	return req.sendPage(data)
}

// getShell sends the web page without to-dos, which service workers cache for offline starts. The script is included unless
// the query has script=linked, because the workers of release 0.2.0 need a complete document.
func getShell(req *request) error {
	var data pageData
	view, err := req.openView(req.r.Context(), server.ReadOptions{Level: server.Stale})
	if err == nil { // without a view the page is still sent, but names no person
		defer view.Close()
		data = req.signedInPerson(view)
		data.Token = "" // it would expire in the cache
	}

	// A caller who must sign in first does not learn the addresses of the cluster's members.
	script, _ := req.query.lookup("script")
	doc, err := req.document(data, documentOptions{showMembers: !isSignedOut(err), linkScript: script == "linked"})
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

	extraJSON []byte // more fields, which begin with a comma
}

// pagePerson identifies the owner of the data that the page stores in the browser.
type pagePerson struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Admin bool   `json:"admin,omitempty"`
}

// signedInPerson returns the signed-in person and a page token that is valid at any node.
func (req *request) signedInPerson(r *server.Reading) (data pageData) {
	who, credential := r.Who()
	if who.ID == "" || credential.Token {
		return data
	}
	data.Person = &pagePerson{who.ID, who.Name, r.IsAdmin()}
	data.Token = signin.NewPageToken(who.ID, credential.Hash, r.Now().Add(pageTokenLifetime))
	return data
}

// sendPage sends the document with a link to its script, unless the browser has failed to load that.
func (req *request) sendPage(data pageData) error {
	_, noCookie := req.r.Cookie(page.CompleteCookie)
	doc, err := req.document(data, documentOptions{showMembers: true, linkScript: noCookie != nil})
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
func (req *request) document(data pageData, opt documentOptions) ([]byte, error) {
	app, err := webApps(req.language())
	if err != nil {
		return nil, err
	}

	cluster := req.s.node.Cluster()
	data.Node = cluster.ID
	data.Members = []map[string]string{}
	var origins []string
	if opt.showMembers { // the page fails over to these nodes, so its policy must allow them
		origins = policySources(memberOrigins(req.s.node))
		for _, m := range cluster.Members {
			data.Members = append(data.Members, map[string]string{"id": m.ID, "http": m.HTTP})
		}
	}
	encoded, err := json.Marshal(data)
	if err != nil {
		return nil, err
	}

	h := req.w.Header()
	h["Cache-Control"] = noStore
	h["Content-Security-Policy"] = []string{app.Policy(origins)}
	h["Referrer-Policy"] = noReferrer

	// Insert the fields that are already encoded before the closing brace.
	encoded = bytes.TrimSuffix(encoded, []byte("}"))
	encoded = append(encoded, data.extraJSON...)
	encoded = append(encoded, '}')
	if opt.linkScript {
		return app.LinkedDocument(encoded), nil
	}
	return app.Document(encoded), nil
}

// appendInitialData appends the JSON fields with which the web page starts: the last event ID, the lists, the
// preferences and the first entries. Those are the open to-dos of list in manual order or, if list is "", the open
// to-dos due up to dueBy.
func appendInitialData(b []byte, view *server.Reading, list, dueBy string) []byte {
	b = append(b, `,"last":"`...)
	b = wire.AppendETagText(b, view.Epoch(), view.Rev())
	b = append(b, `","lists":`...)
	stored, _ := view.Lists("", "", maxInitialLists)
	stored = listsWithin(stored, maxInitialBytes)
	lists := make([]api.List, len(stored))
	for i := range stored {
		lists[i] = listWithID(view.View, &stored[i])
	}
	encoded, _ := json.Marshal(lists) // encoding strings and numbers cannot fail
	b = append(b, encoded...)

	b = append(b, `,"preferences":`...)
	encoded, _ = json.Marshal(wirePreferences(view.View))
	b = append(b, encoded...)

	b = append(b, `,"entries":[`...)
	for _, e := range firstEntries(view, stored, list, dueBy) {
		b = wire.AppendNext(b, view.Epoch(), e.list, &e.Entry)
	}
	b = append(b, ']')
	if list != "" { // names the list whose manual order the entries have
		b = wire.AppendString(append(b, `,"order":`...), list)
	}
	return b
}

// firstEntries returns the open to-dos that are embedded in the web page, within limits of count, size and scanned rows.
// They are those of list in manual order or, if list is "", those of lists that are due up to dueBy, by date.
func firstEntries(view *server.Reading, lists []todo.List, list, dueBy string) (entries []foundEntry) {
	scanned, size := 0, 0
	collect := func(list string, e *todo.Entry) bool {
		scanned++
		if !e.Done && size < maxInitialBytes {
			entries = append(entries, foundEntry{list, e.Clone()})
			size += e.Size()
		}
		return scanned < maxInitialScan && size < maxInitialBytes
	}

	if list != "" {
		view.InOrder(list, todo.Position{}, func(e todo.Entry) bool { return collect(list, &e) && len(entries) < maxInitialRows })
		return entries
	}

	done := false
	for i := range lists {
		// A lower bound makes the replica use its index by date.
		view.Scan(lists[i].Name, &fsm.Query{From: "0001-01-01", To: dueBy, Done: &done}, func(e *todo.Entry) bool {
			return collect(lists[i].Name, e)
		})
	}
	slices.SortStableFunc(entries, func(a, b foundEntry) int { return strings.Compare(a.Date, b.Date) })
	return entries[:min(len(entries), maxInitialRows)]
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
