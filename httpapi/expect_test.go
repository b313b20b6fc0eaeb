package httpapi

import (
	"strings"
	"testing"

	"todod/httpapi/api"
)

func TestRequestForAnotherPerson(t *testing.T) {
	t.Parallel()
	p := newPeople(t, "ann", "eve")
	p.as("eve", "POST", "/v1/lists/home/entries", `{"title":"Diary"}`, "Todod-Person: "+p.ids["eve"]).want(201, "")
	for _, request := range []string{"DELETE /v1/lists/home/entries/1", "GET /v1/lists", "DELETE /v1/session"} {
		method, path, _ := strings.Cut(request, " ")
		p.as("eve", method, path, "", "Todod-Person: "+p.ids["ann"]).want(401, "")
	}
	p.as("eve", "GET", "/v1/lists/home/entries/1", "").want(200, "")
}

func TestWriteForAnotherList(t *testing.T) {
	t.Parallel()
	p := newPeople(t, "ann", "eve")
	idOf := func(person, list string) string {
		var l api.List
		p.as(person, "GET", "/v1/lists/"+list, "", "Prefer: wait=5, list-ids").want(200, "").decode(&l)
		return l.ID
	}
	const milk, key = `{"title":"Milk"}`, "Idempotency-Key: 0123456789abcdef"
	p.as("ann", "PUT", "/v1/lists/shop/shares/eve", `{"may":"write"}`).want(204, "")
	id := idOf("ann", "shop")
	meant := "Todod-Lists: " + id
	p.as("ann", "POST", "/v1/lists/shop/entries", milk, meant, key).want(201, "")
	p.as("ann", "PATCH", "/v1/lists/shop", `{"name":"food"}`, meant).want(200, "")
	if got := idOf("eve", "ann%2Ffood"); got != id || id == "" {
		t.Errorf("the id was %q, and is %q for a guest after the rename", id, got)
	}

	p.as("ann", "POST", "/v1/lists/shop/entries", milk, meant, key).want(201, "").has("Idempotency-Replayed", "true")
	p.as("ann", "POST", "/v1/lists/shop/entries", milk, meant).problem(api.CodeNotFound, "not_applied", `it is called "food" now`)
	p.as("ann", "GET", "/v1/lists/shop", "").want(404, "")
	p.as("ann", "POST", "/v1/lists/shop/entries", milk).want(201, "") // a new list under the old name
	p.as("ann", "POST", "/v1/lists/shop/entries", milk, meant).want(404, "")

	const move = `{"commands":[{"op":"move","list":"food","id":1,"to":"shop"}]}`
	p.as("ann", "POST", "/v1/batch", move, meant).want(404, "")
	p.as("ann", "POST", "/v1/batch", move, meant+", "+idOf("ann", "shop")).want(200, "")
	p.as("eve", "POST", "/v1/lists/ann%2Ffood/entries", milk, meant).want(201, "")
	for _, bad := range []string{"", "0", "xyz", id + ",", strings.Repeat(id+",", 100) + id} {
		p.as("ann", "POST", "/v1/lists/food/entries", milk, "Todod-Lists: "+bad).want(400, "")
	}
}
