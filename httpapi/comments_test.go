package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
)

const tapPath = "/v1/lists/ann%2Fhome/entries/1"

func commentBody(text string) string {
	body, _ := json.Marshal(api.NewComment{Text: text})
	return string(body)
}

func (a *answer) asComment() (c api.Comment) {
	a.t.Helper()
	a.want(http.StatusCreated, "").decode(&c)
	return c
}

func TestComments(t *testing.T) {
	p := newPeople(t, "ann", "eve", "bob", "sam")
	since := p.list("home") // Eve may write it and Bob read it
	const key = "Idempotency-Key: the-key-of-a-comment"
	added := p.as("eve", "POST", tapPath+"/comments", commentBody("The <b>washer</b>\nis worn."), key)
	if c := added.asComment(); c.ID != 1 || c.By != "eve" || c.Text != "The <b>washer</b>\nis worn." {
		t.Errorf("got %+v", c)
	}
	one := strings.TrimSpace(added.body)
	p.as("eve", "POST", tapPath+"/comments", commentBody("The <b>washer</b>\nis worn."), key).want(201, one).has("Idempotency-Replayed", "true")
	p.as("bob", "GET", tapPath+"/comments", "").want(200, `{"comments":[`+one+`]}`)
	p.as("bob", "GET", "/v1/lists/ann%2Fhome/entries/2/comments", "").want(200, `{"comments":[]}`)
	p.as("bob", "GET", tapPath, "").contains(`"comment_count":1`).omits("attachment_count")
	p.as("bob", "POST", tapPath+"/comments", commentBody("x")).want(403, "")
	p.as("sam", "GET", tapPath+"/comments", "").want(404, "")
	p.as("ann", "GET", "/v1/news", "").contains(`"comment":1,"text":"The <b>washer</b> is worn."`)
	p.as("eve", "POST", "/v1/undo", `{"rev":`+added.header.Get("Todod-Rev")+`}`).problem(api.CodeConflict, "not_applied", "comment")
	for text, says := range map[string]string{" \n": "empty", strings.Repeat("ä", 2049): "4096 bytes", "\x1b[31m": "control"} {
		p.as("eve", "POST", tapPath+"/comments", commentBody(text)).problem(api.CodeInvalid, "not_applied", says)
	}

	p.as("ann", "POST", "/v1/lists/home/entries/2/attachments?name=Invoice.pdf", "%PDF-1.7").asComment()
	for path, id := range map[string]int{"search?q=washer": 1, "search?q=secret+invoice": 2, "entries?filter=has:comments": 1, "entries?has=attachments": 2} {
		var found api.FoundEntries
		p.as("bob", "GET", "/v1/"+path, "").decode(&found)
		if len(found.Entries) != 1 || found.Entries[0].ID != uint64(id) || found.Entries[0].Notes != "" {
			t.Errorf("%s finds %+v", path, found.Entries)
		}
	}
	p.as("sam", "GET", "/v1/search?q=washer", "").omits("secret")

	p.as("ann", "POST", tapPath+"/comments", commentBody("mine")).asComment()
	p.as("eve", "POST", tapPath+"/comments", commentBody("hers")).asComment()
	p.as("eve", "DELETE", tapPath+"/comments/2", "").problem(api.CodeForbidden, "not_applied", "author")
	p.as("ann", "DELETE", "/v1/lists/home/entries/2/comments/3", "").problem(api.CodeNotFound, "not_applied")
	p.as("eve", "DELETE", tapPath+"/comments/1", "").want(204, "")
	p.as("ann", "DELETE", tapPath+"/comments/3", "").want(204, "")
	p.as("ann", "DELETE", tapPath+"/comments/x", "").problem(api.CodeInvalid, "not_applied", "comment")
	for _, path := range []string{tapPath + "/history", "/v1/lists/ann%2Fhome/activity"} {
		p.as("bob", "GET", path, "").contains(`"by":"eve","op":"comment","fields":{}`).contains(`"by":"ann","op":"delete_comment","fields":{}`).omits("washer")
	}
	p.as("ann", "GET", "/v1/news", "").omits("washer")
	p.as("bob", "GET", "/v1/lists/ann%2Fhome/sync", "").contains(`"attachment_count":1`)
	if changes, _, _, _ := p.node.Changes("", since, 100, 1<<20); strings.Contains(fmt.Sprint(changes), "washer") {
		t.Error("a change holds the text")
	}
}

