package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"todod/httpapi/api"
)

func TestNoAnswerShowsAMovedAndPurgedTodo(t *testing.T) {
	for _, upgraded := range []bool{false, true} {
		inHousehold(t, func(h *household) {
			if upgraded {
				h.upgrade()
			}
			h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"Gift for Bob"}`)
			h.must("ann", "PATCH", "/v1/lists/l/entries/1", `{"notes":"Gift: PIN 4711"}`)
			h.must("ann", "POST", "/v1/lists/l/entries/1/move", `{"to":"p"}`)
			h.must("ann", "DELETE", "/v1/lists/p/entries/1?purge=true", "")
			h.must("ann", "PUT", "/v1/lists/l/shares/bob", `{"may":"write"}`)
			for who, list := range map[string]string{"ann": "/v1/lists/l", "bob": "/v1/lists/ann%2Fl"} {
				h.as(who, "GET", list+"/activity", "").want(http.StatusOK, `{"changes":[]}`)
				for _, r := range [][3]string{{"GET", "", ""}, {"GET", "/history", ""}, {"PATCH", "", `{"done":true}`}, {"DELETE", "?purge=true", ""}} {
					if a := h.as(who, r[0], list+"/entries/1"+r[1], r[2]); a.status != http.StatusNotFound || strings.Contains(a.body, "Gift") {
						h.t.Errorf("%s answered %d %s, want 404 without the title", a.what, a.status, a.body)
					}
				}
			}
		})
	}
}

func TestEraseMovedTakesSeveralCommands(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.must("ann", "POST", "/v1/batch", `{"commands":[`+strings.Repeat(`{"op":"add","list":"l","title":"x"},`, 249)+`{"op":"add","list":"l","title":"x"}]}`)
		h.must("ann", "POST", "/v1/lists/l/bulk", `{"filter":"x","op":"move","to":"p"}`)
		h.upgrade()
		h.as("ann", "GET", "/v1/lists/l/activity?limit=1", "").contains(`"op":"move"`)
		h.as("ann", "DELETE", "/v1/lists/l/moved", "").want(http.StatusNoContent, "")
		h.as("ann", "GET", "/v1/lists/l/activity", "").want(http.StatusOK, `{"changes":[]}`)
		h.as("ann", "GET", "/v1/lists/l/entries/250", "").want(http.StatusGone, "")
	})
}

func TestPurgeOfADeletedListSparesItsNamesake(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		for _, title := range []string{"first", "second"} {
			h.must("bob", "POST", "/v1/lists/old/entries", `{"title":"`+title+`"}`)
			h.must("bob", "DELETE", "/v1/lists/old", "")
		}
		h.must("bob", "POST", "/v1/lists/old/entries", `{"title":"live"}`)
		h.must("bob", "PUT", "/v1/lists/old/shares/ann", `{"may":"write"}`)
		var trash api.Lists
		before := h.must("bob", "GET", "/v1/lists?deleted=true", "")
		before.decode(&trash)
		second := fmt.Sprint("/deleted/", trash.Lists[0].Rev)
		h.as("ann", "DELETE", "/v1/lists/bob%2Fold"+second, "").problem(api.CodeForbidden, "not_applied")
		h.as("bob", "DELETE", "/v1/lists/old"+second, "").want(http.StatusNoContent, "")
		h.as("bob", "DELETE", "/v1/lists/old"+second, "").problem(api.CodeNotFound, "not_applied", "the trash has no list")
		h.as("bob", "GET", "/v1/lists?deleted=true", "", "If-None-Match: "+before.header.Get("Etag")).want(http.StatusOK, "")
		h.as("ann", "GET", "/v1/lists/bob%2Fold/entries", "").contains("live")
		h.must("bob", "POST", "/v1/lists/old/restore?as=back", "")
		h.as("bob", "GET", "/v1/lists/back/entries", "").contains("first")
	})
}

func (h *household) makeListLink(who, list string) (made api.MadeLink, path string) {
	h.must(who, "POST", listsPrefix+list+"/links", `{"name":"Grandma"}`).decode(&made)
	return made, made.Link[strings.Index(made.Link, "/shared/"):]
}

func TestAdminsOwnEveryListOfARemovedPerson(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.must("ada", "PATCH", "/v1/people/bob", `{"role":"admin"}`)
		for list, may := range map[string]string{"fam": "read", "fam2": "write"} {
			h.must("ann", "PUT", listsPrefix+list+"/shares/ada", `{"may":"`+may+`"}`)
		}
		h.must("ann", "POST", "/v1/lists", `{"name":"fam3"}`)
		h.must("ada", "DELETE", "/v1/people/ann", "")
		var page api.Lists
		h.must("ada", "GET", "/v1/lists?prefix=ann/", "").decode(&page)
		got := ""
		for _, l := range page.Lists {
			got += l.Name + ":" + l.May + " "
		}
		if got != "ann/fam:own ann/fam2:own ann/fam3:own " {
			h.t.Errorf("the admin has %s", got)
		}
		h.must("ada", "PUT", "/v1/lists/ann%2Ffam/shares/bob", `{"may":"read"}`)
		h.must("ada", "PATCH", "/v1/lists/ann%2Ffam2", `{"name":"garden"}`)

		made, link := h.makeListLink("ada", "ann%2Ffam")
		h.must("", "GET", link, "")
		h.as("bob", "GET", "/v1/lists/ann%2Ffam/links", "").contains(made.ID)
		h.must("bob", "DELETE", "/v1/lists/ann%2Ffam/links/"+made.ID, "")
		h.as("", "GET", link, "").want(http.StatusNotFound, "")

		for _, path := range calendarPaths.FindAllString(h.as("ada", "PROPFIND", "/dav/ada/", "", "Depth: 1").body, -1) {
			h.must("ada", "DELETE", path, "") // a phone only leaves the list
		}
		h.as("ada", "GET", "/v1/lists", "").want(http.StatusOK, `{"lists":[]}`)
		h.must("bob", "GET", "/v1/lists/ann%2Ffam", "")
	})
}

func TestLinksOfADeletedList(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.must("ann", "POST", "/v1/lists", `{"name":"l"}`)
		revoked, first := h.makeListLink("ann", "l")
		_, second := h.makeListLink("ann", "l")
		backup := h.must("ada", "GET", "/v1/backup", "").body
		h.must("ann", "DELETE", "/v1/lists/l", "")
		h.as("ann", "GET", "/v1/lists/l/links", "").contains(revoked.ID)
		h.must("ann", "DELETE", "/v1/lists/l/links/"+revoked.ID, "")
		h.must("ann", "POST", "/v1/lists/l/restore", "")
		h.as("", "GET", first, "").want(http.StatusNotFound, "")
		h.must("", "GET", second, "")
		h.must("ann", "DELETE", "/v1/lists/l?purge=true", "")
		h.restore(backup)
		h.must("ann", "GET", "/v1/lists/l", "")
		h.as("", "GET", second, "").want(http.StatusNotFound, "")
	})
}
