package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"todod/httpapi/api"
)

func TestOnePersonCannotTakeAllTransfers(t *testing.T) {
	p := newPeople(t, "ann", "bob", "eve")
	p.list("l")
	for range maxTransfers {
		p.srv.transfers.enter(p.ids["ann"])
	}
	p.as("ann", "GET", "/v1/lists/l/export?format=csv", "").problem(api.CodeOverloaded, "", "too many imports")
	p.as("bob", "GET", "/v1/lists/ann%2Fl/export?format=csv", "").want(200, "")
}

func largeImport(rows int, notes string) string {
	var file strings.Builder
	file.WriteString("uid,title,notes\n")
	for i := range rows {
		fmt.Fprintf(&file, "u%d,todo,%s\n", i, notes)
	}
	return file.String()
}

// A small file may change more bytes than one command may.
func TestImportIsSplitAtTheByteBound(t *testing.T) {
	w := newWorld(t)
	w.do("POST", "/v1/lists/l/import?format=csv", largeImport(200, strings.Repeat("n", 16_000))).want(200, "")
	w.do("POST", "/v1/lists/l/bulk", `{"filter":"todo","op":"patch","done":true}`).problem(api.CodeConflict, "not_applied", "2 MiB")
	w.do("POST", "/v1/lists/l/import?format=csv", largeImport(200, "short")).want(200, "")
	if got := strings.Count(w.do("GET", "/v1/lists/l/entries?limit=1000", "").body, `"notes":"short"`); got != 200 {
		t.Errorf("%d of 200 to-dos were changed", got)
	}
}

func TestQuotaOverHTTP(t *testing.T) {
	p := newPeople(t, "ann", "bob", "eve")
	p.as("bob", "POST", "/v1/lists/l/import?format=csv", largeImport(70, strings.Repeat("n", 16_000))).want(200, "")
	p.as("ann", "GET", "/v1/cluster/settings", "").want(200, `{"trash_days":30,"events_mib":128,"quota_mib":2048}`)
	p.as("ann", "PATCH", "/v1/cluster/settings", `{"quota_mib":1}`).want(200, "")
	p.as("bob", "POST", "/v1/lists/l/entries", `{"title":"x"}`).problem(api.CodeConflict, "not_applied", "storage quota")
	p.as("bob", "PATCH", "/v1/lists/l/entries/1", `{"done":true}`).want(200, "")
	for who, sees := range map[string]bool{"ann": true, "bob": true, "eve": false} {
		if body := p.as(who, "GET", "/v1/people", "").body; strings.Contains(body, `"used_bytes":11`) != sees { // 70 times 16,000 and a little
			t.Errorf("%s gets %s", who, body)
		}
	}
}
