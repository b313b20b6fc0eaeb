package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// layout describes a list as VIEW [SECTIONS] TITLE:SECTION ...
func (w *world) layout(list string) string {
	w.t.Helper()
	var l api.List
	var page api.Entries
	w.do("GET", "/v1/lists/"+list, "").want(http.StatusOK, "").decode(&l)
	w.do("GET", "/v1/lists/"+list+"/entries?sort=order", "").want(http.StatusOK, "").decode(&page)
	out := fmt.Sprintf("%s[%s]", l.View, strings.Join(l.SectionNames(), ","))
	for _, e := range page.Entries {
		out += " " + e.Title + ":" + e.Section
	}
	return out
}

func (w *world) wantLayout(list, want string) {
	w.t.Helper()
	if got := w.layout(list); got != want {
		w.t.Errorf("%s:\n got %s\nwant %s", list, got, want)
	}
}

const shopLayout = "board[Fruit,Dairy] Milk:Dairy Butter:Dairy Pears:Fruit Soap: Cod:Fish"

func newShop(t *testing.T) *world {
	t.Parallel()
	w := newWorld(t)
	w.do("POST", "/v1/lists", `{"name":"shop","sections":["Fruit","Dairy"],"view":"board"}`).want(http.StatusCreated, "")
	for _, fields := range []string{`"Milk","section":"Dairy"`, `"Butter","section":"Dairy","done":true`, `"Pears","section":"Fruit"`, `"Soap"`, `"Cod","section":"Fish"`} {
		w.do("POST", "/v1/lists/shop/entries", `{"title":`+fields+`}`).want(http.StatusCreated, "")
	}
	return w
}

func (w *world) undoAnswer(a *answer) {
	w.t.Helper()
	w.do("POST", "/v1/undo", `{"rev":`+a.header.Get("Todod-Rev")+`}`).want(http.StatusOK, "")
}

func TestRenameAndDeleteSection(t *testing.T) {
	w := newShop(t)
	const path = "/v1/lists/shop/sections/"
	for _, c := range [][4]string{
		{"PATCH", "Dairy", `{"name":"Cafe\u0301/Tea"}`, "board[Fruit,Café/Tea] Milk:Café/Tea Butter:Café/Tea Pears:Fruit Soap: Cod:Fish"},
		{"PATCH", "Fruit", `{"name":"Dairy"}`, "board[Dairy] Milk:Dairy Butter:Dairy Pears:Dairy Soap: Cod:Fish"},
		{"PATCH", "Fish", `{"name":"Sea"}`, "board[Fruit,Dairy] Milk:Dairy Butter:Dairy Pears:Fruit Soap: Cod:Sea"},
		{"DELETE", "Dairy", "", "board[Fruit] Milk: Butter: Pears:Fruit Soap: Cod:Fish"},
	} {
		key, status := "Idempotency-Key: "+api.NewKey(), map[string]int{"PATCH": http.StatusOK, "DELETE": http.StatusNoContent}[c[0]]
		first := w.do(c[0], path+c[1], c[2], key).want(status, "")
		w.do(c[0], path+c[1], c[2], key).want(status, "").has("Idempotency-Replayed", "true").has("Todod-Rev", first.header.Get("Todod-Rev"))
		w.do(c[0], path+c[1], c[2]).problem(api.CodeNotFound, api.NotApplied, "no section")
		w.wantLayout("shop", c[3])
		w.undoAnswer(first)
		w.wantLayout("shop", shopLayout)
	}
	w.do("PATCH", path+"Dairy", `{"name":"Dairy"}`).want(http.StatusOK, "").lacks("Todod-Rev")
	w.do("DELETE", path+"Dairy", "", `If-Match: "7.1"`).problem(api.CodePrecondition, api.NotApplied)
	w.do("DELETE", "/v1/lists/none/sections/Dairy", "").problem(api.CodeNotFound, api.NotApplied)

	// Somebody changes the order and a to-do between the read and the write of a rename.
	w.node.set(func(g *groupState) {
		g.beforeWrite = func() {
			w.do("PATCH", "/v1/lists/shop", `{"sections":["Dairy","Bread","Fruit"]}`)
			w.do("PATCH", "/v1/lists/shop/entries/1", `{"section":"Bread"}`)
		}
	})
	w.do("PATCH", path+"Dairy", `{"name":"50% a/b?"}`).want(http.StatusOK, "")
	w.wantLayout("shop", "board[50% a/b?,Bread,Fruit] Milk:Bread Butter:50% a/b? Pears:Fruit Soap: Cod:Fish")
	w.do("DELETE", path+url.PathEscape("50% a/b?"), "").want(http.StatusNoContent, "")
	w.do("PATCH", "/v1/lists/shop", `{"sections":null,"view":"list"}`).want(http.StatusOK, "")
	w.wantLayout("shop", "[] Milk:Bread Butter: Pears:Fruit Soap: Cod:Fish")
}

