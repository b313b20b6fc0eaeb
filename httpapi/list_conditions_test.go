package httpapi

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

// ifUnchanged returns the header If-Match with the current ETag of Ann's list.
func ifUnchanged(p *apitest.People, list string) string {
	return "If-Match: " + p.As("ann", "GET", "/v1/lists/"+list, "").Want(200, "").Header.Get("ETag")
}

// The owner, a writer and a reader keep their rights under a condition, and each retry gets the first answer.
func TestConditionalBulk(t *testing.T) {
	p := apitest.NewPeople(t, "ann", "eve", "bob")
	for who, change := range map[string]string{
		"ann": `{"filter":"open","op":"delete"}`,
		"eve": `{"filter":"open","op":"patch","date":"2131-03-04"}`,
		"bob": `{"filter":"open","op":"copy","to":"mine"}`,
	} {
		list := "for-" + who
		p.List(list)
		add := func() { p.As("ann", "POST", "/v1/lists/"+list+"/entries", `{"title":"unseen"}`).Want(201, "") }
		send := func(body string, header ...string) *apitest.Answer {
			return p.As(who, "POST", "/v1/lists/"+list+"/bulk?owner=ann", body, header...)
		}
		stale := ifUnchanged(p, list)
		add()
		current := ifUnchanged(p, list)

		const refusedKey, appliedKey = "Idempotency-Key: the-refused-change", "Idempotency-Key: the-applied-change"
		send(change, stale, refusedKey).Want(412, "")
		send(change, stale, refusedKey).Want(412, "")
		send(change, "If-None-Match: *").Want(412, "")
		send(`{"dry_run":true,`+change[1:], stale).Want(412, "")

		first := send(change, current, appliedKey).Want(200, "").Contains(`"ids":[1,2,4]`)
		add()
		send(change, current, appliedKey).Want(200, strings.TrimSpace(first.Body)).Has("Idempotency-Replayed", "true")
	}
}

// Two requests with the same ETag change different to-dos. Only the first may succeed.
func TestConcurrentConditionalBulks(t *testing.T) {
	p := apitest.NewPeople(t, "ann", "eve", "bob")
	p.List("l")
	for round := range 20 {
		condition := ifUnchanged(p, "l")
		var applied atomic.Int32
		var requests sync.WaitGroup
		for _, id := range []int{1, 2} {
			change := fmt.Sprintf(`{"filter":"id=%d","op":"patch","notes":"%d"}`, id, round)
			requests.Go(func() {
				if p.As("ann", "POST", "/v1/lists/l/bulk", change, condition).Status == 200 {
					applied.Add(1)
				}
			})
		}
		requests.Wait()
		if applied.Load() != 1 {
			t.Fatalf("%d requests were applied, want 1", applied.Load())
		}
	}
}

func TestConditionalImportAndFullBulk(t *testing.T) {
	p := apitest.NewPeople(t, "ann")
	var file strings.Builder
	for i := range todo.MaxBatch {
		fmt.Fprintln(&file, "task", i)
	}
	const path = "/v1/lists/l/import?format=todotxt"
	p.As("ann", "POST", path, "other", "If-Match: *").Want(412, "")
	p.As("ann", "POST", path, file.String(), "If-None-Match: *").Want(200, "")
	p.As("ann", "POST", path, "other", "If-None-Match: *").Want(412, "")

	var deleted api.BulkResult
	p.As("ann", "POST", "/v1/lists/l/bulk", `{"filter":"open","op":"delete"}`, ifUnchanged(p, "l")).Want(200, "").Decode(&deleted)
	if len(deleted.IDs) != todo.MaxBatch {
		t.Errorf("%d to-dos were deleted, want %d", len(deleted.IDs), todo.MaxBatch)
	}
	p.As("ann", "POST", path, "other", ifUnchanged(p, "l")).Want(200, "")
}
