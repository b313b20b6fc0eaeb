package httpapi

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"todod/httpapi/api"
)

// batchOf returns the body of a batch.
func batchOf(commands ...string) string { return `{"commands":[` + strings.Join(commands, ",") + `]}` }

// results returns the results of a batch that succeeded.
func (a *answer) results() []api.BatchChange {
	a.t.Helper()
	var res api.BatchResult
	a.want(200, "").decode(&res)
	return res.Results
}

func TestPatchCreatesOrChangesOnlyItsFields(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const key, create = workKeys + "h", workKeys + "h?create=true"
	w.do("PATCH", create, `{"done":true}`).problem(api.CodeNotFound, "not_applied")
	w.do("PATCH", key+"?create=false", `{"title":"h"}`).problem(api.CodeNotFound, "not_applied")
	w.do("PATCH", create, `{"title":"h"}`, "If-Match: *").problem(api.CodePrecondition, "not_applied")
	w.do("PATCH", create, `{"title":"h","time":"09:00"}`).problem(api.CodeConflict, "not_applied", "date")
	w.do("GET", "/v1/lists/work", "").want(404, "")

	made := w.do("PATCH", create, `{"title":"h","notes":null,"tags":["a"]}`).has("Location", "/v1/lists/work/entries/1").entry(201)
	if made.UID != "h" || made.Title != "h" || len(made.Tags) != 1 {
		t.Errorf("created %+v", made)
	}
	w.do("PATCH", key, `{"date":"2086-01-31","repeat":"FREQ=MONTHLY;BYMONTHDAY=-1","priority":1,"remind":["-PT15M"]}`).want(200, "")
	ticked := w.do("PATCH", create, `{"done":true}`).want(200, "")
	w.do("PATCH", create, `{"title":"h"}`).want(200, strings.TrimSpace(ticked.body)).lacks("Todod-Rev")
	e := w.do("PATCH", create, `{"title":"New"}`).lacks("Location").entry(200)
	if e.ID != 1 || e.Title != "New" || e.Date != "2086-02-28" || e.Priority != 1 || len(e.Remind) != 1 || len(e.Tags) != 1 {
		t.Errorf("the patch left %+v", e)
	}

	w.do("PATCH", create, `{"title":"x"}`, "If-None-Match: *").problem(api.CodePrecondition, "not_applied")
	w.do("PATCH", workKeys+"other?create=true", `{"done":true}`).problem(api.CodeNotFound, "not_applied", "no to-do with this key")
	w.do("PATCH", key+"?create=yes", `{"title":"x"}`).problem(api.CodeInvalid, "not_applied", "create must be true or false")
	w.do("PATCH", "/v1/lists/work/entries/1?create=true", `{"title":"x"}`).problem(api.CodeInvalid, "not_applied", "create")
}

func TestRacingPatchesCreateOneToDo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c := w.goClient()
	var created atomic.Int32
	var racers sync.WaitGroup
	for i := range 8 {
		racers.Go(func() {
			patch := api.EntryPatch{Title: new(fmt.Sprint(i))}
			e, meta, err := c.PatchKey(t.Context(), "work", "k", patch, api.WriteOptions{Create: true})
			if err != nil || e.ID != 1 {
				t.Errorf("got %+v, %v", e, err)
			}
			if meta.Created {
				created.Add(1)
			}
		})
	}
	racers.Wait()
	if created.Load() != 1 {
		t.Errorf("%d requests got 201", created.Load())
	}
}

func TestRetryOfAPatchThatCreatedGetsTheFirstAnswer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("PATCH", "/v1/preferences", `{"default_remind":"-PT5M"}`).want(200, "")
	send := func() *answer {
		return w.do("PATCH", workKeys+"k?create=true", `{"title":"x","date":"2086-01-01","time":"09:00","repeat":"FREQ=DAILY"}`,
			"Idempotency-Key: 0123456789abcdef", "Prefer: default-reminder")
	}
	first := send()
	if e := first.entry(201); len(e.Remind) != 1 {
		t.Errorf("the new to-do lacks the default reminder: %+v", e)
	}
	send().want(201, strings.TrimSpace(first.body)).has("Idempotency-Replayed", "true")
}

func TestBatchBuildsOnAPatchThatMayCreate(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	batch := batchOf(
		`{"op":"patch","list":"work","key":"a","create":true,"title":"a","date":"2086-01-01","repeat":"FREQ=WEEKLY"}`,
		`{"op":"patch","list":"work","key":"b","create":true,"title":"b","parent_of":0}`,
		`{"op":"patch","list":"work","key":"a","done":true}`)
	for _, op := range []string{"add", "patch"} {
		r := w.do("POST", "/v1/batch", batch).results()
		if r[0].Op != op || r[1].Op != op || r[1].Entry.Parent != 1 || r[2].Entry.Date != "2086-01-08" {
			t.Errorf("want %s twice, and a tick: %+v", op, r)
		}
	}
}

