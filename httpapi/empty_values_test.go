package httpapi

import (
	"errors"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

// A script's variable may be unset. That must not make a write reach further.
func TestWritesRefuseAnEmptySafeguard(t *testing.T) {
	t.Parallel()
	apitest.InHousehold(t, func(h *apitest.Household) {
		const put = `{"commands":[{"op":"put","list":"app","key":"mode","value":"new",`
		h.Must("ann", "PUT", "/v1/lists/app/values/mode", "old")
		for _, c := range []struct{ method, path, body, says string }{
			{"POST", "/v1/batch", put + `"if_match":""}]}`, "commands[0].if_match is empty"},
			{"POST", "/v1/batch", put + `"if_match":null}]}`, "commands[0].if_match is empty"},
			{"POST", "/v1/batch", put + `"if_none_match":""}]}`, "commands[0].if_none_match is empty"},
			{"POST", "/v1/batch", `{"commands":[{"op":"delete_list","list":"/app"}]}`, "must not be empty"},
			{"DELETE", "/v1/lists/app?owner=", "", "owner is empty"},
			{"DELETE", "/v1/lists/%2Fapp", "", "list"},
			{"DELETE", "/v1/lists/app?filter=", "", "filter"},
			{"PUT", "/v1/lists/app/values/mode?owner=", "new", "owner is empty"},
			{"POST", "/v1/lists/app/bulk", `{"op":"delete","filter":""}`, "filter"},
			{"POST", "/v1/feeds", `{"name":"a","filter":""}`, "filter is empty"},
			{"POST", "/v1/feeds", `{"name":"a","filter":" "}`, "filter is empty"},
			{"POST", "/v1/feeds", `{"name":"a","lists":[]}`, "leave it out"},
			{"POST", "/v1/tokens", `{"name":"a","lists":[]}`, "leave it out"},
		} {
			h.As("ann", c.method, c.path, c.body).Problem(api.CodeInvalid, "not_applied", c.says)
		}

		h.As("ann", "GET", "/v1/lists/app/values/mode?owner=", "").Want(200, "").Contains("old")
		h.As("ann", "POST", "/v1/batch", put+`"if_match":"*"}]}`).Want(200, "")
		h.Must("ann", "POST", "/v1/feeds", `{"name":"all"}`)
	})
}

func TestOnlyNilListsMeanAllInGo(t *testing.T) {
	t.Parallel()
	p := apitest.NewPeople(t, "ann")
	c, err := api.NewClient([]string{p.Addr}, api.Options{Tokens: map[string]string{p.Addr: p.Secrets["ann"]}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	for _, lists := range [][]string{nil, {}} {
		_, tokenErr := c.NewToken(t.Context(), api.NewCredential{Name: "a", Lists: lists})
		_, feedErr := c.MakeFeed(t.Context(), api.NewFeed{Name: "a", Lists: lists})
		for _, err := range []error{tokenErr, feedErr} {
			if lists == nil && err != nil || lists != nil && !errors.Is(err, api.CodeInvalid) {
				t.Errorf("the lists %#v gave the error %v, want a refusal of empty lists only", lists, err)
			}
		}
	}
}
