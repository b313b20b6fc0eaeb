package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/httpapi/format"
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/routes/webpage"
	"todod/httpapi/internal/web"
)

// readsOfToDos has the requests of each route that shows the texts of to-dos, by the route's ID. A request is a target, and
// after a space a body. requestsOf tries each word in braces with all its values.
var readsOfToDos = map[string][]string{
	"listEntries": {"/v1/lists/{list}/entries"},
	"getEntry":    {"/v1/lists/{list}/entries/{id}"},
	"findEntries": {"/v1/entries", "/v1/entries?filter=xx", "/v1/entries?values=true"},
	"bookEntries": {"/entries?list={list}&date={today}"},
	"search":      {"/v1/search?q=xx{kind}xx&values=true"},
	"listKeys":    {"/v1/lists/{list}/keys"},
	"getKey":      {"/v1/lists/{list}/keys/{key}"},
	"listValues":  {"/v1/lists/{list}/values"},
	"getValue":    {"/v1/lists/{list}/values/{key}", "/v1/lists/{list}/values/{key}?rev={rev}"},

	"listTrash":     {"/v1/lists/{list}/trash"},
	"allTrash":      {"/v1/trash?values=true"},
	"entryHistory":  {"/v1/lists/{list}/entries/{id}/history"},
	"activity":      {"/v1/lists/{list}/activity"},
	"listComments":  {"/v1/lists/{list}/entries/{id}/comments"},
	"getAttachment": {"/v1/lists/{list}/entries/{id}/attachments/1"},
	"getNews":       {"/v1/news"},

	"followAll":   {"/v1/events?since=0"},
	"followList":  {"/v1/lists/{list}/events?since=0", "/v1/lists/{list}/events?since=0&key={key}"},
	"watchValues": {"/v1/lists/{list}/watch", "/v1/lists/{list}/watch?since=7.{rev}", "/v1/lists/{list}/watch?since=7.{rev}&key={key}"},
	"syncList":    {"/v1/lists/{list}/sync"},

	"exportList":    {"/v1/lists/{list}/export?format={format}"},
	"exportAll":     {"/v1/export", "/v1/export?format=zip"},
	"getSharedPage": {"{link}"},
	"getFeed":       {"{feed}"},

	"davGet": {"{calendar}{file}"},
	"davReport": {
		`{calendar} <calendar-query xmlns="urn:ietf:params:xml:ns:caldav">` + calendarData +
			`<filter><comp-filter name="VCALENDAR"/></filter></calendar-query>`,
		`{calendar} <sync-collection xmlns="DAV:"><sync-token/><sync-level>1</sync-level>` + calendarData + `</sync-collection>`,
		`{calendar} <calendar-multiget xmlns="urn:ietf:params:xml:ns:caldav">` + calendarData +
			`<href xmlns="DAV:">{calendar}{file}</href></calendar-multiget>`,
	},
}

const calendarData = `<prop xmlns="DAV:"><calendar-data xmlns="urn:ietf:params:xml:ns:caldav"/></prop>`

// otherReads has the IDs of the routes that show no secret in this story. Each is asked with the example of its description.
var otherReads = strings.Fields(`
	listLists getList listShares listLinks listFeeds getNotify getReminders getPreferences importProgress
	outlook entryOccurrences ruleOccurrences
	getSession listTokens listGrants listProgramTokens listPeople audit getProvider getSignInWays finishProviderSignIn
	backup getCluster getClock getSettings getRegistry whereIs getHash getRaftLog clusterEvents live ready metrics getAuthority
	davOptions davFind rootOptions rootFind findGet findOptions findFind findReport
	getDescription getDocs getServiceWorker getShell getPhoneCode
	getHome getUpcomingPage getMinePage getListsPage getListPage getEntryPage getSearchPage getFilterPage getTrashPage getNewsPage
	getGroupPage getAccountPage getSettingsPage getAllSettingsPage getSignInPage getWelcomePage getFirstAccountPage
`)

// isRead reports whether a route reads. The files of the web app are the same for everybody, and do not count.
func isRead(r *web.Route) bool {
	isFile := slices.ContainsFunc(webpage.FileRoutes, func(file web.Route) bool { return file.ID == r.ID })
	return !isFile && slices.Contains([]string{http.MethodGet, http.MethodOptions, "PROPFIND", "REPORT"}, r.Method)
}

func TestEveryReadIsSearchedForSecrets(t *testing.T) {
	for _, r := range apitest.Table() {
		if isRead(&r) && readsOfToDos[r.ID] == nil && !slices.Contains(otherReads, r.ID) {
			t.Errorf("%s %s is not listed: add %q to readsOfToDos if it can show a to-do, or else to otherReads", r.Method, r.Path, r.ID)
		}
	}
}

type secretRequest struct{ target, body string }

// requestsOf returns the requests that search a route for secrets.
func requestsOf(route *web.Route, valuesOfWords map[string][]string) (requests []secretRequest) {
	texts := readsOfToDos[route.ID]
	if texts == nil {
		example := apitest.NewExample(route, "ann/home", 1)
		return []secretRequest{{example.Target, example.Body}}
	}

	for word, values := range valuesOfWords {
		var filled []string
		for _, text := range texts {
			if !strings.Contains(text, word) {
				filled = append(filled, text)
				continue
			}
			for _, value := range values {
				filled = append(filled, strings.ReplaceAll(text, word, value))
			}
		}
		texts = filled
	}
	for _, text := range texts {
		target, body, _ := strings.Cut(text, " ")
		requests = append(requests, secretRequest{target, body})
	}
	return requests
}

func (s *secretStory) valuesOfWords(who string) map[string][]string {
	var ids []string
	for id := range s.lastID {
		ids = append(ids, fmt.Sprint(id+1))
	}
	return map[string][]string{
		"{list}":     {"ann%2Fhome", "ann%2Fown", "ann%2Fold"},
		"{id}":       ids,
		"{key}":      {"kept", "gone"},
		"{rev}":      s.revs,
		"{kind}":     {"open", "trashed", "tidied", "private", "late", "purged"},
		"{today}":    {time.Now().UTC().Format(time.DateOnly)},
		"{format}":   format.Names(),
		"{link}":     {s.link},
		"{feed}":     {s.feed},
		"{calendar}": s.calendarsOf(who),
		"{file}":     s.files,
	}
}

// calendarsOf returns the CalDAV paths of Ann's lists, as she and as somebody else would use them.
func (s *secretStory) calendarsOf(who string) []string {
	person, _, _ := strings.Cut(who, "s-")
	home := s.As(who, "PROPFIND", "/dav/"+person+"/", "", "Depth: 1").Body
	return append(apitest.CalendarPaths.FindAllString(home, -1), "/dav/ann/home/", "/dav/ann/own/")
}
