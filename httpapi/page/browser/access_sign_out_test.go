package browser_test

import (
	"net/http"
	"testing"
)

// Signing out asks before it loses a change, and gives up on a request that hangs.
func TestSignOutOnAHangingLink(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	m := newMeter(t, nodes[0])
	eve := signIn(t, browser, m.URL, nodes)["eve"]
	eve.wait(`todod.modules`)
	eve.expectHeldReplies()
	m.answer(func(w http.ResponseWriter, r *http.Request) bool { return r.Method != "GET" && swallow(w, r) })
	eve.addLine("Milk")
	eve.followLink("/account")
	eve.press("Sign out (eve)")
	eve.click("dialog.ask .main")
	eve.waitToast("You are still signed in. Sign out again when you have a connection.")
}

// endSession ends the session past the page. It leaves the page first, which could otherwise go to the sign-in during the request.
func (b *tab) endSession() {
	b.t.Helper()
	b.navigate("/livez")
	b.wait(`location.pathname === "/livez"`)
	b.send("DELETE", "/v1/session", "")
}
