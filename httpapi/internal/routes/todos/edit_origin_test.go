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

func TestSendingBackKeepsAKeyThatWasMadeAgain(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	stale := readThenEdit(w)
	w.Do("DELETE", loginByKey, "").Want(204, "")
	w.Node.Now += 1000
	w.Do("PUT", loginByKey, `{"title":"Login","notes":"again"}`).Want(201, "")

	for _, path := range []string{loginByKey, "/v1/lists/work/entries/2"} {
		w.Do("PUT", path, stale).Problem(api.CodePrecondition, "not_applied", "read it again")
	}
	w.Do("GET", loginByKey, "").Contains(`"notes":"again"`)
}

func TestSendingBackKeepsAnEditAfterARestore(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		read := h.Must("ann", "PUT", loginByKey, `{"title":"Login"}`).Body
		h.Restore(h.Must("ada", "GET", "/v1/backup", "").Body)
		fresh := h.Must("ann", "PATCH", loginByKey, `{"notes":"later"}`).Body

		h.As("ann", "PUT", loginByKey, read).Problem(api.CodePrecondition, "not_applied", "read it again")
		h.As("ann", "PUT", loginByKey, fresh).Want(200, "").Contains(`"notes":"later"`)
	})
}

func TestSendingBackRefusesAnEditedDueOrList(t *testing.T) {
	t.Parallel()
	const due = `"due":"2431-03-04T09:00:00+01:00"`
	w := apitest.NewWorld(t)
	w.Add("home", "Milk", "2431-01-01")
	w.Node.Now += 1000
	w.Do("PUT", loginByKey, `{"title":"Login","date":"2431-03-04","time":"09:00","tz":"Europe/Berlin"}`).Want(201, "")
	send := func(old, edited string, header ...string) *apitest.Answer {
		read := w.Do("GET", loginByKey, "").Contains(old).Body
		return w.Do("PUT", loginByKey, strings.ReplaceAll(read, old, edited), header...)
	}

	send(due, `"due":"2431-05-06"`).Problem(api.CodeInvalid, "not_applied", "set date, time and tz")
	send(due, `"due":null`, "If-Match: *").Problem(api.CodeInvalid, "not_applied", "set date, time and tz")
	send(`"list":"work"`, `"list":"home"`).Problem(api.CodeInvalid, "not_applied", "/move")
	send(`"list":"work"`, `"list":"new"`).Problem(api.CodeInvalid, "not_applied", "/move")

	send(due, `"due":"2431-03-04T08:00:00Z"`).Want(200, "").Contains(due)
	send("2431-03-04", "2431-03-05").Want(200, "").Contains(`"due":"2431-03-05T09:00`)
	send(`"date":"2431-03-05"`, `"date":"2431-03-06"`).Want(200, "").Contains(`"due":"2431-03-06T09:00`)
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
		"onto another cluster, twice": func(w *apitest.World, stale string) *apitest.Answer {
			stale = strings.NewReplacer(`"etag":"`, `"etag":"1`, `"created":"2`, `"created":"1`).Replace(stale)
			w.Do("PUT", loginByKey, stale).Want(200, "")
			return w.Do("PUT", loginByKey, stale)
		},
		"from a deleted list, twice": func(w *apitest.World, stale string) *apitest.Answer {
			w.Do("DELETE", "/v1/lists/work", "").Want(204, "")
			w.Node.Now += 1000
			w.Do("PUT", "/v1/lists/staging/keys/login", stale).Want(201, "")
			return w.Do("PUT", "/v1/lists/staging/keys/login", stale)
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

// The body still has the old name of the list, which nobody has edited.
func TestReadIsSentBackAfterARename(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	w.Post("shop", `{"title":"Milk"}`)
	w.Post("work", `{"title":"Report"}`)
	read := w.Do("GET", "/v1/lists/shop/entries/1", "").Want(200, "").Body
	w.Do("PATCH", "/v1/lists/shop", `{"name":"market"}`).Want(200, "")
	const path = "/v1/lists/market/entries/1"

	w.Do("PUT", path, strings.Replace(read, `"list":"shop"`, `"list":"work"`, 1)).Problem(api.CodeInvalid, "not_applied", "read-only")
	w.Do("PUT", path, strings.Replace(read, "Milk", "Oat milk", 1)).Want(200, "")
	w.Do("PUT", path, read).Problem(api.CodePrecondition, "not_applied", "has changed")
	if got := w.Entry(path).Title; got != "Oat milk" {
		t.Errorf("the title is %q, want Oat milk", got)
	}
}

// The owner's name of a list has no owner in it, and nobody has edited it.
func TestGuestSendsBackWhatTheOwnerRead(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		h.Must("ann", "POST", "/v1/lists/l/entries", `{"title":"Milk"}`)
		h.Must("ann", "POST", "/v1/lists/private/entries", `{"title":"Present"}`)
		h.Script("share l")
		const path = sharedL + "/entries/1"
		readAsOwner := func() string { return h.Must("ann", "GET", "/v1/lists/l/entries/1", "").Body }

		read := readAsOwner()
		moved := strings.Replace(read, `"list":"l"`, `"list":"private"`, 1)
		h.As("bob", "PUT", path, moved).Problem(api.CodeInvalid, "not_applied", "/move")
		h.As("bob", "PUT", path, strings.Replace(read, "Milk", "Oat milk", 1)).Want(200, "").Contains("Oat milk")
		h.As("bob", "PUT", path, read).Problem(api.CodePrecondition, "not_applied", "has changed")

		// Now the name may mean a move to the guest's own list.
		h.Must("bob", "POST", "/v1/lists", `{"name":"l"}`)
		h.As("bob", "PUT", path, readAsOwner()).Problem(api.CodeInvalid, "not_applied", "/move")
	})
}
