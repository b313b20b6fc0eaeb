package browser_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

const password = "correct horse battery staple"

// invite makes an account and returns the path of its one-time link.
func invite(t testing.TB, node *localnode.Node, name string) string {
	t.Helper()
	link, err := url.Parse(call(t, node, "POST", "/v1/people", map[string]string{"name": name})["link"].(string))
	if err != nil {
		t.Fatal(err)
	}
	return link.RequestURI() + "#" + link.Fragment
}

// A person chooses a password with a one-time link and sees the lists. After signing out, every URL shows the sign-in page first
// and then the requested page.
func TestSignIn(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	link := invite(t, node, "ann")
	b := open(t, node, "/welcome#used")
	b.waitText("#intro", "If you have joined, sign in.")
	b.waitText(`#sign-in:not([hidden]) a[href="/"]`, "Sign in")
	b.saveAtBothWidths("used")
	b.navigate(link) // only the fragment differs
	b.wait(`document.querySelector("#name").value === "ann" && document.activeElement.id === "password"`)
	b.keys("short" + kb.Enter)
	b.wait(`document.querySelector("form:invalid")`)
	b.eval(`document.querySelector("#password").value = ""`)
	b.keys(password + kb.Enter)
	b.wait(`location.pathname === "/" && document.querySelector(".add")`)

	b.visit("/list/home")
	b.waitRows("Milk")
	b.eval(`document.querySelector(".add input").focus()`)
	b.keys("Bread" + kb.Enter)
	b.waitRows("Milk", "Bread")
	b.waitQueue(0) // or else signing out asks first

	b.keysWith(chromedp.ModifierCtrl, "k")
	b.wait(`document.querySelector("dialog input")`)
	b.keys("Sign out" + kb.Enter)
	b.wait(`location.pathname === "/signin"`)
	b.visit("/list/home")
	b.waitText("h1", "Sign in")
	b.keys("Ann" + kb.Tab + "wrong" + kb.Enter)
	b.waitText("#problem", "Name or password is wrong")
	b.keys(password + kb.Enter)
	b.waitRows("Milk", "Bread")

	// This path stays on the site only as part of a whole URL. Alone, it names the node by another host name.
	b.endSession()
	path := "//" + strings.Replace(node.HTTP, "127.0.0.1", "localhost", 1) + "/livez"
	b.visit("/signin?next=/." + path)
	b.keys("Ann" + kb.Tab + password + kb.Enter)
	b.wait(`location.pathname !== "/signin"`)
	if host := b.eval(`location.host`); host != node.HTTP {
		t.Errorf("the sign-in led to %s", host)
	}
}

// A tab that reloads while its own node is down goes on at another. A new tab has no token for the others. It shows its cache,
// offers another node, and sends its changes when its node is back.
func TestStartWithoutTokenWhileNodeIsDown(t *testing.T) {
	t.Parallel()
	nodes := start(t, 3)
	b := withAccounts(t, nodes)["eve"]
	add(t, nodes[0], "home", "Milk today")
	b.visit("/")
	b.waitRows("Milk")
	waitFor(t, "activated", func() string { return b.eval(`navigator.serviceWorker.ready.then((r) => r.active.state)`) })
	waitFor(t, "Milk", func() string { return b.eval(cachedTitlesJS) })
	nodes[0].Kill()
	b.visit("/")
	b.goToAddField()
	b.write("Tea")
	b.keys(kb.Enter)
	waitFor(t, "Milk|Tea", func() string { return stored(t, nodes[1], "home", "title") })
	waitFor(t, "Milk,Tea", func() string { return b.eval(cachedTitlesJS) })
	b.eval(`sessionStorage.clear()`)
	b.visit("/")
	b.waitText(".toast.off.on", "Sign in at node n")
	b.goToAddField()
	b.write("Bread")
	b.keys(kb.Enter)
	b.waitRows("Milk", "Tea", "Bread")
	if err := nodes[0].Start(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "Milk|Tea|Bread", func() string { return stored(t, nodes[1], "home", "title") })

	// With its new token the tab can also sign out at another node.
	b.waitQueue(0)
	nodes[0].Kill()
	b.eval(`document.activeElement.blur()`)
	b.keysWith(chromedp.ModifierCtrl, "k")
	b.wait(`document.querySelector("dialog input")`)
	b.keys("Sign out" + kb.Enter)
	b.wait(`location.pathname === "/signin" && location.origin !== "` + b.url + `" && document.querySelector("#password")`)
}
