package todos

import (
	"strings"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

const (
	loginByKey = "/v1/lists/work/keys/login"
	loginByID  = "/v1/lists/work/entries/1"
)

// readThenEdit returns a body that was read and given a priority. Somebody has added notes to its to-do since.
func readThenEdit(w *apitest.World) string {
	w.Do("PUT", loginByKey, `{"title":"Login"}`).Want(201, "")
	read := w.Do("GET", loginByKey, "").Want(200, "").Body
	w.Do("PATCH", loginByKey, `{"title":"Fix login","notes":"later"}`).Want(200, "")
	return strings.Replace(read, `"title"`, `"priority":1,"title"`, 1)
}

func TestSendingBackKeepsALaterEdit(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	stale := readThenEdit(w)
	for _, path := range []string{loginByKey, loginByID} {
		for _, method := range []string{"PUT", "PATCH"} {
			w.Do(method, path, stale).Problem(api.CodePrecondition, "not_applied", "read it again", "leave out etag")
		}
	}
	w.Do("PATCH", "/v1/lists/work", `{"name":"job"}`).Want(200, "")
	w.Do("PUT", "/v1/lists/job/keys/login", stale).Problem(api.CodePrecondition, "not_applied", "read it again")
	w.Do("GET", "/v1/lists/job/keys/login", "").Contains(`"notes":"later"`).Omits("priority")
}

func TestETagInTheBodyGuardsNothingElse(t *testing.T) {
	t.Parallel()
	for name, send := range map[string]func(w *apitest.World, stale string) *apitest.Answer{
		"without etag": func(w *apitest.World, stale string) *apitest.Answer {
			field := `"etag":"` + apitest.Between(stale, `"etag":"`, `"`) + `"`
			return w.Do("PUT", loginByKey, strings.Replace(stale, field, `"ttl":1`, 1))
		},
		"with If-Match": func(w *apitest.World, stale string) *apitest.Answer {
			return w.Do("PUT", loginByKey, stale, "If-Match: *")
		},
		"from another epoch": func(w *apitest.World, stale string) *apitest.Answer {
			return w.Do("PUT", loginByKey, strings.Replace(stale, `"etag":"`, `"etag":"1`, 1))
		},
		"onto another to-do": func(w *apitest.World, stale string) *apitest.Answer {
			w.Do("PUT", "/v1/lists/work/keys/other", `{"title":"Other"}`).Want(201, "")
			return w.Do("PUT", "/v1/lists/work/keys/other", strings.Replace(stale, `"uid":"login"`, `"uid":"other"`, 1))
		},
		"onto the same id of another list": func(w *apitest.World, stale string) *apitest.Answer {
			w.Do("PUT", "/v1/lists/staging/keys/login", `{"title":"Old"}`).Want(201, "").Contains(`"id":1,`)
			return w.Do("PUT", "/v1/lists/staging/keys/login", stale)
		},
		"after a deletion": func(w *apitest.World, stale string) *apitest.Answer {
			w.Do("DELETE", loginByKey, "").Want(204, "")
			return w.Do("PUT", loginByKey, stale)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := apitest.NewWorld(t)
			send(w, readThenEdit(w)).Contains(`"priority":1`).Contains(`"title":"Login"`)
		})
	}
}

// The first attempt has a condition. The retry would have none, because the to-do is gone.
func TestRetryOfSendingBackIsReplayed(t *testing.T) {
	t.Parallel()
	const key = "Idempotency-Key: 0123456789abcdef"
	w := apitest.NewWorld(t)
	read := w.Do("PUT", loginByKey, `{"title":"Login"}`).Want(201, "").Body
	edited := strings.Replace(read, "Login", "Fix login", 1)
	w.Do("PUT", loginByKey, edited, key).Want(200, "")
	w.Do("DELETE", loginByKey, "").Want(204, "")

	w.Do("PUT", loginByKey, edited, key).Want(200, "").Has("Idempotency-Replayed", "true")
	w.Do("PUT", loginByKey, read, key).Want(422, "")
	w.Do("GET", loginByKey, "").Want(404, "")
}
