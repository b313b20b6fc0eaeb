package httpapi

import (
	"slices"
	"strings"

	"todod/httpapi/api"
	"todod/httpapi/openapi"
)

// The error codes of every read, of every write and of every request to another node.
var (
	readCodes = []api.Code{
		api.CodeNoLeader,
		api.CodeBehind,
		api.CodeOverloaded,
		api.CodeJoining,
		api.CodeStopping,
		api.CodeStalled,
		api.CodeTimeout,
	}
	writeCodes = []api.Code{
		api.CodeNoLeader,
		api.CodeOverloaded,
		api.CodeJoining,
		api.CodeStopping,
		api.CodeStalled,
		api.CodeClock,
		api.CodeTimeout,
		api.CodeConflict,
		api.CodeVersion,
		api.CodeKeyReused,
		api.CodeKeysFull,
		api.CodeMailboxFull,
		api.CodeStorage,
		api.CodeBehind,
	}
	forwardCodes = []api.Code{api.CodeNoLeader, api.CodeOverloaded, api.CodeJoining, api.CodeStopping, api.CodeStalled, api.CodeTimeout}
)

// codes returns the error codes that a route can answer with, sorted. They follow from the right that it needs (r.who),
// its body and parameters, its trait bits (r.how), and the codes that it lists itself (r.fails).
func (r *route) codes() []api.Code {
	codes := []api.Code{api.CodeInvalid, api.CodeMisdirected, api.CodeInternal, api.CodeForbidden}
	if r.how&reads != 0 && strings.HasPrefix(r.path, listsPrefix) { // for a list that the caller may not read
		codes = append(codes, api.CodeNotFound)
	}
	if r.who != anyone {
		codes = append(codes, api.CodeSignedOut)
	}
	if r.who >= lists && r.who <= owner { // the rights that concern lists
		codes = append(codes, api.CodeNotFound)
	}
	if r.body != nil {
		codes = append(codes, api.CodeTooLarge, api.CodeMediaType)
	}
	if slices.Contains(r.params, "cursor") { // a cursor can expire
		codes = append(codes, api.CodeGone)
	}

	codesByTrait := []struct {
		has   trait
		codes []api.Code
	}{
		{reads, readCodes},
		{writes, writeCodes},
		{forwarded | streamsChanges, forwardCodes},
		{streamsChanges, []api.Code{api.CodeGone}},
		{checksETag | sendsETag, []api.Code{api.CodePrecondition}},
	}
	for _, t := range codesByTrait {
		if r.how&t.has != 0 {
			codes = append(codes, t.codes...)
		}
	}

	codes = append(codes, r.fails...)
	slices.Sort(codes)
	return slices.Compact(codes)
}

// acceptedHeaders returns the request headers that a route reads, for OpenAPI. They follow from its trait bits (r.how).
func (r *route) acceptedHeaders() (names []string) {
	if r.how&(checksETag|sendsETag) != 0 {
		names = append(names, "If-Match", "If-None-Match")
	}
	if r.how&staticContent != 0 {
		names = append(names, "If-None-Match")
	}
	if r.how&writes != 0 {
		// Every route checks Todod-Person. Listing it on one without parameters would change the methods of generated clients.
		names = append(names, "Idempotency-Key", "Todod-Lists", "Todod-Person")
	}
	if r.how&reads != 0 {
		names = append(names, "Todod-Min-Index")
	}
	if r.how&(reads|writes|forwarded|streamsChanges) != 0 {
		names = append(names, "Prefer")
	}
	if _, ok := r.gives.(stream); ok {
		names = append(names, "Last-Event-ID")
	}
	return names
}

// responseHeaders returns the headers of a route's successful response, for OpenAPI. They follow from its trait bits
// (r.how).
func (r *route) responseHeaders() (names []string) {
	if r.deprecated != nil {
		names = append(names, "Deprecation", "Sunset", "Link")
	}
	if r.how&sendsLocation != 0 {
		names = append(names, "Location")
	}
	if r.how&(sendsETag|staticContent) != 0 {
		names = append(names, "ETag")
	}

	if r.how&(reads|writes|sendsIndex) != 0 {
		names = append(names, "Todod-Index")
	}
	if r.how&exports != 0 {
		names = append(names, "Todod-Left-Out")
	}
	if r.how&streamsChanges != 0 {
		names = append(names, "Preference-Applied")
	}

	if r.how&reads != 0 {
		names = append(names, "Todod-Consistency", "Todod-Last-Contact", "Todod-Cluster-Version")
	}
	if r.how&writes != 0 {
		names = append(names, "Todod-Rev", "Idempotency-Replayed")
	}
	if r.how&(writes|sendsNote) != 0 {
		names = append(names, "Todod-Note")
	}
	if r.how&sendsTTL != 0 {
		names = append(names, "Todod-TTL")
	}
	return names
}

