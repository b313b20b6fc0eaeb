package calendars

import (
	"strings"
	"testing"

	"todod/httpapi/internal/apitest"
)

// A token stays valid when the rev jumps. One with a skipped rev is refused, though the list is past that rev.
func TestDAVSyncAcrossSkippedRevs(t *testing.T) {
	w := apitest.NewWorld(t, apitest.WithNodeClock)
	const list = "/dav/me/home/"
	w.Add("home", "old", "")
	_, _, token := davSync(w, list, "")
	w.Node.SkipRevs()
	if _, _, same := davSync(w, list, token); same != token {
		t.Errorf("the jump changed the token %s to %s", token, same)
	}
	w.Add("home", "new", "")
	if changed, _, _ := davSync(w, list, token); len(changed) != 1 {
		t.Errorf("got the changes %v, want only the new to-do", changed)
	}

	lost := strings.TrimSuffix(token, ".1") + ".2"
	body := `<D:sync-collection xmlns:D="DAV:"><D:sync-token>` + lost + `</D:sync-token><D:prop/></D:sync-collection>`
	if a := w.Do("REPORT", list, body).Want(403, ""); !strings.Contains(a.Body, "<D:valid-sync-token/>") {
		t.Errorf("a skipped rev got %s, want the condition valid-sync-token", a.Body)
	}
}
