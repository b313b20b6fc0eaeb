package values

import (
	"fmt"
	"strings"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

func TestValueComesAsJSONOnRequest(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	const asJSON = "application/json"
	for key, value := range map[string]string{"small": `[{"a":1}]`, "large": `"` + strings.Repeat("x", 20_000) + `"`, "text": "10.0.0.7"} {
		w.Do("PUT", apitest.ValueAt(key), value).Want(201, "")
	}

	for _, c := range []struct{ key, accept, want string }{
		{"small", asJSON, asJSON},
		{"small", "Application/JSON; charset=utf-8, text/plain, */*", asJSON},
		{"small", "text/plain;q=0.5, application/json;q=0.9", asJSON},
		{"small", "text/plain, application/json; q=0.9", apitest.PlainText},
		{"small", "application/json;q=0", apitest.PlainText},
		{"small", "*/*", apitest.PlainText},
		{"large", asJSON, asJSON},
		{"large", "*/*", "application/octet-stream"},
		{"text", asJSON, apitest.PlainText},
	} {
		got := w.Do("GET", apitest.ValueAt(c.key), "", "Accept: "+c.accept).Want(200, "").Has("Vary", "Accept-Encoding, Accept")
		if mediaType := got.Header.Get("Content-Type"); mediaType != c.want {
			t.Errorf("%s came as %s for %q, want %s", c.key, mediaType, c.accept, c.want)
		}
	}
}

func TestHistoryBeginsWithThePresentValueOfABusyKey(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	for i := range 30 {
		put := fmt.Sprintf(`{"op":"put","list":"app","key":"k","value":"v%d"}`, i)
		w.Do("POST", "/v1/batch", apitest.BatchOf(put), "Prefer: return=minimal").Want(204, "")
	}

	var whole api.History
	w.Do("GET", "/v1/lists/app/entries/1/history", "").Contains(`"v29"`).Decode(&whole)
	cursor := ""
	for i, want := range whole.Changes {
		page, _, err := w.GoClient().History(t.Context(), "app", 1, 1, cursor, api.ReadOptions{})
		if err != nil || len(page.Changes) != 1 || page.Changes[0].Rev != want.Rev {
			t.Fatalf("page %d has %+v and %v, want only the rev %d", i, page.Changes, err, want.Rev)
		}
		cursor = page.Next
	}
	if whole.Changes[0].Rev != 30 || cursor != "" {
		t.Errorf("the history begins with rev %d and ends with the cursor %q, want 30 and none", whole.Changes[0].Rev, cursor)
	}
}
