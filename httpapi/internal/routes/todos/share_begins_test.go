package todos

import (
	"net/http"
	"testing"

	"todod/httpapi/internal/apitest"
)

// sharedL is Ann's list l, as others call it.
const sharedL = "/v1/lists/ann%2Fl"

// tidyUp clears the notes of Ann's to-do 1, deletes 2 and moves 3 away. It returns an undo of the clearing.
func tidyUp(h *apitest.Household) (undo string) {
	h.Must("ann", "POST", "/v1/lists/l/entries", `{"title":"Bank","notes":"PIN 4711"}`)
	h.Script("add l Present; add l Party")
	h.Must("ann", "POST", "/v1/lists/l/entries/2/comments", apitest.CommentBody("Present for Bob"))
	cleared := h.Must("ann", "PATCH", "/v1/lists/l/entries/1", `{"notes":""}`)
	h.Must("ann", "DELETE", "/v1/lists/l/entries/2", "")
	h.Must("ann", "POST", "/v1/lists/l/entries/3/move", `{"to":"private"}`)
	return `{"rev":` + cleared.Header.Get("Todod-Rev") + `}`
}

// tidiedTexts has the reads that show what tidyUp has removed.
var tidiedTexts = map[string]string{
	sharedL + "/trash":              "Present",
	"/v1/trash":                     "Present",
	sharedL + "/activity":           "PIN 4711",
	sharedL + "/entries/1/history":  "PIN 4711",
	sharedL + "/entries/2/history":  `"op":"delete"`,
	sharedL + "/entries/2/comments": "Present",
}

func wantPastShown(h *apitest.Household, who string) {
	h.T.Helper()
	for path, text := range tidiedTexts {
		h.As(who, "GET", path, "").Contains(text)
	}
}

func wantPastHidden(h *apitest.Household, who string) {
	h.T.Helper()
	for path, text := range tidiedTexts {
		h.As(who, "GET", path, "").Omits(text)
	}
	h.As(who, "GET", sharedL+"/events?since=0", "").Omits("PIN 4711")
}

func TestGuestGetsNothingFromBeforeTheShare(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		undo := tidyUp(h)
		h.Script("share l")
		h.Token("phone", "bob", "ann/l")

		for _, who := range []string{"bob", "phone"} {
			wantPastHidden(h, who)
			h.As(who, "GET", sharedL+"/entries/1", "").Contains("Bank")
			h.As(who, "POST", sharedL+"/trash/2/restore", "").Want(http.StatusNotFound, "")
			h.As(who, "DELETE", sharedL+"/trash/2", "", `If-Match: "1.1"`).Want(http.StatusNotFound, "")
			h.As(who, "DELETE", sharedL+"/trash/2", "").Want(http.StatusNotFound, "")
			h.As(who, "POST", "/v1/undo", undo).Want(http.StatusNotFound, "")
			h.Must(who, "DELETE", sharedL+"/moved", "")
		}

		wantPastShown(h, "ann")
		h.As("ann", "GET", sharedL+"/activity", "").Contains("Party")
		h.Must("ann", "POST", "/v1/undo", undo)
		h.Must("ann", "POST", sharedL+"/trash/2/restore", "")
		h.As("bob", "GET", sharedL+"/entries/2/comments", "").Contains("Present for Bob")
	})
}

// A purge event has no key, but a stream that is filtered by key would confirm a guess by sending it.
func TestGuestCannotGuessAKeyFromBeforeTheShare(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		const values = "/v1/lists/l/values/"
		const purge = `"op":"purge"`
		h.Must("ann", "PUT", values+"secret", "a")
		h.Must("ann", "PUT", values+"kept", "b")
		h.Must("ann", "DELETE", values+"secret", "")

		h.Script("share l")
		h.Token("phone", "bob", "ann/l")
		h.Must("ann", "PUT", values+"later", "c")
		h.Must("ann", "DELETE", values+"later", "")
		h.Must("ann", "DELETE", values+"kept?purge=true", "")
		h.Must("ann", "DELETE", "/v1/lists/l/trash/1", "")
		h.Must("ann", "DELETE", "/v1/lists/l/trash/3", "")

		for _, who := range []string{"bob", "phone"} {
			h.As(who, "GET", sharedL+"/events?since=0&key=secret", "").Want(http.StatusOK, "").Omits(purge)
			h.As(who, "GET", sharedL+"/events?since=0&prefix=s", "").Want(http.StatusOK, "").Omits(purge)
			h.As(who, "GET", sharedL+"/events?since=0&key=kept", "").Contains(purge)
			h.As(who, "GET", sharedL+"/events?since=0&key=later", "").Contains(purge)
		}
		h.As("ann", "GET", sharedL+"/events?since=0&key=secret", "").Contains(purge)
	})
}

func TestOnlyANewShareBeginsAgain(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		h.Must("ann", "PUT", "/v1/lists/l/shares/bob", `{"may":"read"}`)
		h.Must("ann", "PUT", "/v1/lists/l/shares/ada", `{"may":"read"}`)
		undo := tidyUp(h)

		h.Script("share l")
		wantPastShown(h, "bob")
		h.As("bob", "GET", sharedL+"/events?since=0", "").Contains("PIN 4711")

		h.Script("unshare l; share l")
		wantPastHidden(h, "bob")

		h.Must("ann", "PUT", "/v1/lists/l/shares/ada", `{"may":"write"}`)
		h.Must("ada", "POST", "/v1/undo", undo)
		h.Must("ada", "POST", sharedL+"/trash/2/restore", "")
		h.Must("bob", "DELETE", sharedL+"/entries/2?purge=true", "")
	})
}

func TestInheritingAdminSeesThePast(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		tidyUp(h)
		h.Must("ann", "PUT", "/v1/lists/l/shares/ada", `{"may":"read"}`)
		wantPastHidden(h, "ada")

		h.Must("ada", "DELETE", "/v1/people/ann", "")
		wantPastShown(h, "ada")
		h.Must("ada", "POST", sharedL+"/trash/2/restore", "")
	})
}

func TestShareFromAnEarlierVersion(t *testing.T) {
	for version, wantAfterUpgrade := range map[uint64]func(*apitest.Household, string){
		2: wantPastShownInTrash, // it recorded no rev
		8: wantPastHiddenInTrash,
	} {
		apitest.InOldHousehold(t, version, func(h *apitest.Household) {
			h.Script("add l Present")
			h.Must("ann", "DELETE", "/v1/lists/l/entries/1", "")
			h.Script("share l")
			wantPastShownInTrash(h, "bob")
			h.Upgrade()
			wantAfterUpgrade(h, "bob")
		})
	}
}

func wantPastShownInTrash(h *apitest.Household, who string) {
	h.T.Helper()
	h.As(who, "GET", sharedL+"/trash", "").Contains("Present")
}

func wantPastHiddenInTrash(h *apitest.Household, who string) {
	h.T.Helper()
	h.As(who, "GET", sharedL+"/trash", "").Want(http.StatusOK, "").Omits("Present")
}

func TestShareKeepsItsBeginningInABackup(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		tidyUp(h)
		h.Script("share l; add l Milk")
		h.Must("ann", "DELETE", "/v1/lists/l/entries/4", "")
		h.Restore(h.Must("ada", "GET", "/v1/backup", "").Body)

		h.As("bob", "GET", sharedL+"/trash", "").Contains("Milk").Omits("Present")
		wantPastShown(h, "ann")
	})
}
