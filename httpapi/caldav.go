package httpapi

import (
	"net/http"
	"slices"

	"todod/fsm"
	"todod/httpapi/internal/dav"
	"todod/server"
)

// davPath stands for all paths below /dav/.
const davPath = "/dav/{path}"

// davRoutes are the routes of the CalDAV server. OpenAPI cannot describe WebDAV, so deploy/docs/caldav.md does.
var davRoutes = []route{
	{"OPTIONS", davPath, serveDAV, nil, about{
		id:   "davOptions",
		who:  anyone,
		does: "Tell a CalDAV client what the server can do",
		how:  webDAV,
	}},
	{"PROPFIND", davPath, serveDAV, nil, about{
		id:   "davFind",
		who:  lists,
		does: "Read properties of the home, of lists and of to-dos",
		how:  webDAV,
	}},
	{"PROPPATCH", davPath, serveDAV, nil, about{
		id:   "davPatch",
		who:  lists,
		does: "Change properties of a list, such as its name and colour",
		how:  webDAV,
	}},
	{"REPORT", davPath, serveDAV, nil, about{
		id:   "davReport",
		who:  lists,
		does: "Query, fetch and synchronise the to-dos of a list",
		how:  webDAV,
	}},
	{"MKCALENDAR", davPath, serveDAV, nil, about{id: "davMakeList", who: lists, does: "Create an empty list", how: webDAV}},
	{"MKCOL", davPath, serveDAV, nil, about{
		id:   "davMakeCollection",
		who:  lists,
		does: "Create an empty list, as some clients do it",
		how:  webDAV,
	}},
	{http.MethodGet, davPath, serveDAV, nil, about{id: "davGet", who: lists, does: "Read a to-do as iCalendar", how: webDAV}},
	{http.MethodPut, davPath, serveDAV, nil, about{id: "davPut", who: lists, does: "Store a to-do", how: webDAV}},
	{http.MethodDelete, davPath, serveDAV, nil, about{
		id:   "davDelete",
		who:  lists,
		does: "Move a to-do or a list to the trash",
		how:  webDAV,
	}},
	{"MOVE", davPath, serveDAV, nil, about{id: "davMove", who: lists, does: "Move a to-do to another list", how: webDAV}},

	{"OPTIONS", "/", serveDAV, nil, about{
		id:   "rootOptions",
		who:  anyone,
		does: "Tell a CalDAV client what the server can do",
		how:  webDAV,
	}},
	{"PROPFIND", "/", serveDAV, nil, about{id: "rootFind", who: lists, does: "Tell a CalDAV client where the lists are", how: webDAV}},

	{http.MethodGet, wellKnown, findDAV, nil, about{id: "findGet", who: anyone, does: "Lead to the CalDAV server", how: webDAV}},
	{"OPTIONS", wellKnown, findDAV, nil, about{id: "findOptions", who: anyone, does: "Lead to the CalDAV server", how: webDAV}},
	{"PROPFIND", wellKnown, findDAV, nil, about{id: "findFind", who: anyone, does: "Lead to the CalDAV server", how: webDAV}},
	{"REPORT", wellKnown, findDAV, nil, about{id: "findReport", who: anyone, does: "Lead to the CalDAV server", how: webDAV}},
}

const wellKnown = "/.well-known/caldav"

// findDAV redirects the well-known URL to the CalDAV root (RFC 6764, section 5).
func findDAV(req *request) error {
	req.w.Header()["Location"] = []string{dav.Root}
	return req.sendStatus(http.StatusMovedPermanently)
}

func serveDAV(req *request) error {
	return dav.Serve(davExchange{req}, dav.Env{
		Node:      req.s.node,
		Principal: req.principal,
		Now:       req.s.cfg.Now,
		Timeout:   req.s.cfg.RequestTimeout,
		MaxBody:   maxBody,
		PageBytes: pageBytes,
		Buffer:    exportBuffer,
		Prefer:    req.setPreference,
	}, req.r)
}

func (req *request) setPreference(p fsm.Preference) error {
	_, err := req.changeAccounts(p, req.principal)
	return err
}

// davExchange adapts a request to dav.Exchange.
type davExchange struct{ req *request }

func (x davExchange) Read(opt server.ReadOptions) (*server.Reading, error) {
	return x.req.readWithOptions(opt)
}
func (x davExchange) CheckPlain() error           { return x.req.checkUncompressed() }
func (x davExchange) Header(name, value string)   { x.req.setHeader(name, value) }
func (x davExchange) SendStatus(status int) error { return x.req.sendStatus(status) }
func (x davExchange) MarkApplied()                { x.req.applied = true }

func (x davExchange) Send(status int, kind []string, body []byte) error {
	return x.req.send(status, kind, body)
}

func (x davExchange) SendBytes(status int, kind []string, body []byte) error {
	return x.req.sendBytes(status, kind, body)
}

func (x davExchange) Body(use func([]byte) error) error {
	buf := x.req.s.buffer()
	defer x.req.s.release(buf)
	if err := x.req.readBody(buf); err != nil {
		return err
	}
	return use(buf.Bytes())
}

// Stream sends the next part of a long response, and the header before the first. Each chunk has its own deadline.
func (x davExchange) Stream(status int, contentType []string, part []byte) error {
	req := x.req
	if !req.headerSent() {
		req.clearWriteDeadline()
		req.w.Header()["Content-Type"] = contentType
		req.w.WriteHeader(status)
	}
	for chunk := range slices.Chunk(part, streamChunk) {
		if _, err := (timedWriter{req}).Write(chunk); err != nil {
			req.abort = true
			return err
		}
	}
	return nil
}