func TestCommentEvents(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"Tap"}`)
		stream := h.open("ann", "GET", "/v1/events", "")
		defer stream.end()
		h.must("ann", "POST", "/v1/lists/l/entries/1/comments", commentBody("drips"))
		h.must("ann", "DELETE", "/v1/lists/l/entries/1/comments/1", "")
		items, _ := parseEvents(t, stream.news())
		got := ""
		for _, it := range items {
			got += fmt.Sprintln(it.Op, it.ID, it.Comment, it.Entry.CommentCount)
		}
		if got != "comment 1 1 1\ndelete_comment 1 1 0\n" {
			t.Errorf("got %q", got)
		}
	})
}

// Clients that know no comments keep them: a PUT of release 0.2.0, and a phone with an ETag from before the comment.
func TestOlderClientsKeepComments(t *testing.T) {
	p := newPeople(t, "ann")
	p.token("phone", "ann", fsm.Credential{})
	const file = "/dav/ann/home/tap.ics"
	p.as("phone", "MKCALENDAR", "/dav/ann/home/", "").want(201, "")
	p.as("phone", "PUT", file, vtodo("UID:tap", "SUMMARY:Tap"), calendarType).want(201, "")
	tag := p.as("phone", "GET", file, "").header.Get("ETag")
	p.as("ann", "POST", tapPath+"/comments", commentBody("drips")).asComment()
	p.as("ann", "POST", tapPath+"/comments", commentBody("a mistake")).asComment()
	p.as("ann", "DELETE", tapPath+"/comments/2", "").want(204, "")
	p.as("ann", "POST", tapPath+"/attachments?name=a", "file").asComment()
	p.as("phone", "GET", file, "").omits("drips")
	p.as("phone", "PUT", file, vtodo("UID:tap", "SUMMARY:Fix the tap"), calendarType, "If-Match: "+tag).want(204, "")
	p.as("phone", "PUT", file, vtodo("UID:tap", "SUMMARY:Stale"), calendarType, "If-Match: "+tag).want(412, "")
	p.as("ann", "PUT", tapPath, `{"title":"Fixed","done":true}`).want(200, "").contains(`"comment_count":1,"attachment_count":1`)
	p.as("ann", "GET", tapPath+"/comments", "").contains("drips")
	p.as("ann", "GET", tapPath+"/attachments/3", "").want(200, "file")
}

// A long talk between two syncs causes no conflict, and hides no edit.
func TestManyCommentsBetweenSyncs(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		const file = "/dav/ann/home/tap.ics"
		put := func(title, tag string) *answer {
			return h.as("ann", "PUT", file, vtodo("UID:tap", "SUMMARY:"+title), calendarType, "If-Match: "+tag)
		}
		h.must("ann", "MKCALENDAR", "/dav/ann/home/", "")
		h.as("ann", "PUT", file, vtodo("UID:tap", "SUMMARY:Tap"), calendarType).want(201, "")
		beforeEdit := h.must("ann", "GET", file, "").header.Get("ETag")
		h.must("ann", "PATCH", tapPath, `{"notes":"It drips."}`)
		afterEdit := h.must("ann", "GET", file, "").header.Get("ETag")
		for range 70 {
			h.must("ann", "POST", tapPath+"/comments", commentBody("and again"))
		}
		put("Stale", beforeEdit).want(412, "")
		put("Fix the tap", afterEdit).want(204, "")
	})
}

// A webhook for changes hears of a comment, but gets neither its text nor the name of its file.
func TestHooksGetNoCommentText(t *testing.T) {
	withHooks(t, func(h *household) {
		h.must("ann", "POST", "/v1/lists/home/entries", `{"title":"Tap"}`)
		h.must("ann", "PUT", "/v1/lists/home/shares/bob", `{"may":"read"}`)
		h.pass(time.Second)
		h.hooks.take()
		h.must("ann", "POST", tapPath+"/comments", commentBody("a secret"))
		h.must("ann", "POST", tapPath+"/attachments?name=secret.txt", "another secret")
		h.must("ann", "DELETE", tapPath+"/comments/1", "")
		posts := h.wantChanges(time.Second, "bob", "ann comment ann/home Tap, ann comment ann/home Tap, ann delete_comment ann/home Tap")
		for i, p := range posts {
			if strings.Contains(p.body, "secret") || !strings.Contains(p.body, fmt.Sprint(`"comment":`, 1+i%2)) {
				t.Errorf("message %d is %s", i, p.body)
			}
		}
	})
}

func TestCommentsNeedVersion3(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: 2}.Encode()})
		h.must("ann", "POST", "/v1/lists/home/entries", `{"title":"Tap"}`)
		h.as("ann", "POST", tapPath+"/comments", commentBody("x")).problem(api.CodeVersion, "not_applied")
		h.as("ann", "POST", tapPath+"/attachments?name=a", "x").problem(api.CodeVersion, "not_applied")
		h.as("ada", "PATCH", "/v1/cluster/settings", `{"attachments_mib":5,"quota_mib":7}`).problem(api.CodeVersion, "not_applied")
		h.must("ada", "PATCH", "/v1/cluster/settings", `{"trash_days":7}`).omits(`_mib":7`)
		h.must("ann", "GET", tapPath+"/comments", "").want(200, `{"comments":[]}`)
		h.must("ann", "POST", tapPath+"/move", `{"to":"other"}`).omits("_count")
		if backup := h.must("ada", "GET", "/v1/backup", "").body; !strings.HasPrefix(backup, "todod backup 3\n") {
			t.Errorf("release 0.2.0 cannot read %.15q", backup)
		}
	})
}
