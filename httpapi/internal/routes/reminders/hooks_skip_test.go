package reminders

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"todod/deploy/testseed"
	"todod/httpapi/internal/apitest"
	"todod/server/jobs/reminders"
)

// answered returns the error of deliver.Client.Post for a status.
func answered(status int) error {
	if status == 200 {
		return nil
	}
	return &reminders.Failed{Reason: fmt.Sprint("it answered ", status), Status: status, Final: status < 500}
}

// answerBy lets all webhooks answer with a status that depends on the body.
func answerBy(h *apitest.Household, status func(body string) int) {
	h.Hooks.Answers(func(ctx context.Context, _ string) error {
		return answered(status(ctx.Value(apitest.HookBody{}).(string)))
	})
}

func addTitle(h *apitest.Household, title string) {
	h.Must("ann", "POST", "/v1/lists/l/entries", `{"title":"`+title+`"}`)
}

func isReset(body string) bool { return strings.Contains(body, `"type":"reset"`) }

// A proxy answers 404 while its receiver restarts.
func TestHookRetriesA404(t *testing.T) {
	apitest.WithHooks(t, func(h *apitest.Household) {
		h.Hooks.Fail("ann", answered(404))
		addTitle(h, "a")
		addTitle(h, "b")
		h.WantChanges(4*time.Minute, "ann", "")
		h.Hooks.Answers(nil)
		h.WantChanges(5*time.Minute, "ann", "ann add l a, ann add l b")

		h.Hooks.Fail("ann", answered(404))
		addTitle(h, "skipped")
		addTitle(h, "skipped too")
		h.WantChanges(time.Hour, "ann", "")
		h.Hooks.Answers(nil)
		addTitle(h, "c")
		addTitle(h, "d")
		h.WantChanges(time.Minute, "ann", "reset, ann add l c, ann add l d")
	})
}

func TestResetOfASkipSurvivesAFailover(t *testing.T) {
	apitest.WithHooks(t, func(h *apitest.Household) {
		h.Hooks.Fail("ann", answered(400))
		addTitle(h, "skipped")
		h.WantChanges(time.Second, "ann", "")
		h.Stop()
		h.Hooks.Answers(nil)
		h.Start()
		addTitle(h, "next")
		h.WantChanges(time.Minute, "ann", "reset, ann add l next")
		h.Stop()
		h.Start()
		h.WantChanges(time.Minute, "ann", "")
	})
}

func TestRefusedResetBlocksNothing(t *testing.T) {
	for status, wait := range map[int]time.Duration{400: time.Second, 404: 10 * time.Minute, 500: 10 * time.Minute} {
		apitest.WithHooks(t, func(h *apitest.Household) {
			answerBy(h, func(body string) int {
				switch {
				case isReset(body):
					return status
				case strings.Contains(body, "skipped"):
					return 400
				}
				return 200
			})
			addTitle(h, "skipped")
			addTitle(h, "a")
			h.WantChanges(wait, "ann", "ann add l a")
			addTitle(h, "b")
			if posts := h.WantChanges(time.Second, "ann", "ann add l b"); status == 400 && len(posts) != 1 {
				t.Errorf("a receiver that takes no resets still gets them: %+v", posts)
			}
		})
	}
}

func TestHookSendsTheShortFormAfterA413(t *testing.T) {
	apitest.WithHooks(t, func(h *apitest.Household) {
		answerBy(h, func(body string) int {
			if len(body) > 1000 {
				return 413
			}
			return 200
		})
		addTitle(h, strings.Repeat("long ", 190)+"title")
		addTitle(h, "a")
		posts := h.WantChanges(time.Minute, "ann", "ann add l, ann add l a")
		if len(posts) != 3 || posts[0].ID != posts[1].ID {
			t.Errorf("got %+v, want the first change twice with one ID", posts)
		}
		op := `{"op":"add","list":"l","title":"x"}`
		h.Must("ann", "POST", "/v1/batch", `{"commands":[`+op+strings.Repeat(","+op, 69)+`]}`)
		addTitle(h, "b")
		h.WantChanges(time.Minute, "ann", "reset, ann add l b")
	})
}

// The receiver changes its answer at random times, and the leader changes. A receiver that drops repeated IDs gets the changes in
// order, and a reset in each gap. If it recovers between refusing a reset and the change right after it, the reset follows.
func TestNoGapWithoutAReset(t *testing.T) {
	for _, seed := range testseed.Cases(t, 4) {
		apitest.WithHooks(t, func(h *apitest.Household) {
			dice := rand.New(rand.NewPCG(seed, 0))
			const changes = 30
			for i := range changes {
				status := []int{200, 200, 200, 400, 404, 413, 503}[dice.IntN(7)]
				h.Hooks.Fail("ann", answered(status))
				addTitle(h, fmt.Sprint("n", i))
				h.Pass([]time.Duration{time.Second, 3 * time.Second, 11 * time.Minute}[dice.IntN(3)] + 550*time.Millisecond)
				if dice.IntN(5) == 0 {
					h.Stop()
					h.Start()
				}
			}
			h.Hooks.Answers(nil)
			addTitle(h, fmt.Sprint("n", changes))
			h.Pass(20 * time.Minute)
			seen, last, reset := map[string]bool{}, 0, false
			refused, owed := time.Time{}, false
			for _, p := range h.Hooks.Take() {
				if p.To == "ann" && p.Err != nil && isReset(p.Body) {
					refused = p.At
				}
				if p.To != "ann" || p.Err != nil || seen[p.ID] {
					continue
				}
				seen[p.ID] = true
				if isReset(p.Body) {
					reset, owed = true, false
					continue
				}
				if p.At.Sub(refused) <= time.Second/10 {
					reset, owed = true, true
				}
				var id int
				_, rest, _ := strings.Cut(p.Body, `"id":`)
				if _, err := fmt.Sscanf(rest, "%d", &id); err != nil || id <= last || id > last+1 && !reset {
					t.Fatalf("seed %d: after to-do %d came %s (reset between: %v)", seed, last, p.Body, reset)
				}
				last, reset = id, false
			}
			if last != changes+1 || owed {
				t.Errorf("seed %d: the last to-do that arrived is %d; a reset is missing: %v", seed, last, owed)
			}
		})
	}
}
