package httpapi

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"todod/httpapi/api"
)

// modelInvitation is the invitation of a fourth person, who never signs in.
type modelInvitation struct {
	code   string
	turn   int
	shared map[*modelList]bool
}

// checkNews assigns to-dos to guests, and checks that news name only to-dos of the viewer's present lists.
func (m *isolationModel) checkNews() {
	if !m.upgraded {
		return
	}
	guest, assigned := m.viewers[len(m.story)%len(householders)], ""
	for _, todo := range m.todos {
		if l := todo.in; l != nil && l.live() && l.guests[guest.person] && todo.rings.Before(time.Now()) {
			path := fmt.Sprintf("%s%s/entries/%d", listsPrefix, url.PathEscape(l.name), todo.id)
			m.must(l.owner, "PATCH", path, `{"assignee":null}`)
			if m.as(l.owner, "PATCH", path, `{"assignee":"`+guest.person+`"}`).status == http.StatusOK { // else the guest only reads
				assigned = todo.marker
				break
			}
		}
	}
	for _, v := range m.viewers {
		var all api.News
		m.must(v.name, "GET", "/v1/news", "").decode(&all)
		for _, x := range all.News {
			if !slices.ContainsFunc(m.todos, func(t *modelTodo) bool {
				return t.marker == x.Title && t.in != nil && v.uses(t.in) && v.calls(t.in) == x.List
			}) {
				m.t.Fatalf("the news of %s have %+v", v.name, x)
			}
		}
		if v == guest && assigned != "" && !slices.ContainsFunc(all.News, func(x api.NewsItem) bool { return x.Title == assigned && x.Comment == 0 }) {
			m.t.Fatalf("the news of %s lack %s", v.name, assigned)
		}
	}
}

// checkPreview shares lists with an invited person and withdraws them. The preview must name just the lists that are shared with them.
func (m *isolationModel) checkPreview(in *modelInvitation) {
	if !m.upgraded || len(m.lists) == 0 {
		return
	}
	if in.code == "" {
		in.code, in.shared = m.must("ada", "POST", "/v1/people", `{"name":"eve"}`).code(), map[*modelList]bool{}
	}
	if in.turn++; m.lists[in.turn%len(m.lists)].live() {
		l := m.lists[in.turn%len(m.lists)]
		if path := listsPrefix + url.PathEscape(l.name) + "/shares/eve"; in.shared[l] {
			m.must(l.owner, "DELETE", path, "")
		} else {
			m.must(l.owner, "PUT", path, `{"may":"read"}`)
		}
		in.shared[l] = !in.shared[l]
	}
	var who api.Session
	a := m.preview(in.code)
	a.omits("marker")
	a.decode(&who)
	shown := who.Invitation.Lists
	for _, l := range m.lists {
		if !l.live() {
			continue
		}
		shared := strings.Contains(m.must(l.owner, "GET", listsPrefix+url.PathEscape(l.name)+"/shares", "").body, `"eve"`) // a restore changes shares
		at := slices.IndexFunc(shown, func(x api.InvitedList) bool { return x.Title == l.name && x.People[0].Name == l.owner })
		in.shared[l] = shared
		if at >= 0 && shared {
			shown = slices.Delete(shown, at, at+1)
		} else if shared && who.Invitation.Count <= previewLists {
			m.t.Fatalf("the preview lacks %s of %s: %s", l.name, l.owner, a.body)
		}
	}
	if len(shown) > 0 {
		m.t.Fatalf("the preview shows %+v, which is not shared", shown)
	}
}