// chapter returns the section of the documentation that a route belongs to.
func (r *route) chapter() string {
	segment, _, _ := strings.Cut(strings.TrimPrefix(r.path, "/v1/"), "/")
	switch {
	case r.path == "/add_entry" || r.path == "/entries":
		return "book" // the routes of Elixir in Action
	case !isV1(r.path):
		return "node"
	case strings.Contains(r.path, "{list}/entries"), strings.Contains(r.path, "{list}/trash"),
		segment == "batch", segment == "undo", segment == "entries", segment == "search", segment == "quick":
		return "entries"
	case strings.Contains(r.path, "{list}/keys"):
		return "keys"
	case strings.HasPrefix(r.path, valuesPath):
		return "values"
	case segment == "events", strings.HasSuffix(r.path, "{list}/events"), strings.HasSuffix(r.path, "{list}/sync"):
		return "changes"
	case segment == "session", segment == "welcome", segment == "tokens", segment == "people", segment == "audit":
		return "accounts"
	case segment == "lists":
		return "lists"
	}
	return "group" // the cluster
}

var chapters = []openapi.Tag{
	{Name: "entries", Description: "To-dos of a list."},
	{Name: "keys", Description: "To-dos under keys that you choose."},
	{Name: "values", Description: "Texts under keys that you choose. They come back exactly as they were put."},
	{Name: "lists", Description: "Lists. A list is created with its first entry."},
	{Name: "changes", Description: "Follow changes."},
	{
		Name: "accounts",
		Description: "People, sessions, tokens and rights. " +
			"A cluster has accounts from the first `todod user add` on. " +
			"Until then everybody may do everything.",
	},
	{Name: "group", Description: "Nodes, list processes and backups."},
	{Name: "node", Description: "Health checks, metrics and documentation."},
	{
		Name:        "book",
		Description: "The two routes of the book Elixir in Action. Parameters are in the query or a form, and errors are one line of text.",
	},
}

// requestHeaders describes the request headers that the API reads.
var requestHeaders = []openapi.Parameter{
	{
		Name:   "If-Match",
		In:     "header",
		Schema: str(),
		Description: "Entity tags, or `*` for any. " +
			"If none matches, the answer is 412. " +
			"They are compared with the entry or, for requests about a list, with the list.",
	},
	{
		Name:        "If-None-Match",
		In:          "header",
		Schema:      str(),
		Description: "Entity tags, or `*`. If one matches, a read is answered with 304 and a write with 412.",
	},
	{
		Name:   "Idempotency-Key",
		In:     "header",
		Schema: &openapi.Schema{Type: openapi.Types{"string"}, MinLength: minKey, MaxLength: maxKey, Pattern: "^[!-~]*$"},
		Description: "Makes retries safe: requests with the same key are applied once and get the same answer, on any node. " +
			"Keys are kept for 24 hours, under heavy load at least 60 s.",
	},
	{
		Name:   "Todod-Min-Index",
		In:     "header",
		Schema: &openapi.Schema{Type: openapi.Types{"integer"}, Format: "uint64", Minimum: openapi.Int(0)},
		Description: "Wait until the node has this revision, or fail with 503 and code `behind`. " +
			"With `consistency=stale` this is a cheap way to read your own writes.",
	},
	{Name: "Prefer", In: "header", Schema: &openapi.Schema{Type: openapi.Types{"string"}, Examples: []any{"wait=2"}},
		Description: "`wait=N`: answer within N seconds (RFC 7240). " +
			"The limit of the node, 5 s by default, also applies. " +
			"`list-ids`: give each list its `id`. " +
			"`default-reminder`: see the preference `default_remind`. " +
			"`heartbeat=N`: a quiet stream of changes sends a comment every N seconds, from 1 to 10."},
	{
		Name:        "Todod-Person",
		In:          "header",
		Schema:      str(),
		Description: "The id of the person for whom the request is meant. If somebody else is signed in, the answer is 401.",
	},
	{Name: "Todod-Lists", In: "header", Schema: str(),
		Description: "The ids of up to 100 lists, with commas between them. " +
			"If the write names any other list, or one that does not exist, the answer is 404 and nothing changes. " +
			"It needs cluster version 2."},
	{
		Name:        "Last-Event-ID",
		In:          "header",
		Schema:      str(),
		Description: "The id of the last event that you received. The stream continues after it.",
	},
}

