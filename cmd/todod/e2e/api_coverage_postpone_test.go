package e2e_test

import (
	"fmt"

	"todod/httpapi/api"
)

// postponing moves one occurrence and a whole series by each route that can, with the headers of a change that has waited.
func (d *day) postponing() {
	list, entry := d.list("rent"), d.path("rent", "/entries/1")
	d.send(201, "POST", entriesPath(list), `{"title":"Rent","date":"2430-01-20","repeat":"FREQ=MONTHLY"}`)
	id := decoded[api.List](d.walk, d.sendOK("GET", d.path("rent"), "", "Prefer", "list-ids")).ID
	d.send(401, "DELETE", entry, "", "Todod-Person", "somebody")
	d.send(404, "DELETE", entry, "", "Todod-Lists", "1")

	month, regular := 1, 20
	for _, route := range []struct{ method, path, body string }{
		{"PATCH", entry, `{"date":%q}`},
		{"POST", "/v1/batch", `{"commands":[{"op":"patch","list":"` + list + `","id":1,"date":%q}]}`},
		{"POST", d.path("rent", "/bulk"), `{"filter":"Rent","op":"patch","date":%q}`},
	} {
		for _, scope := range []string{api.ScopeOccurrence, api.ScopeSeries} {
			body := fmt.Sprintf(route.body, fmt.Sprintf("2430-%02d-%d", month, regular+1))
			d.sendOK(route.method, route.path+"?scope="+scope, body, "Todod-Lists", id)
			month++
			if scope == api.ScopeSeries {
				regular++
			}
			got := decoded[api.Entry](d.walk, d.sendOK("PATCH", entry, `{"done":true}`)).Date
			if want := fmt.Sprintf("2430-%02d-%d", month, regular); got != want {
				d.t.Errorf("after %s with the scope %s the rent is next due on %s, want %s", route.path, scope, got, want)
			}
		}
	}
	d.send(204, "DELETE", d.path("rent", "?purge=true"), "")
}
