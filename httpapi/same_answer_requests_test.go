package httpapi

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
)

// writingRoutes returns the routes whose method may change something.
func writingRoutes() []route {
	return slices.DeleteFunc(table(), func(r route) bool {
		reads := slices.Contains([]string{http.MethodGet, http.MethodOptions, "PROPFIND", "REPORT"}, r.method)
		return reads || r.id == "quick" || r.id == "makeQRCode" // these two only compute their answer
	})
}

// secondRequests returns the requests with which a route is tried. By default that is the example of its description.
func secondRequests(r *route) []call {
	if own := ownRequests[r.id]; own != nil {
		return own
	}
	e := newExample(r, "LIST", 0)
	target := strings.ReplaceAll(e.target, "LIST", "$PATH")
	target = targetID.ReplaceAllLiteralString(target, "/targets/$TARGET")
	c := ask(r.method, target, strings.ReplaceAll(e.body, "LIST", "$LIST"))
	if e.kind != "" {
		c.header = []string{"Content-Type: " + e.kind}
	}
	return []call{c}
}

var targetID = regexp.MustCompile(`/targets/[^/?]+`)

// hashesPassword lists the routes that are too slow to follow every first write.
var hashesPassword = map[string]bool{"signIn": true, "changePassword": true, "useLink": true}

// alwaysRefused says why no request of a route succeeds here. Its refusals are compared all the same.
var alwaysRefused = map[string]string{
	"addMember":           "only a node joins",
	"setup":               "it needs a real node",
	"setClockBack":        "it needs a real node",
	"promoteMember":       "it needs a real node",
	"takeSnapshot":        "it needs a real node",
	"dismissProblem":      "the cluster has no problem",
	"setProvider":         "it needs a provider",
	"beginProviderSignIn": "it needs a provider",
}

// inBatch returns a batch. Its commands are about the list of the scene.
func inBatch(commands ...string) call {
	return ask("POST", "/v1/batch", `{"commands":[{"list":"$LIST",`+strings.Join(commands, `},{"list":"$LIST",`)+`}]}`)
}

// The bodies of CalDAV requests.
var (
	tickedObject = vtodo("UID:gh-12", "SUMMARY:Loan", "DUE;VALUE=DATE:20181217", "RRULE:FREQ=WEEKLY", "STATUS:COMPLETED")
	newTitle     = `<propertyupdate xmlns="DAV:"><set><prop><displayname>Home</displayname></prop></set></propertyupdate>`
	newCalendar  = `<mkcol xmlns="DAV:"><set><prop><resourcetype><collection/>
		<calendar xmlns="urn:ietf:params:xml:ns:caldav"/></resourcetype></prop></set></mkcol>`
)