func TestSectionLimits(t *testing.T) {
	w := newShop(t)
	names := func(n int) string {
		all := make([]string, n)
		for i := range all {
			all[i] = fmt.Sprintf("%02d%s", i, strings.Repeat("ä", 62))
		}
		text, _ := json.Marshal(all)
		return `{"sections":` + string(text) + `}`
	}
	for _, bad := range []string{`" a"`, `"a\nb"`, `".."`, `"` + strings.Repeat("ä", 65) + `"`} {
		w.do("PATCH", "/v1/lists/shop", `{"sections":[`+bad+`]}`).problem(api.CodeInvalid, api.NotApplied, "sections")
		w.do("PATCH", "/v1/lists/shop/sections/Dairy", `{"name":`+bad+`}`).problem(api.CodeInvalid, api.NotApplied, "name")
		w.do("PATCH", "/v1/lists/shop/entries/1", `{"section":`+bad+`}`).problem(api.CodeInvalid, api.NotApplied, "section")
	}
	for body, says := range map[string]string{names(51): "at most 50", `{"sections":["é","e\u0301"]}`: "twice", `{"sections":[""]}`: "empty", `{"view":"grid"}`: "list or board"} {
		w.do("PATCH", "/v1/lists/shop", body).problem(api.CodeInvalid, api.NotApplied, says)
	}
	w.do("PATCH", "/v1/lists/shop/sections/Dairy", `{"name":""}`).problem(api.CodeInvalid, api.NotApplied, "name")
	w.wantLayout("shop", shopLayout)
	w.do("PATCH", "/v1/lists/shop", names(50)).want(http.StatusOK, "")

	w.do("POST", "/v1/lists/big/import", "title,section\n"+strings.Repeat("x,A\n", 999)).want(http.StatusOK, "")
	w.undoAnswer(w.do("PATCH", "/v1/lists/big/sections/A", `{"name":"B"}`).want(http.StatusOK, ""))
	w.do("POST", "/v1/lists/big/entries", `{"title":"one more","section":"A"}`).want(http.StatusCreated, "")
	w.do("DELETE", "/v1/lists/big/sections/A", "").problem(api.CodeConflict, api.NotApplied, "more than 999")
}

func TestSectionFilters(t *testing.T) {
	w := newShop(t)
	w.do("POST", "/v1/lists/shop/entries", `{"title":"Oat milk","section":"Dairy free"}`).want(http.StatusCreated, "")
	for filter, want := range map[string]string{"section:dáiry": "Milk Butter", `section:"Dairy free"`: "Oat milk", "no:section": "Soap",
		"has:section & section!=Dairy": "Pears Cod Oat milk"} {
		var page api.Entries
		w.do("GET", "/v1/lists/shop/entries?filter="+url.QueryEscape(filter), "").want(http.StatusOK, "").decode(&page)
		var got []string
		for _, e := range page.Entries {
			got = append(got, e.Title)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s finds %q, want %s", filter, got, want)
		}
	}
}

