package httpapi

import (
	"strings"
	"testing"

	"todod/httpapi/api"
)

// All callers share the cache of a search, and each finds only what their rights allow at that moment.
func TestCachedSearchKeepsToRights(t *testing.T) {
	t.Parallel()
	inHousehold(t, func(h *household) {
		h.upgrade()
		adds := strings.Repeat(`{"op":"add","list":"home","title":"Bread"},`, 99)
		h.must("ann", "POST", "/v1/batch", `{"commands":[`+adds+`{"op":"add","list":"home","title":"Present"}]}`)
		h.token("scoped", "ann", "work")

		want := func(who, word, lists string) {
			h.t.Helper()
			var found api.Search
			h.must(who, "GET", "/v1/search?q="+word, "").decode(&found)
			var got []string
			for _, e := range found.Entries {
				got = append(got, e.List)
			}
			if strings.Join(got, " ") != lists {
				h.t.Errorf("%s finds %s in %q, want %q", who, word, got, lists)
			}
		}
		want("ann", "present", "home")
		want("bob", "present", "")
		want("bob", "presnet", "")
		want("scoped", "present", "")

		h.must("ann", "PUT", "/v1/lists/home/shares/bob", `{"may":"write"}`)
		want("bob", "present", "ann/home")
		h.must("ann", "PATCH", "/v1/lists/home/entries/1", `{"title":"Candles"}`)
		want("bob", "candles", "ann/home")
		h.must("bob", "POST", "/v1/lists/ann%2Fhome/entries/2/comments", `{"text":"With raisins"}`)
		want("ann", "raisins", "home")
		h.must("bob", "DELETE", "/v1/lists/ann%2Fhome/entries/2/comments/1", "")
		want("ann", "raisins", "")

		h.must("ann", "DELETE", "/v1/lists/home/shares/bob", "")
		h.must("ann", "PATCH", "/v1/lists/home", `{"name":"house"}`)
		want("bob", "present", "")
		want("ann", "present", "house")
	})
}
