package httpapi

import (
	"net/http/httptest"
	"testing"
)

// mux takes the first route that matches, so a pattern must not hide a path that is registered after it.
func TestEveryPathFindsItsRoute(t *testing.T) {
	rs := New(Config{Insecure: true, Node: newTestNode(t)}).routes
	for _, want := range resources(table()) {
		path := pathVariable.ReplaceAllString(want.path, "a%2Fb")
		if got, _ := rs.find(httptest.NewRequest("GET", path, nil)); got.path != want.path {
			t.Errorf("%s finds the route %s, want %s", path, got.path, want.path)
		}
	}

	for _, path := range busiestPaths {
		if rs.byPath[path] == nil {
			t.Errorf("busiestPaths has %s, want only paths of routes", path)
		}
	}
}