func TestSectionSurvives(t *testing.T) {
	w := newShop(t)
	const milk = "/v1/lists/shop/entries/1"
	w.do("PATCH", milk, `{"uid":"milk"}`).want(http.StatusOK, "")
	w.do("PUT", milk, `{"title":"Milk","date":"2430-01-07","repeat":"FREQ=WEEKLY"}`).want(http.StatusOK, "")
	w.do("PATCH", milk, `{"done":true}`).want(http.StatusOK, "")
	for _, format := range []string{"ical", "todotxt", "taskwarrior"} {
		file := w.do("GET", "/v1/lists/shop/export?format="+format, "").body
		w.do("PATCH", milk, `{"title":"changed"}`)
		w.do("POST", "/v1/lists/shop/import?overwrite=true&format="+format, file).want(http.StatusOK, "")
	}
	w.do("DELETE", milk, "").want(http.StatusNoContent, "")
	w.do("POST", "/v1/lists/shop/trash/1/restore", "").want(http.StatusOK, "")
	w.do("POST", "/v1/lists", `{"name":"other","sections":["Dairy"]}`).want(http.StatusCreated, "")
	moved := w.do("POST", milk+"/move", `{"to":"other"}`)
	w.wantLayout("other", "[Dairy] Milk:Dairy")
	w.undoAnswer(moved)
	w.wantLayout("shop", shopLayout)
}

func TestSectionsInExports(t *testing.T) {
	w := newShop(t)
	w.do("PATCH", "/v1/lists/shop/sections/Fish", `{"name":"=1+1"}`).want(http.StatusOK, "")
	w.do("PATCH", "/v1/lists/shop", `{"sections":["Fruit","Empty","Dairy"]}`).want(http.StatusOK, "")
	const entries = " Milk:Dairy Butter:Dairy Pears:Fruit Soap: Cod:=1+1"
	export := func(format string) string { return w.do("GET", "/v1/lists/shop/export?format="+format, "").body }
	for format, want := range map[string]string{"json": "board[Fruit,Empty,Dairy,=1+1]", "csv": "[Dairy,Fruit,=1+1]"} {
		w.do("POST", "/v1/lists/"+format+"/import", export(format)).want(http.StatusOK, "")
		w.wantLayout(format, want+entries)
		if got := w.do("GET", "/v1/lists/"+format+"/entries", "").body; strings.Contains(got, "tags") {
			t.Errorf("the sections of todod's own %s became tags: %s", format, got)
		}
		if r := w.do("POST", "/v1/lists/shop/import", export(format)).report(); r.Rev != 0 {
			t.Errorf("its own %s changed the list: %+v", format, r)
		}
	}
	if csv := export("csv"); !strings.Contains(csv, ",'=1+1") {
		t.Errorf("a spreadsheet would run the name of a section:\n%s", csv)
	}
	other := newWorld(t)
	other.do("POST", "/v1/import", w.do("GET", "/v1/export", "").body).want(http.StatusOK, "")
	other.wantLayout("shop", "board[Fruit,Empty,Dairy,=1+1]"+entries)
}

const trelloBoard = `{"name":"Flat","shortLink":"x","lists":[{"id":"c","name":"Done","pos":30},{"id":"a","name":"To do","pos":10},
{"id":"b","name":"Doing","pos":20},{"id":"d","name":"Old","pos":5,"closed":true}],
"cards":[{"id":"1","name":"Paint","idList":"c","pos":1},{"id":"2","name":"Sand","idList":"a","pos":2}],
"checklists":[{"idCard":"2","checkItems":[{"id":"3","name":"Paper"}]}]}`

