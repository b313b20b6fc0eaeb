package httpapi

import "net/http"

// davPath stands for all paths below /dav/: see dav.go.
const davPath = "/dav/{path}"

// davRoutes are the routes of the CalDAV server. OpenAPI cannot describe WebDAV, so deploy/docs/caldav.md does.
var davRoutes = []route{
	{"OPTIONS", davPath, serveDAV(optionsDAV), nil, about{id: "davOptions", who: anyone, does: "Tell a CalDAV client what the server can do", how: webDAV}},
	{"PROPFIND", davPath, serveDAV(propfind), nil, about{id: "davFind", who: lists, does: "Read properties of the home, of lists and of to-dos", how: webDAV}},
	{"PROPPATCH", davPath, serveDAV(patchListProps), nil, about{id: "davPatch", who: lists, does: "Change properties of a list, such as its name and colour", how: webDAV}},
	{"REPORT", davPath, serveDAV(reportDAV), nil, about{id: "davReport", who: lists, does: "Query, fetch and synchronise the to-dos of a list", how: webDAV}},
	{"MKCALENDAR", davPath, serveDAV(makeList), nil, about{id: "davMakeList", who: lists, does: "Create an empty list", how: webDAV}},
	{"MKCOL", davPath, serveDAV(makeList), nil, about{id: "davMakeCollection", who: lists, does: "Create an empty list, as some clients do it", how: webDAV}},
	{http.MethodGet, davPath, serveDAV(getDAV), nil, about{id: "davGet", who: lists, does: "Read a to-do as iCalendar", how: webDAV}},
	{http.MethodPut, davPath, serveDAV(putDAV), nil, about{id: "davPut", who: lists, does: "Store a to-do", how: webDAV}},
	{http.MethodDelete, davPath, serveDAV(deleteDAV), nil, about{id: "davDelete", who: lists, does: "Move a to-do or a list to the trash", how: webDAV}},
	{"MOVE", davPath, serveDAV(moveDAV), nil, about{id: "davMove", who: lists, does: "Move a to-do to another list", how: webDAV}},

	{"OPTIONS", "/", serveDAV(optionsDAV), nil, about{id: "rootOptions", who: anyone, does: "Tell a CalDAV client what the server can do", how: webDAV}},
	{"PROPFIND", "/", serveDAV(propfind), nil, about{id: "rootFind", who: lists, does: "Tell a CalDAV client where the lists are", how: webDAV}},

	{http.MethodGet, wellKnown, findDAV, nil, about{id: "findGet", who: anyone, does: "Lead to the CalDAV server", how: webDAV}},
	{"OPTIONS", wellKnown, findDAV, nil, about{id: "findOptions", who: anyone, does: "Lead to the CalDAV server", how: webDAV}},
	{"PROPFIND", wellKnown, findDAV, nil, about{id: "findFind", who: anyone, does: "Lead to the CalDAV server", how: webDAV}},
	{"REPORT", wellKnown, findDAV, nil, about{id: "findReport", who: anyone, does: "Lead to the CalDAV server", how: webDAV}},
}

const wellKnown = "/.well-known/caldav"
