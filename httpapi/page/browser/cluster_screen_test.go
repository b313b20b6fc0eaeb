package browser_test

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"todod/cmd/localnode"
)

// role returns the selector of a node's card, which matches while the node has a role.
func role(n *localnode.Node, name string) string {
	return fmt.Sprintf(`.node.%s[data-id=%q]`, name, n.ID)
}

// An admin of a cluster with HTTPS connects a phone, adds a node, moves the leadership and watches the page's own node die as leader.
func TestAdminScreens(t *testing.T) {
	t.Parallel()
	axe := axeCore(t)
	nodes := start(t, 3, func(n *localnode.Node) {
		n.Args = append(n.Args, "--advertise-http", "https://"+n.HTTP, "--backup-dir", t.TempDir(), "--backup-command", "true")
	})
	first, others := leader(t, nodes)
	own, third := others[0], others[1]
	people := signIn(t, browserTrustingCA(t, first), "https://"+own.HTTP, []*localnode.Node{own, first, third})
	b := people["ann"]
	authority, _ := pem.Decode([]byte(b.eval(`fetch("/ca.pem").then(r => r.text())`)))
	fingerprint := fmt.Sprintf("%x", sha256.Sum256(authority.Bytes))

	connectPhone(t, people["eve"], own, axe, fingerprint)
	people["eve"].visit("/settings/cluster")
	people["eve"].waitText(".cluster-screen", "Only admins")
	people["eve"].end()

	add(t, first, "shopping", "Milk")
	b.openSetting("/settings/cluster")
	b.waitText(".verdict", "3 of 3 voting nodes up. Changes go on if 1 node fails.")
	b.waitText(role(first, "leader")+" .processes", "eve/shopping")
	b.waitText(role(third, "follower"), "up to date")
	b.waitText(".cluster-screen", fingerprint)
	b.wait(`[...document.querySelectorAll(".cluster-screen section")].find(s => s.innerText.startsWith("Last backup")).querySelectorAll("li").length === 3`)
	b.waitText(".cluster-screen", "copied off site")
	b.checkLook(axe, "healthy")

	b.click(role(own, "follower") + " button")
	b.waitText(role(own, "leader"), "leader")
	b.press("Create a join command")
	token, ok := strings.CutPrefix(b.text(".handover code"), "sudo todod join ")
	if !ok || !strings.HasPrefix(token, "todod1-") {
		t.Errorf("the join command is %s", token)
	}
	b.checkLook(axe, "join")

	own.Kill()
	b.waitText(role(own, "down"), "down")
	b.waitText(".verdict.degraded", own.ID+" is down. 2 of 3 voting nodes up. Changes stop if one fails.")
	next, last := first, third
	if b.text(fmt.Sprintf(".node.leader:not([data-id=%q]) h3 span", own.ID)) == third.ID {
		next, last = third, first
	}
	waitFor(t, next.ID, func() string { return fmt.Sprint(call(t, last, "GET", "/v1/cluster", nil)["leader"]) })
	add(t, next, "shopping", "Bread")
	b.waitText(role(next, "leader")+" .processes", "eve/shopping")
	b.waitText(".events", own.ID+" went down")
	b.waitText(".events", next.ID+" leads in term")
	b.eval(`document.querySelector(".rows").scrollTo(0, 0)`)
	b.checkLook(axe, "degraded")

	next.Kill()
	b.waitText(".verdict.leaderless", "Changes wait until 2 are up.")
	b.waitText(".toast.off.on", "Changes wait until 2 of 3 nodes are up.")

	// The warning ends with the outage, although this tab writes nothing.
	if err := next.Start(); err != nil {
		t.Fatal(err)
	}
	b.waitText(".verdict.degraded", "2 of 3 voting nodes up.")
	b.wait(`!document.querySelector(".toast.off.on")`)

	next.Kill()
	last.Kill()
	b.waitText(".verdict", "No node answers")
}

// connectPhone uses what the phone screen shows as a CalDAV app does.
func connectPhone(t *testing.T, b *tab, node *localnode.Node, axe, fingerprint string) {
	b.openSetting("/settings/phone")
	b.retype(".phone form input", "Phone")
	b.waitText(".phone .tokens", "Phone")
	b.eval(`void (navigator.clipboard.writeText = async (text) => { window.copied = text })`)
	copied := func(label string) string {
		b.eval(`window.copied = ""`)
		b.click(fmt.Sprintf(`[aria-label="Copy: %s"]`, label))
		b.wait(`window.copied`)
		return b.eval(`window.copied`)
	}
	if got := copied("Server") + " " + copied("Address"); got != node.HTTP+" "+b.url+"/dav/" {
		t.Errorf("server and address are %s", got)
	}
	req, err := http.NewRequestWithContext(t.Context(), "PROPFIND", "http://"+node.HTTP+"/dav/eve/", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Depth", "0")
	req.SetBasicAuth(copied("User name"), copied("Password"))
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	if res.StatusCode != http.StatusMultiStatus {
		t.Errorf("the copied name and password got %s", res.Status)
	}
	b.waitText(".phone", "Only this computer reaches todod")
	b.checkLook(axe, "phone")

	// After 'todod setup', which needs a machine of its own, the status has the cluster's address.
	b.eval(`void (window.fetch = ((real) => async (url, options) => {
		const reply = await real(url, options);
		return String(url).endsWith("/v1/cluster") ? Response.json({...await reply.json(), address: {url: "https://todo.example:8443", own_ca: true}}) : reply;
	})(fetch))`)
	b.openSetting("/account")
	b.waitText(".account .sessions", "this browser") // the list moves the link
	b.click(`.account a[href="/settings/phone"]`)
	b.waitText(".phone .steps", fingerprint)
	if got := b.scan() + " " + copied("Server"); got != "https://todo.example:8443 todo.example:8443" {
		t.Errorf("the QR code and the server are %s", got)
	}
	b.checkLook(axe, "address")
	b.centre(".steps section:last-child")
	b.saveScreenshot("steps")
}
