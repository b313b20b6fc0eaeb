package httpapi

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/gorilla/mux"

	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
)

// handler answers a request, or returns an error that is sent as the answer.
type handler func(*request) error

// route is a method on a path, with its description.
type route struct {
	method, path string // the path in the syntax of mux; also the name in metrics
	serve        handler
	params       []string // the known query parameters
	about
}

// feature is a resource of the API. Its routes and words are in the file of its handlers.
type feature struct {
	routes []route
	words  openapi.Words // its part of the glossary
}

// features lists the whole API.
var features = []feature{
	{entryRoutes, entryWords},
	{keyRoutes, keyWords},
	{valueRoutes, valueWords},
	{quickRoutes, quickWords},
	{bookRoutes, nil},
	{queryRoutes, queryWords},
	{bulkRoutes, bulkWords},
	{searchRoutes, searchWords},
	{batchRoutes, batchWords},
	{turnRoutes, assigneeWords},
	{occurrenceRoutes, occurrenceWords},
	{commentRoutes, commentWords},
	{attachmentRoutes, attachmentWords},
	{trashRoutes, trashWords},
	{purgeRoutes, nil},
	{activityRoutes, nil},
	{listRoutes, listWords},
	{sectionRoutes, sectionWords},
	{preferenceRoutes, preferenceWords},
	{exportRoutes, exportWords},
	{importRoutes, importWords},
	{changeRoutes, changeWords},
	{syncRoutes, syncWords},
	{reminderRoutes, reminderWords},
	{hookRoutes, hookWords},
	{linkRoutes, linkWords},
	{noticeRoutes, noticeWords},
	{signInPageRoutes, nil},
	{sessionRoutes, sessionWords},
	{oidcRoutes, oidcWords},
	{providerRoutes, providerWords},
	{tokenRoutes, tokenWords},
	{peopleRoutes, peopleWords},
	{displayNameRoutes, displayNameWords},
	{newsRoutes, newsWords},
	{clusterRoutes, clusterWords},
	{clockRoutes, clockWords},
	{raftLogRoutes, raftLogWords},
	{settingRoutes, settingWords},
	{clusterEventRoutes, clusterEventWords},
	{backupRoutes, backupWords},
	{healthRoutes, nil},
	{docsRoutes, nil},
	{slices.Concat(pageRoutes, pageFileRoutes), nil},
	{qrRoutes, nil},
	{davRoutes, nil},
	{nil, addressWords},
	{problemRoutes, healthWords},
}

// table returns the routes of all features.
func table() []route {
	var all []route
	for _, f := range features {
		all = append(all, f.routes...)
	}
	for i := range all {
		if strings.HasPrefix(all[i].path, listsPrefix) {
			all[i].params = append(slices.Clip(all[i].params), "owner")
		}
	}
	return all
}

// method is the route for one method of a resource, with its metrics.
type method struct {
	*route
	counts *counts
}

// resource is a path with its methods.
type resource struct {
	path        string
	methods     map[string]*method
	allow       string
	strict      bool    // unknown parameters are refused
	hasList     bool    // {list} in the path names a list
	hasEntry    bool    // {id} in the path names an entry of the list
	otherCounts *counts // for requests with other methods
}

// resources groups routes by path.
func resources(table []route) (all []*resource) {
	byPath := map[string]*resource{}
	for i := range table {
		r := &table[i]
		res := byPath[r.path]
		if res == nil {
			res = &resource{path: r.path, methods: map[string]*method{}}
			byPath[r.path] = res
			all = append(all, res)
		}
		res.methods[r.method] = &method{route: r}
	}
	return all
}

// routes finds the resource of a request. mux matches only the path: the methods are ours, so that 405 and Allow come
// from the table. Router.Match is used because ServeHTTP would redirect to cleaned paths and copy the request.
type routes struct {
	router      *mux.Router
	table       []route
	byPath      map[string]*resource
	unknownPath *resource // for unknown paths
}