func TestDeleteAcceptsAMissingToDo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("PUT", workKeys+"parent", `{"title":"x"}`).want(201, "")
	w.do("PUT", workKeys+"child", `{"title":"x","parent":1}`).want(201, "")
	w.do("PUT", workKeys+"moved", `{"title":"x"}`).want(201, "")
	w.do("POST", "/v1/lists/work/entries/3/move", `{"to":"home"}`).want(200, "")

	for _, missing := range []string{`"work","key":"zz"`, `"work","id":9`, `"work","key":"moved"`, `"work","id":3`, `"none","key":"a"`, `"none","id":1`} {
		drop := `{"op":"delete","list":` + missing
		if a := w.do("POST", "/v1/batch", batchOf(drop+`}`)); a.status != 404 && a.status != 410 {
			t.Errorf("%s without missing_ok: %s", missing, a.body)
		}
		r := w.do("POST", "/v1/batch", batchOf(drop+`,"missing_ok":true}`)).lacks("Todod-Rev").results()
		if len(r) != 1 || r[0].Op != "delete" || r[0].ID != 0 {
			t.Errorf("%s: the results are %+v", missing, r)
		}
		w.do("POST", "/v1/batch", batchOf(drop+`,"missing_ok":true,"if_match":"*"}`)).problem(api.CodePrecondition, "not_applied")
	}
	w.do("GET", "/v1/lists/home/keys/moved", "").want(200, "")
	w.do("GET", "/v1/lists/none", "").want(404, "")

	a := w.do("POST", "/v1/batch", batchOf(
		`{"op":"delete","list":"work","key":"parent","missing_ok":true}`,
		`{"op":"delete","list":"work","key":"child","missing_ok":true}`,
		`{"op":"purge","list":"work","id_of":1}`,
		`{"op":"put","list":"work","key":"g","title":"g"}`))
	if r := a.results(); len(r) != 4 || r[0].UID != "parent" || r[1].ID != 0 || r[2].ID != 0 || r[3].Op != "add" {
		t.Errorf("the results are %+v", r)
	}
	w.do("POST", "/v1/undo", `{"rev":`+a.header.Get("Todod-Rev")+`}`).want(200, "")
	w.do("GET", workKeys+"child", "").want(200, "")
}

func TestCheckTestsItsConditions(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	old := w.do("PUT", workKeys+"k", `{"title":"old"}`).header.Get("ETag")
	now := w.do("PUT", workKeys+"k", `{"title":"now"}`).header.Get("ETag")
	// The statuses are for a to-do that exists, and for one that does not.
	for condition, statuses := range map[string][2]int{
		``:                                      {200, 404},
		`,"if_match":"*"`:                       {200, 412},
		`,"if_none_match":"*"`:                  {412, 200},
		fmt.Sprintf(`,"if_match":%q`, now):      {200, 412},
		fmt.Sprintf(`,"if_match":%q`, old):      {412, 412},
		fmt.Sprintf(`,"if_none_match":%q`, now): {412, 200},
		fmt.Sprintf(`,"if_none_match":%q`, old): {200, 200},
	} {
		for name, missing := range map[string]int{`"work","key":"k"`: 0, `"work","id":1`: 0, `"work","key":"j"`: 1, `"work","id":9`: 1, `"none","key":"k"`: 1} {
			check := `{"op":"check","list":` + name + condition + `}`
			w.do("POST", "/v1/batch", batchOf(check)).want(statuses[missing], "").lacks("Todod-Rev")

			a := w.do("POST", "/v1/batch", batchOf(`{"op":"add","list":"log","title":"x"}`, check)).want(statuses[missing], "")
			if a.status != 200 {
				a.lacks("Todod-Rev")
			} else if r := a.results(); len(r) != 2 || r[1].Op != "check" || (r[1].Entry == nil) != (missing == 1) {
				t.Errorf("%s: the results are %+v", check, r)
			}
		}
	}
	w.do("GET", workKeys+"k", "").has("ETag", now)
}

func TestMissingToDosGiveNoRights(t *testing.T) {
	t.Parallel()
	p := newPeople(t, "ann", "eve")
	p.as("ann", "PUT", workKeys+"k", `{"title":"x"}`).want(201, "")
	try := func(list string, status int) {
		t.Helper()
		for _, command := range []string{
			`"op":"delete","key":"zz","missing_ok":true`,
			`"op":"check","key":"zz","if_none_match":"*"`,
			`"op":"patch","key":"new","create":true,"title":"x"`,
		} {
			p.as("eve", "POST", "/v1/batch", batchOf(`{"list":"`+list+`",`+command+`}`)).want(status, "")
		}
	}
	try("ann/none", 404)
	try("ann/work", 404)
	p.as("ann", "PUT", "/v1/lists/work/shares/eve", `{"may":"read"}`)
	try("ann/work", 403)
	p.as("ann", "PUT", "/v1/lists/work/shares/eve", `{"may":"write"}`)
	try("ann/work", 200)
	try("own", 200)
}

func TestOptionsForMissingToDosBelongToTheirOps(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for command, says := range map[string]string{
		`"op":"patch","id":1,"create":true,"title":"x"`:  "commands[0].create belongs to a patch with a key",
		`"op":"put","key":"k","create":true,"title":"x"`: "commands[0].create belongs to a patch with a key",
		`"op":"patch","key":"k","missing_ok":true`:       "commands[0].missing_ok belongs to a delete",
		`"op":"delete_list","missing_ok":true`:           "commands[0].missing_ok belongs to a delete",
		`"op":"check","key":"k","title":"x"`:             "commands[0].op check takes no fields",
		`"op":"check"`:                                   "commands[0].id is missing",
	} {
		w.do("POST", "/v1/batch", batchOf(`{"list":"work",`+command+`}`)).problem(api.CodeInvalid, "not_applied", says)
	}
}
