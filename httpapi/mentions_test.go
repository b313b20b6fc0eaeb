package httpapi

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
)

// mentionsIn returns TEXT=PERSON for each mention.
func mentionsIn(all ...api.Comment) string {
	var out []string
	for _, c := range all {
		if c.Mentions != nil {
			for _, m := range *c.Mentions {
				out = append(out, string([]rune(c.Text)[m.Offset:m.Offset+m.Length])+"="+m.Person)
			}
		}
	}
	return strings.Join(out, " ")
}

func (h *household) wantMentions(entry, want string) {
	h.t.Helper()
	var all api.Comments
	h.must("ann", "GET", entry+"/comments", "").decode(&all)
	if mentionsIn(all.Comments...) != want {
		h.t.Errorf("%s has the mentions %q, want %q", entry, mentionsIn(all.Comments...), want)
	}
}

// say lets a second pass, and adds a comment.
func (h *household) say(who, entry, text string) api.Comment {
	h.t.Helper()
	h.pass(time.Second)
	return h.as(who, "POST", entry+"/comments", commentBody(text)).asComment()
}

// shareTap shares Ann's list, in which she has added a to-do.
func (h *household) shareTap(rights map[string]string) {
	h.must("ann", "POST", "/v1/lists/home/entries", `{"title":"Tap"}`)
	for person, may := range rights {
		h.must("ann", "PUT", "/v1/lists/home/shares/"+person, `{"may":"`+may+`"}`)
	}
}

// swapNames calls Bob rob, and gives his name to Ada.
func (h *household) swapNames() {
	h.pass(time.Second)
	h.must("ada", "PATCH", "/v1/people/bob", `{"name":"rob"}`)
	h.must("ada", "PATCH", "/v1/people/ada", `{"name":"bob"}`)
}

func TestAMentionStaysWithItsPerson(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.shareTap(map[string]string{"bob": "read"})
		h.setName("bob", "Robert Miller").want(204, "")
		h.setName("ada", "Robert Stone").want(204, "") // who cannot read the list, and so makes no name ambiguous
		h.addNoticeHook("bob")
		if got := mentionsIn(h.say("ann", tapPath, "👍 „@Robert“, @bob and @ada")); got != "@Robert=bob @bob=bob" {
			t.Errorf("the answer has the mentions %q", got)
		}
		h.wantNotices(time.Second, "bob comment Tap")
		h.must("ann", "PUT", "/v1/lists/home/shares/ada", `{"may":"read"}`)
		h.say("ann", tapPath, "@Robert")
		h.wantNotices(time.Minute)
		h.swapNames()
		h.restore(h.must("ada", "GET", "/v1/backup", "").body)
		h.wantMentions(tapPath, "@Robert=rob @bob=rob")
		h.wantNews("bob", "*comment ann Tap")
		h.wantNews("ada")

		file := h.must("ann", "GET", "/v1/lists/home/export?format=json", "").contains("@Robert")
		file.omits("mentions")
		h.must("ann", "PUT", "/v1/lists/copy/shares/rob", `{"may":"write"}`)
		h.must("ann", "POST", "/v1/lists/copy/import", file.body)
		h.wantMentions("/v1/lists/copy/entries/1", "")
		h.wantNews("bob", "*comment ann Tap")

		const moved = "/v1/lists/other/entries/1"
		h.must("ann", "POST", tapPath+"/move", `{"to":"other"}`)
		h.wantMentions(moved, "")
		h.wantNews("bob")
		h.must("ann", "PUT", "/v1/lists/other/shares/rob", `{"may":"read"}`)
		h.wantMentions(moved, "@Robert=rob @bob=rob")
		h.must("ada", "DELETE", "/v1/people/rob", "")
		h.wantMentions(moved, "")
	})
}

func TestOlderCommentsKeepTheirMentions(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: 3}.Encode()})
		h.shareTap(map[string]string{"bob": "write", "ada": "write"})
		h.setName("ada", "Adele Stone").want(204, "")
		h.addNoticeHook("bob")
		h.say("ann", tapPath, "for nobody")
		h.say("ann", tapPath, "@Bob, not @Adele or @eve")
		h.wantNotices(time.Second, "bob comment Tap")
		h.upgrade()
		h.swapNames()
		h.apply(fsm.SetPerson{Person: fsm.Person{ID: strings.Repeat("e", 26), Name: "eve", Password: "eve"}}.Command(fsm.Root))
		h.must("ann", "PUT", "/v1/lists/home/shares/eve", `{"may":"read"}`)
		h.wantMentions(tapPath, "@Bob=rob")
		h.wantNews("bob", "*comment ann Tap")
		h.wantNews("ada")
	})
}

func TestACommentForNobodyIsNewsForWriters(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.shareTap(nil)
		h.say("ann", tapPath, "while the list is private")
		h.must("ann", "PUT", "/v1/lists/home/shares/bob", `{"may":"write"}`)
		h.addNoticeHook("bob")
		h.say("ann", tapPath, "before Ada came")
		h.must("ann", "PUT", "/v1/lists/home/shares/ada", `{"may":"write"}`)
		h.wantNews("ada")
		h.must("ann", "POST", tapPath+"/attachments?name=bulb.jpg", "a photo")
		h.say("ann", tapPath, "only for @ada")
		h.restore(h.must("ada", "GET", "/v1/backup", "").body)
		h.wantNotices(2 * time.Minute)
		h.wantNews("bob", "*comment ann Tap", "*comment ann Tap")
		h.wantNews("ada", "*comment ann Tap", "*comment ann Tap")
		h.wantNews("ann")
		h.must("ann", "PUT", "/v1/lists/home/shares/bob", `{"may":"read"}`)
		h.wantNews("bob")
		h.must("ann", "PUT", "/v1/lists/home/shares/bob", `{"may":"write"}`)
		h.must("bob", "PUT", "/v1/lists/ann%2Fhome/mute", "")
		h.wantNews("bob")
	})
}

func TestAMovedCommentSaysThatItIsProtected(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.shareTap(map[string]string{"bob": "write"})
		h.say("ann", tapPath, "too dear")
		h.must("bob", "POST", tapPath+"/move", `{"to":"own"}`)
		h.must("bob", "GET", "/v1/lists/own/entries/1/comments", "").contains(`"protected":true`)
		h.must("bob", "POST", "/v1/lists/own/entries/1/move", `{"to":"ann/home"}`)
		h.must("ann", "GET", "/v1/lists/home/entries/2/comments", "").contains("too dear").omits("protected")
	})
}

// A long read of news waits for a slot until its deadline, or until the client leaves. A short one does not wait.
func TestLongNewsTakeTurns(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.shareTap(map[string]string{"bob": "read"})
		const size = 4000
		for range slotRows*rowBytes/size + 1 {
			h.say("ann", tapPath, strings.Repeat("@a  ", size/4)+".")
		}
		h.wantNews("bob")
		if len(h.srv.scanTokens) != 0 {
			t.Error("the read has kept its slot")
		}
		for range cap(h.srv.scanTokens) {
			h.srv.scanTokens <- struct{}{}
		}
		h.wantNews("ada")
		late := h.open("bob", "GET", "/v1/news", "", "Prefer: wait=1")
		h.pass(time.Second)
		if !strings.Contains(late.body.String(), string(api.CodeOverloaded)) {
			t.Errorf("after its deadline the read has answered %q", late.news())
		}

		left := h.open("bob", "GET", "/v1/news", "")
		left.end()
		synctest.Wait()
		if left.Code != http.StatusServiceUnavailable {
			t.Error("the read goes on after its client has left")
		}
	})
}
