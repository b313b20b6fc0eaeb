package values

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/api/kv"
	"todod/httpapi/internal/apitest"
)

// worldWithEachKindOfKey has a value, a key with a lifetime, a person's to-do, and the done step of an open repeat under p/.
func worldWithEachKindOfKey(t *testing.T) *apitest.World {
	w := apitest.NewWorld(t)
	w.Do("POST", "/v1/lists/app/entries", `{"title":"Chores","date":"2040-01-02","repeat":"FREQ=WEEKLY"}`).Want(201, "")
	w.Do("PUT", "/v1/lists/app/keys/p/step", `{"title":"Sweep","parent":1,"done":true}`).Want(201, "")
	w.Do("PUT", "/v1/lists/app/keys/p/dated", `{"title":"Renew it","date":"2040-01-02"}`).Want(201, "")
	w.Do("PUT", apitest.ValueAt("p/plain"), "secret").Want(201, "")
	w.Do("PUT", apitest.ValueAt("p/lock")+"?ttl=900", "").Want(201, "")
	return w
}

func TestRouteAndStoreDeleteAPrefixAlike(t *testing.T) {
	t.Parallel()
	byRoute, byStore := worldWithEachKindOfKey(t), worldWithEachKindOfKey(t)
	byRoute.Do("DELETE", apitest.AppValues+"?prefix=p/&purge=true", "").Want(200, "").Contains(`"kept":[2]`)
	if err := kv.New(byStore.GoClient(), "app").DeletePrefix(t.Context(), "p/"); err == nil {
		t.Error("DeletePrefix did not report the key that it kept")
	}

	for _, w := range []*apitest.World{byRoute, byStore} {
		wantKeysOfValues(w, "", []string{"p/step"})
		w.Do("GET", "/v1/lists/app/trash", "").Contains("Renew it").Omits("p/plain")
		w.Do("GET", "/v1/lists/app/trash", "").Omits("p/lock")
		w.Do("GET", "/v1/lists/app/activity", "").Contains("p/plain").Contains("p/lock").Omits("secret")
	}
}

func TestPartSaysWhatBecomesOfEachKey(t *testing.T) {
	t.Parallel()
	w := worldWithEachKindOfKey(t)
	const path = apitest.AppValues + "?prefix=p/&after=&purge=true"
	w.Do("DELETE", path+"&dry_run=true", "").Contains(
		`"part":{"deleted":["p/dated","p/lock","p/plain"],"trashed":["p/dated"],"ended":["p/lock"],"kept":["p/step"],`)
	w.WantWrites(5)
	w.Do("DELETE", path+"&as_of=3", "").Contains(`"deleted":["p/dated"]`).Contains(`"changed":["p/lock","p/plain"]`)
	wantKeysOfValues(w, "", []string{"p/lock", "p/plain", "p/step"})
}

// The retry of a part must neither delete the next part under the same idempotency key, nor skip it.
func TestRetriedPartLeadsToTheRest(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	puts := make([]string, 1000)
	for i := range puts {
		puts[i] = fmt.Sprintf(`{"op":"put","list":"app","key":"p/%03d","value":"v"}`, i)
	}
	w.Do("POST", "/v1/batch", apitest.BatchOf(puts...), "Prefer: return=minimal").Want(204, "")
	w.Do("PUT", apitest.ValueAt("p/last"), "v").Want(201, "")

	const path, retry = apitest.AppValues + "?prefix=p/&after=", "Idempotency-Key: 0123456789abcdef"
	var retried, rest api.BulkResult
	w.Do("DELETE", path, "", retry).Want(200, "").Contains(`"more":true`)
	w.Do("DELETE", path, "", retry).Has("Idempotency-Replayed", "true").Decode(&retried)
	wantKeysOfValues(w, "", []string{"p/last"})

	w.Do("DELETE", path+retried.Part.After, "").Decode(&rest)
	if !retried.Part.More || rest.Part.More || !slices.Equal(rest.Part.Deleted, []string{"p/last"}) {
		t.Errorf("the retry has more: %t, and then came %+v; want true and the last key", retried.Part.More, rest.Part)
	}
}

// RFC 7240, section 2: an empty value equals none, and any preference may have parameters.
func TestConditionInPreferIsObeyedOrRefused(t *testing.T) {
	t.Parallel()
	w := worldWithEachKindOfKey(t)
	purge := apitest.BatchOf(`{"op":"delete","list":"app","key":"p/dated","purge":true}`)
	for _, form := range []string{`trash-todos=""`, "trash-todos; a=b", "wait=9, Trash-Todos=true"} {
		w.Do("POST", "/v1/batch", purge, "Prefer: "+form).Want(200, "")
		w.Do("POST", "/v1/batch", apitest.BatchOf(`{"op":"restore","list":"app","id":3}`)).Want(200, "")
	}

	for _, rev := range []string{`="7.3"`, "=0", "=", ""} {
		w.Do("POST", "/v1/batch", purge, "Prefer: subtasks-as-of"+rev).Problem(api.CodeInvalid, "not_applied", "subtasks-as-of")
	}
	for _, condition := range []string{"trash-todos", "subtasks-as-of=1"} {
		w.Do("DELETE", apitest.ValueAt("p/dated")+"?purge=true", "", "Prefer: "+condition).Want(400, "")
		w.Do("POST", "/v1/lists/app/bulk", `{"filter":"open","op":"delete"}`, "Prefer: "+condition).Want(400, "")
	}
	w.Do("GET", apitest.ValueAt("p/dated"), "").Want(200, "")
}

func TestDeleteSaysThatALifetimeSkipsTheTrash(t *testing.T) {
	for version, trashed := range map[uint64]bool{10: true, 11: false} {
		apitest.InOldHousehold(t, version, func(h *apitest.Household) {
			h.As("ann", "PUT", apitest.ValueAt("k")+"?ttl=900", "up").Want(201, "")
			note := h.As("ann", "DELETE", apitest.ValueAt("k"), "").Want(204, "").Header.Get("Todod-Note")
			inTrash := strings.Contains(h.As("ann", "GET", "/v1/lists/app/trash", "").Body, `"uid":"k"`)
			if inTrash != trashed || strings.Contains(note, "permanently") == trashed {
				t.Errorf("at version %d, the key is in the trash: %t, and the note is %q", version, inTrash, note)
			}
		})
	}
}