// ownRequests has the requests of routes that are planned from stored data, or whose example does not fit the scene.
var ownRequests = map[string][]call{
	"addEntry": {
		ask("POST", theList+"/entries", `{"title":"Tea"}`, "Todod-Person: $ID"),
		ask("POST", theList+"/entries", `{"quick":"Tea tomorrow 9am"}`),
		ask("POST", theList+"/entries", `{"quick":"Tea tomorrow 9am","tz":"Asia/Tokyo"}`),
		ask("POST", theList+"/entries", `{"title":"Tea","date":"2018-12-24","time":"09:00"}`, "Prefer: default-reminder"),
	},
	"putEntry": {ask("PUT", theToDo, `{"title":"Loan","date":"2018-12-21","repeat":"FREQ=WEEKLY","done":true}`)},
	"putKey": {
		ask("PUT", theKey, `{"title":"Loan"}`),
		ask("PUT", theKey, `{"title":"Loan","date":"2018-12-21","repeat":"FREQ=WEEKLY","x":{"mine":1}}`),
	},
	"patchEntry": {
		ask("PATCH", theToDo, `{"done":true}`, "Idempotency-Key: 0123456789abcdef"),
		ask("PATCH", theToDo, `{"x":{"mine":1}}`, "Idempotency-Key: 0123456789abcdef"),
		ask("PATCH", theToDo+"?scope=occurrence", `{"date":"2018-12-22"}`),
		ask("PATCH", theToDo+"?scope=series", `{"date":"2018-12-22"}`),
	},
	"patchKey": {
		ask("PATCH", theKey, `{"title":"Loan"}`),
		ask("PATCH", theKey, `{"date":"2018-12-23"}`),
		ask("PATCH", theKey, `{"done":true}`),
		ask("PATCH", theKey+"?create=true", `{"title":"Loan","done":true}`),
	},
	"batch": {
		inBatch(`"op":"patch","id":2,"done":true`, `"op":"patch","key":"gh-12","x":{"mine":1}`),
		inBatch(`"op":"patch","id":3,"done":true`, `"op":"patch","key":"gh-12","x":{"mine":1}`),
		inBatch(`"op":"patch","id":3,"done":true`, `"op":"patch","id":1,"title":"Loan"`),
		inBatch(`"op":"restore","id":1`, `"op":"patch","key":"gh-12","done":true`),
		inBatch(`"op":"restore","id":4`, `"op":"patch","id":4,"done":true`),
		inBatch(`"op":"check","key":"gh-12"`, `"op":"patch","key":"gh-12","create":true,"title":"Loan","x":{"mine":1}`),
		inBatch(`"op":"delete","id":1,"missing_ok":true`, `"op":"patch","key":"gh-12","create":true,"title":"Loan"`),
		inBatch(`"op":"copy","id":1,"to":"$LIST"`, `"op":"patch","id_of":0,"title":"Loan","x":{"mine":1}`),
	},
	"bulk":          {ask("POST", theList+"/bulk", `{"filter":"open","op":"patch","done":true}`)},
	"skipEntry":     {ask("POST", theToDo+"/skip", "")},
	"reopenEntry":   {ask("POST", theList+"/entries/3/reopen", `{"completed":"$COMPLETED"}`)},
	"handOverEntry": {ask("POST", theList+"/entries/3/hand-over", `{"assignee":"me"}`)},
	"addComment":    {ask("POST", theToDo+"/comments", `{"text":"Done"}`), ask("POST", theToDo+"/comments", `{"text":"@will"}`)},
	"deleteComment": {ask("DELETE", theToDo+"/comments/1", "")},
	"snoozeEntry":   {ask("PUT", theToDo+"/snooze", `{"until":"2018-12-20T09:00:00Z"}`)},
	"undo":          {ask("POST", "/v1/undo", `{"rev":$REV}`)},
	"importList":    {ask("POST", theList+"/import?format=json", `[{"title":"Tea","date":"2018-12-24T23:00:00Z"}]`)},

	"restore":          {ask("POST", "/v1/restore", "$BACKUP", "Content-Type: application/octet-stream")},
	"addList":          {ask("POST", "/v1/lists", `{"name":"new"}`)},
	"restoreList":      {ask("POST", "/v1/lists/old/restore", "")},
	"purgeDeletedList": {ask("DELETE", "/v1/lists/old/deleted/$DELETED", "")},
	"unshare":          {ask("DELETE", theList+"/shares/will", "")},
	"endLink":          {ask("DELETE", theList+"/links/$LINK", "")},
	"endFeed":          {ask("DELETE", "/v1/feeds/$FEED", "")},
	"endToken":         {ask("DELETE", "/v1/tokens/$TOKEN", "")},
	"addPerson":        {ask("POST", "/v1/people", `{"name":"tom"}`)},
	"signIn":           {ask("POST", "/v1/session", `{"name":"ann","password":"$PASSWORD"}`)},
	"changePassword":   {ask("PUT", "/v1/session/password", `{"old":"$PASSWORD","new":"another long one"}`)},
	"useLink":          {ask("POST", "/v1/welcome", `{"code":"$CODE","password":"another long one"}`)},

	"davPut": {
		ask("PUT", theFile, tickedObject, calendarType),
		ask("PUT", "/dav/me/$DAV/new.ics", vtodo("UID:new", "SUMMARY:Tea", "DUE:20181224T090000Z"), calendarType),
	},
	"davDelete":         {ask("DELETE", theFile, "")},
	"davMove":           {ask("MOVE", theFile, "", "Destination: /dav/me/other/gh-12.ics")},
	"davMakeList":       {ask("MKCALENDAR", "/dav/me/new/", "")},
	"davMakeCollection": {ask("MKCOL", "/dav/me/new/", newCalendar)},
	"davPatch":          {ask("PROPPATCH", "/dav/me/$DAV/", newTitle)},
}