func TestImportsFillSections(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	long := strings.Repeat("x", todo.MaxSection)
	for list, c := range map[string]struct{ file, want, tag string }{
		"trello": {trelloBoard, "board[To do,Doing,Done] Sand:To do Paper: Paint:Done", "To-do"},
		"todoist": {"TYPE,CONTENT,INDENT\nmeta,view_style=board,\ntask,Loose,1\nsection,Soon,\ntask,Call,1\ntask,Number,2\nsection,Later,\n",
			"board[Soon,Later] Loose: Call:Soon Number:", "Soon"},
		"vikunja": {`[{"title":"P","buckets":[{"id":1,"title":"Late","position":9},{"id":2,"title":"Early","position":2}],
			"tasks":[{"id":1,"title":"A","bucket_id":1},{"id":2,"title":"B","bucket_id":2}]}]`, "[Early,Late] A:Late B:Early", "Late"},
		"markdown": {"- [ ] Keys\n# Car\n- [ ] Oil\n  - [ ] Filter\n# ..\n- [ ] Dots\n# " + long + "y\n- [ ] Long\n",
			"[Car," + long + "] Keys: Oil:Car Filter: Dots: Long:" + long, "Car"},
	} {
		path := "/v1/lists/" + list
		w.do("POST", path+"/import?dry_run=true", c.file).want(http.StatusOK, "")
		w.do("GET", path, "").problem(api.CodeNotFound, "")
		w.do("POST", path+"/import", c.file).want(http.StatusOK, "")
		w.wantLayout(list, c.want)
		if got := w.do("GET", path+"/entries", "").body; strings.Contains(got, `"`+c.tag+`"]`) || strings.Contains(got, `["`+c.tag+`"`) {
			t.Errorf("%s repeats the section as the tag %s: %s", list, c.tag, got)
		}
		if r := w.do("POST", path+"/import", c.file).report(); r.Rev != 0 {
			t.Errorf("a second import changed %s: %+v", list, r)
		}
	}
	// A to-do that has no section in the file keeps the one that it got since.
	w.do("PATCH", "/v1/lists/todoist/entries/1", `{"section":"Later"}`).want(http.StatusOK, "")
	w.do("POST", "/v1/lists/todoist/import", "TYPE,CONTENT,PRIORITY\ntask,Loose,1\n").want(http.StatusOK, "")
	w.wantLayout("todoist", "board[Soon,Later] Loose:Later Call:Soon Number:")

	// An existing list keeps its view and its order, and an undo of the import removes the new sections.
	w.do("POST", "/v1/lists", `{"name":"Flat","sections":["Done"]}`).want(http.StatusCreated, "")
	revs := w.do("POST", "/v1/import", trelloBoard).report().Revs
	w.wantLayout("Flat", "[Done,To do,Doing] Sand:To do Paper: Paint:Done")
	for i := range revs {
		w.do("POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, revs[len(revs)-1-i])).want(http.StatusOK, "")
	}
	w.wantLayout("Flat", "[Done]")

	many := "title,section\n"
	for i := range todo.MaxSections + 5 {
		many += fmt.Sprintf("x,S%d\n", i)
	}
	r := w.do("POST", "/v1/lists/many/import", many).report()
	if got := w.layout("many"); !strings.Contains(got, ",S49] x:S0") || !strings.HasSuffix(got, "x:S54") || !strings.Contains(fmt.Sprint(r.Remarks), "50 sections") {
		t.Errorf("want 50 listed sections, all to-dos in theirs, and a remark; got\n%s\n%q", got, r.Remarks)
	}
}

func TestImportOfSectionsAtVersion1(t *testing.T) {
	inHousehold(t, func(h *household) {
		imported := func() string {
			report := h.as("ann", "POST", "/v1/lists/flat/import", trelloBoard).want(http.StatusOK, "").body
			return report + h.as("ann", "GET", "/v1/lists/flat/entries", "").body + h.as("ann", "GET", "/v1/lists/flat", "").body
		}
		if got := imported(); strings.Contains(got, `"section":`) || !strings.Contains(got, `["To-do"]`) || !strings.Contains(got, "upgrade all nodes") {
			h.t.Errorf("at version 1: %s", got)
		}
		h.apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: 2}.Encode()})
		if got := imported(); !strings.Contains(got, `"section":"To do"`) || !strings.Contains(got, `"sections":["To do","Doing","Done"]`) {
			h.t.Errorf("at version 2: %s", got)
		}
	})
}
