package values

import (
	"errors"
	"strings"
	"testing"

	"todod/fsm"
	"todod/httpapi/api/kv"
	"todod/httpapi/internal/apitest"
)

// storeRequests returns one request of each kind that a key-value client sends to a list.
func storeRequests(list string) [][3]string {
	path := "/v1/lists/" + strings.ReplaceAll(list, "/", "%2F")
	step := func(fields string) string { return apitest.BatchOf(`{"list":"` + list + `",` + fields + `}`) }
	return [][3]string{
		{"GET", path + "/values/k", ""},
		{"GET", path + "/values?prefix=k", ""},
		{"GET", path + "/values?key=k", ""},
		{"GET", path + "/watch?follow=false", ""},
		{"PUT", path + "/values/k", "new"},
		{"DELETE", path + "/values/k", ""},
		{"DELETE", path + "/values?prefix=k", ""},
		{"DELETE", path + "/values?prefix=k&dry_run=true", ""},
		{"POST", "/v1/batch", step(`"op":"delete","key":"k","missing_ok":true`)},
		{"POST", "/v1/batch", step(`"op":"check","key":"k","if_none_match":"*"`)},
		{"POST", "/v1/batch", step(`"op":"check","id":1,"if_match":"*"`)},
	}
}

func TestListOutOfReachIsNoMissingKey(t *testing.T) {
	p := apitest.NewPeople(t, "ann", "eve")
	p.As("ann", "PUT", apitest.ValueAt("k"), "v").Want(201, "")
	p.As("ann", "PUT", "/v1/lists/app/shares/eve", `{"may":"write"}`)
	wantRefusals := func(who, list string, status int, says string) {
		t.Helper()
		for _, r := range storeRequests(list) {
			p.As(who, r[0], r[1], r[2]).Want(status, "").Contains(says)
		}
	}

	p.As("ann", "PATCH", "/v1/lists/app", `{"name":"billing"}`).Want(200, "")
	wantRefusals("ann", "app", 409, `called \"billing\" now`)
	wantRefusals("eve", "ann/app", 409, `"reason":"list_renamed"`)
	p.As("ann", "PUT", apitest.ValueAt("k"), "new").Contains("POST /v1/lists")

	p.As("ann", "PATCH", "/v1/lists/billing", `{"name":"app"}`).Want(200, "")
	p.As("eve", "GET", "/v1/lists/ann%2Fapp/values/k", "").Want(200, "v")

	p.As("ann", "DELETE", "/v1/lists/app/shares/eve", "").Want(204, "")
	for _, list := range []string{"ann/app", "ann/billing", "ann/unused", "nobody/app"} {
		wantRefusals("eve", list, 403, `"reason":"no_access"`)
	}

	p.As("ann", "DELETE", "/v1/lists/app", "").Want(204, "")
	for _, list := range []string{"app", "billing", "unused"} {
		p.As("ann", "GET", "/v1/lists/"+list+"/values", "").Want(200, "").Contains(`"values":[]`)
		p.As("ann", "GET", "/v1/lists/"+list+"/values/k", "").Want(404, "")
	}
}

// The new name has words that once were replaced in errors.
func TestStoreNamesARenameAndKeepsItsCopy(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	store := kv.New(w.GoClient(), "app")
	w.Do("PUT", apitest.ValueAt("k"), "v").Want(201, "")
	wantRenamed := func(call string, err error) {
		t.Helper()
		if err == nil || errors.Is(err, kv.ErrNotFound) || !strings.Contains(err.Error(), `called "sentry-guide" now`) {
			t.Errorf("%s gave %v, want an error that names the rename", call, err)
		}
	}

	isRenamed := false
	for state, err := range store.Follow(t.Context(), "") {
		if state.Values["k"] != "v" {
			t.Fatalf("Follow gave %v and %v, want the key k", state.Values, err)
		}
		if isRenamed {
			wantRenamed("Follow", err)
			break
		}
		w.Do("PATCH", "/v1/lists/app", `{"name":"sentry-guide"}`).Want(200, "")
		isRenamed = true
	}

	_, _, err := store.Get(t.Context(), "k")
	wantRenamed("Get", err)
	wantRenamed("Put", store.Put(t.Context(), "k", "new"))
	wantRenamed("Delete", store.Delete(t.Context(), "k"))
	wantRenamed("DeletePrefix", store.DeletePrefix(t.Context(), "k"))
}

func TestTokenLearnsOfARenameOnlyIfItReadsTheList(t *testing.T) {
	p := apitest.NewPeople(t, "ann")
	p.As("ann", "PUT", apitest.ValueAt("k"), "v").Want(201, "")
	p.Token("covers", "ann", fsm.Credential{Lists: []string{"app"}})
	p.Token("other", "ann", fsm.Credential{Lists: []string{"home"}})
	p.As("ann", "PATCH", "/v1/lists/app", `{"name":"billing"}`).Want(200, "")
	p.Token("former", "ann", fsm.Credential{Lists: []string{"app"}})

	for _, r := range storeRequests("app") {
		p.As("covers", r[0], r[1], r[2]).Want(409, "").Contains(`called \"billing\" now`)
		p.As("other", r[0], r[1], r[2]).Want(403, "").Contains(`"reason":"no_access"`)
		p.As("former", r[0], r[1], r[2]).Want(403, "").Contains(`"reason":"no_access"`)
	}
}
