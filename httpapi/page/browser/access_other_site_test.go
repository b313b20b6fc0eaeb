package browser_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// postsOfOtherSite sends a JSON body to URL in each way that needs no preflight. It ends when the node has answered all.
const postsOfOtherSite = `(async url => {
  const body = '{"title":"Forged"}';
  const sent = [];
  for (const type of ["", "application/x-www-form-urlencoded", "text/plain"]) {
    for (const credentials of ["include", "omit"]) {
      const options = { method: "POST", mode: "no-cors", referrerPolicy: "no-referrer", credentials, body: new Blob([body], { type }) };
      sent.push(fetch(url, options));
    }
  }
  for (const enctype of ["application/x-www-form-urlencoded", "text/plain"]) {
    const frame = Object.assign(document.createElement("iframe"), { name: enctype });
    const form = Object.assign(document.createElement("form"), { action: url, method: "POST", enctype, target: enctype });
    form.append(Object.assign(document.createElement("input"), { name: '{"title":"Forged', value: '"}' }));
    document.body.append(frame, form);
    sent.push(new Promise(done => frame.onload = done));
    form.submit();
  }
  return (await Promise.all(sent)).length;
})(%q)`

// A body without a JSON type is accepted from curl, so the type alone no longer keeps other sites out.
func TestOtherSiteChangesNothing(t *testing.T) {
	t.Parallel()
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "<!doctype html><body>Another site")
	}))
	t.Cleanup(site.Close)
	nodes := start(t, 1)
	node := nodes[0]
	add(t, node, "home", "Milk")
	before := stored(t, node, "home", "title")

	try := func(b *tab) {
		t.Helper()
		// Cookies go with the requests of another port, but not with those of another host.
		for _, origin := range []string{site.URL, strings.Replace(site.URL, "127.0.0.1", "localhost", 1)} {
			b.url = origin
			b.navigate("/")
			b.wait(fmt.Sprintf(`location.origin === %q && document.body?.innerText === "Another site"`, origin))
			if sent := b.eval(fmt.Sprintf(postsOfOtherSite, "http://"+node.HTTP+"/v1/lists/home/entries")); sent != "8" {
				t.Fatalf("%s sent %s requests", origin, sent)
			}
		}
		if after := stored(t, node, "home", "title"); after != before {
			t.Errorf("the list had %q, and now has %q", before, after)
		}
	}
	try(open(t, node, "/"))
	people := withAccounts(t, nodes)
	tokens.Store(node.HTTP, people["ann"].post("/v1/tokens", `{"name":"test"}`, "token")) // the list is hers
	try(people["ann"])
}