// busiestPaths are registered first, because mux tries one regular expression after the other.
var busiestPaths = []string{
	keyPath, valuePath, "/v1/lists/{list}/entries", "/v1/lists/{list}/entries/{id}", keysPath, valuesPath,
	"/add_entry", "/entries", "/v1/batch", "/readyz", "/livez",
}

// newRoutes builds the router for a table of routes, with the busiest paths first.
func newRoutes(table []route, m *metrics) *routes {
	rs := &routes{router: mux.NewRouter().UseEncodedPath(), table: table, byPath: map[string]*resource{}}
	rs.unknownPath = &resource{path: "other"}
	rs.unknownPath.prepare(m)

	all := resources(table)
	slices.SortStableFunc(all, func(a, b *resource) int { return a.rank() - b.rank() })
	for _, res := range all {
		res.prepare(m)
		rs.byPath[res.path] = res
		rs.router.Path(res.pattern()).Name(res.path)
	}
	return rs
}

// rank returns the place of a resource in the router. All but the busiest share the last one.
func (res *resource) rank() int {
	if i := slices.Index(busiestPaths, res.path); i >= 0 {
		return i
	}
	return len(busiestPaths)
}

// pattern returns the mux pattern. It matches an empty list name, so that the client gets a validation error. The slash after
// {list} stays in the pattern, so a name never spans segments.
func (res *resource) pattern() string {
	if res.path == davPath {
		return "/dav{path:(?:/.*)?}"
	}
	return strings.NewReplacer("{list}/", "{list:[^/]*}/", "{key}", "{key:.*}").Replace(res.path)
}

// prepare derives the resource's properties from its path, adds HEAD beside GET, and creates the metrics.
func (res *resource) prepare(m *metrics) {
	res.strict = isV1(res.path) && res.path != returnPath // providers add parameters of their own
	res.hasList = strings.Contains(res.path, "{list}")
	res.hasEntry = res.hasList && strings.Contains(res.path, "{id}") && !strings.Contains(res.path, "/links/")
	for name, endpoint := range res.methods {
		endpoint.counts = m.counts(res.path, name)
	}
	if get := res.methods[http.MethodGet]; get != nil {
		res.methods[http.MethodHead] = &method{route: get.route, counts: m.counts(res.path, http.MethodHead)}
	}
	res.allow = strings.Join(slices.Sorted(maps.Keys(res.methods)), ", ")
	res.otherCounts = m.counts(res.path, "other")
}

// listsPrefix is the prefix of most paths.
const listsPrefix = "/v1/lists/"

// vars are the variables of a path, still escaped. A path has at most one variable beside {list} and {comment}. It becomes id,
// whatever its name.
type vars struct{ list, id, comment string }

// find returns the resource and the variables of a path.
func (rs *routes) find(r *http.Request) (*resource, vars) {
	var match mux.RouteMatch
	if !rs.router.Match(r, &match) {
		return rs.unknownPath, vars{}
	}

	v := vars{list: match.Vars["list"], comment: match.Vars["comment"]}
	for name, value := range match.Vars {
		if name != "list" && name != "comment" {
			v.id = value // a path has at most one such variable, such as {id} or {key}
		}
	}
	return rs.byPath[match.Route.GetName()], v
}

// refuse returns the error for a method or path that does not exist.
func (rs *routes) refuse(res *resource, r *http.Request) error {
	switch {
	case !isV1(r.URL.Path) && res.path != davPath: // outside the JSON API and CalDAV, a wrong method gets 404 too
		return problem.New(api.CodeNotFound, "%s", rs.notFoundText(r))
	case res.methods == nil: // no route has this path
		return problem.New(api.CodeNotFound, "there is nothing under this path: %s", rs.pathAdvice(r))
	}
	refusal := problem.New(api.CodeMethod, "this path has other methods: %s", res.allow)
	if res.path == keysPath && r.Method == http.MethodDelete {
		refusal.Detail += "; to delete all keys with a prefix, send DELETE " + valuesPath + "?prefix=..."
	}
	refusal.Allow = res.allow
	return refusal
}
