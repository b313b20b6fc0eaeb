package transfer

import (
	"net/http"
	"testing"

	"todod/httpapi/internal/apitest"
)

func TestZIPOfAllListsHasTheSavedFilters(t *testing.T) {
	const calls, mine = `{"name":"Calls","filter":"#call"}`, `{"name":"Work","filter":"#mine"}`
	p := apitest.NewPeople(t, "ann", "eve", "tom")
	p.As("ann", "POST", "/v1/lists/home/entries", `{"title":"Milk"}`).Want(http.StatusCreated, "")
	p.As("ann", "PATCH", "/v1/preferences", `{"filters":[`+calls+`,{"name":"Work","filter":"#work"}]}`).Want(http.StatusOK, "")
	archive := p.As("ann", "GET", "/v1/export?format=zip", "").Want(http.StatusOK, "").Body
	setOwn := func() { p.As("eve", "PATCH", "/v1/preferences", `{"filters":[`+mine+`]}`).Want(http.StatusOK, "") }
	wantAfter := func(query, remark, filters string) {
		t.Helper()
		p.As("eve", "POST", "/v1/import"+query, archive).Want(http.StatusOK, "").Contains(remark)
		p.As("eve", "GET", "/v1/preferences", "").Contains(`"filters":[` + filters + `]`)
	}

	setOwn()
	wantAfter("?dry_run=true", "new saved filters", mine)
	wantAfter("", "new saved filters", mine+","+calls)
	setOwn()
	wantAfter("", "stay deleted", mine)
	wantAfter("?overwrite=true", "new saved filters", mine+","+calls)

	p.As("tom", "POST", "/v1/lists/one/import", archive).Contains("the saved filters were left out")
	p.As("tom", "GET", "/v1/preferences", "").Contains(`"filters":[]`)
}

func TestZIPOfOneListHasItsTitleColourAndSort(t *testing.T) {
	const title, colour, sort = `"title":"Our garden"`, `"colour":"#008000"`, `"sort":"priority"`
	home := apitest.NewWorld(t)
	home.Add("garden", "Weeds", "2431-01-01")
	home.Do("PATCH", "/v1/lists/garden", "{"+title+","+colour+","+sort+"}").Want(http.StatusOK, "")
	archive := home.Do("GET", "/v1/lists/garden/export?format=zip", "").Body

	for _, path := range []string{"/v1/import", "/v1/lists/garden/import"} {
		away := apitest.NewWorld(t)
		away.Do("POST", path, archive).Want(http.StatusOK, "")
		away.Do("GET", "/v1/lists/garden", "").Contains(title).Contains(colour).Contains(sort)
	}

	home.Do("POST", "/v1/lists/copy/import", archive).Want(http.StatusOK, "")
	home.Do("GET", "/v1/lists/copy", "").Contains(colour).Contains(sort).Omits(title)

	home.Add("existing", "Milk", "2431-01-01")
	home.Do("POST", "/v1/lists/existing/import", archive).Want(http.StatusOK, "")
	home.Do("GET", "/v1/lists/existing", "").Omits(colour)
}

func TestETagOfTheZIPChangesWithTheSavedFilters(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Add("home", "Milk", "")
	const zipOfAll = "/v1/export?format=zip"
	for _, filters := range []string{`[{"name":"Calls","filter":"#call"}]`, `[{"name":"Calls","filter":"#phone"}]`, `[]`} {
		cached := "If-None-Match: " + w.Do("GET", zipOfAll, "").Header.Get("ETag")
		w.Do("GET", zipOfAll, "", cached).Want(http.StatusNotModified, "")
		w.Do("PATCH", "/v1/preferences", `{"filters":`+filters+`}`).Want(http.StatusOK, "")
		w.Do("GET", zipOfAll, "", cached).Want(http.StatusOK, "")
	}
}
