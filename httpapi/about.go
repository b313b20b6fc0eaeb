package httpapi

import (
	"net/http"
	"strconv"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/openapi"
)

// about describes a route, for /openapi.json and /docs. Parameters and fields are described in the glossary, once for
// all routes.
type about struct {
	id   string // the operation ID, which generated clients use as a name: addEntry
	who  right  // who may use it in a cluster with accounts
	does string // one-line summary
	more string // longer description; an empty line separates paragraphs
	how  trait  // behaviour shared with other routes

	// Bodies are given as examples, and their schemas are made from the Go types. The types text, formats, stream,
	// jsonOrText, patch and form below stand for bodies that are not plain JSON.
	body   any // nil: no body
	gives  any // nil: 204
	status int // of a successful answer, if not 200 or 204

	deprecated *deprecation  // nil: not deprecated
	fails      []api.Code    // in addition to those of its traits
	needs      []string      // required query parameters
	words      openapi.Words // descriptions that differ from the glossary
}

// trait is a property that many routes share. It implies headers, parameters and error codes.
type trait uint16

const (
	reads          trait = 1 << iota // reads the replica, with a consistency level
	writes                           // writes through the log, with an idempotency key and an outcome
	forwarded                        // calls another node, so it may time out or find no leader
	checksETag                       // checks If-Match and If-None-Match
	sendsETag                        // does what checksETag does, and sends an ETag
	sendsLocation                    // sends a Location
	upserts                          // answers with 201 and a Location in place of 200 if it creates something
	sendsIndex                       // sends a Todod-Index, as all reads and writes do
	staticContent                    // does not depend on to-dos: sends an ETag and checks If-None-Match
	streamsChanges                   // a stream of changes that can start after an event id
	exports                          // sends a file, and says what it leaves out
	sendsNote                        // a read that may send a Todod-Note, as all writes may
	sendsTTL                         // sends a Todod-TTL for a value with a lifetime
	webDAV                           // a WebDAV route, omitted from the OpenAPI description
)

// text is a body of plain text.
type text string

// jsonOrText is a body that is JSON or plain text.
type jsonOrText struct {
	json any
	text text
}

// formats are example bodies by media type.
type formats map[string]string

// stream is a stream of server-sent events with this type of data.
type stream struct{ of any }

// patch is a JSON merge patch (RFC 7396) of a type. It gets a separate schema name.
type patch struct {
	name    string
	of      any
	example any // the example
}

// form is a form body. Its parameters may be in the query as well.
type form []string

// deprecation announces the removal of a route that only refuses. A route that works in a release is never removed.
type deprecation struct {
	since   time.Time // when it was deprecated
	until   time.Time // the earliest removal, at least the notice period after since
	instead string    // the operation ID of the replacement
}

// noticePeriod is the minimum time from deprecation to removal. Many clients are updated only once a year.
const noticePeriod = 365 * 24 * time.Hour

// setHeaders sets the headers Deprecation (RFC 9745), Sunset (RFC 8594) and Link.
func (e *deprecation) setHeaders(h http.Header) {
	h["Deprecation"] = []string{"@" + strconv.FormatInt(e.since.Unix(), 10)}
	h["Sunset"] = []string{e.until.UTC().Format(http.TimeFormat)}
	h["Link"] = []string{"</docs#" + e.instead + `>; rel="deprecation"; type="text/html"`}
}

// text returns the deprecation notice for the documentation.
func (e *deprecation) text() string {
	return "Deprecated since " + e.since.Format(time.DateOnly) +
		", and removed no earlier than " + e.until.Format(time.DateOnly) + ": use `" + e.instead + "` instead."
}

// The parameters of reads, and of reads in pages.
var (
	readParams = []string{"consistency"}
	pageParams = []string{"limit", "cursor", "consistency"}
)

// exampleTime is the time in examples.
var exampleTime = time.Date(2018, 12, 18, 9, 0, 0, 0, time.UTC)