// responseHeaders describes the headers that the API sends.
var responseHeaders = []openapi.Parameter{
	{
		Name:        "ETag",
		Schema:      &openapi.Schema{Type: openapi.Types{"string"}, Examples: []any{`"7.42"`}},
		Description: "The entity tag of what was read or written. It is opaque.",
	},
	{
		Name:        "Location",
		Schema:      &openapi.Schema{Type: openapi.Types{"string"}, Examples: []any{"/v1/lists/bob/entries/1"}},
		Description: "The path of the new entry.",
	},
	{
		Name:        "Todod-Index",
		Schema:      &openapi.Schema{Type: openapi.Types{"integer"}, Format: "uint64", Minimum: openapi.Int(0)},
		Description: "The revision that the answer reflects.",
	},
	{
		Name:        "Todod-Rev",
		Schema:      &openapi.Schema{Type: openapi.Types{"integer"}, Format: "uint64", Minimum: openapi.Int(1)},
		Description: "The revision that the write made. It can be undone. Absent if nothing changed.",
	},
	{
		Name:   "Todod-Note",
		Schema: str(),
		Description: "A warning, and what to do: reminders ring in UTC because the list has no time zone, " +
			"or a completion has ended the whole series of a CalDAV client. " +
			"After a series was moved, it names the rule and the next date. " +
			"A read of a value has one if the title of the entry is not the key.",
	},
	{
		Name:        "Todod-TTL",
		Schema:      &openapi.Schema{Type: openapi.Types{"integer"}, Format: "uint64", Minimum: openapi.Int(1)},
		Description: "The lifetime of the value in seconds, as it was put. Absent if the value is permanent.",
	},
	{
		Name:   "Todod-Left-Out",
		Schema: str(),
		Description: "What the file leaves out, with counts, such as `attachments=2, comments=3`. " +
			"A key is a field of an entry, `postponement`, " +
			"`zone` for times in the zone of the list, `sections` for their order, or `shared_lists`. " +
			"Absent if there is nothing.",
	},
	{
		Name:        "Todod-Consistency",
		Schema:      &openapi.Schema{Type: openapi.Types{"string"}, Enum: []any{"linearizable", "stale"}},
		Description: "The consistency of the answer.",
	},
	{
		Name:        "Todod-Last-Contact",
		Schema:      &openapi.Schema{Type: openapi.Types{"integer"}, Format: "int64", Minimum: openapi.Int(-1)},
		Description: "For a stale read: milliseconds since the node heard from a leader. 0 on the leader, -1 for never.",
	},
	{Name: "Todod-Cluster-Version", Schema: &openapi.Schema{Type: openapi.Types{"integer"}, Format: "uint64", Minimum: openapi.Int(1)},
		Description: "The version of the cluster. Nodes that know only version 1 omit it, and refuse request fields of later versions."},
	{
		Name:        "Idempotency-Replayed",
		Schema:      &openapi.Schema{Type: openapi.Types{"string"}, Enum: []any{"true"}},
		Description: "The request was applied before. This is its answer again, without the body if that was large.",
	},
	{Name: "Preference-Applied", Schema: str(), Description: "`heartbeat=N`, if the stream does as `Prefer` asked."},
	{Name: "Deprecation", Schema: str(), Description: "Since when the route is deprecated (RFC 9745)."},
	{Name: "Sunset", Schema: str(), Description: "The earliest date at which the route is removed (RFC 8594)."},
	{Name: "Link", Schema: str(), Description: "With rel=deprecation: the description of the replacement."},
	{Name: "Retry-After", Schema: &openapi.Schema{Type: openapi.Types{"integer"}}, Description: "Wait this many seconds, then try again."},
}

func str() *openapi.Schema { return &openapi.Schema{Type: openapi.Types{"string"}} }
