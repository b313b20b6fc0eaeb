package httpapi

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"todod/deploy/testseed"
	"todod/server/reminders"
)

// answered returns the error of deliver.Client.Post for a status.
func answered(status int) error {
	if status == 200 {
		return nil
	}
	return &reminders.Failed{Reason: fmt.Sprint("it answered ", status), Status: status, Final: status < 500}
}

// answerBy lets all webhooks answer with a status that depends on the body.
func (h *household) answerBy(status func(body string) int) {
	h.hooks.answers(func(ctx context.Context, _ string) error { return answered(status(ctx.Value(hookBody{}).(string))) })
}

func (h *household) addTitle(title string) {
	h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"`+title+`"}`)
}

func isReset(body string) bool { return strings.Contains(body, `"type":"reset"`) }

// A proxy answers 404 while its receiver restarts.
func TestHookRetriesA404(t *testing.T) {
	withHooks(t, func(h *household) {
		h.hooks.fail("ann", answered(404))
		h.addTitle("a")
		h.addTitle("b")
		h.wantChanges(4*time.Minute, "ann", "")
		h.hooks.answers(nil)
		h.wantChanges(5*time.Minute, "ann", "ann add l a, ann add l b")

		h.hooks.fail("ann", answered(404))
		h.addTitle("skipped")
		h.addTitle("skipped too")
		h.wantChanges(time.Hour, "ann", "")
		h.hooks.answers(nil)
		h.addTitle("c")
		h.addTitle("d")
		h.wantChanges(time.Minute, "ann", "reset, ann add l c, ann add l d")
	})
}

func TestResetOfASkipSurvivesAFailover(t *testing.T) {
	withHooks(t, func(h *household) {
		h.hooks.fail("ann", answered(400))
		h.addTitle("skipped")
		h.wantChanges(time.Second, "ann", "")
		h.stop()
		h.hooks.answers(nil)
		h.start()
		h.addTitle("next")
		h.wantChanges(time.Minute, "ann", "reset, ann add l next")
		h.stop()
		h.start()
		h.wantChanges(time.Minute, "ann", "")
	})
}

func TestRefusedResetBlocksNothing(t *testing.T) {
	for status, wait := range map[int]time.Duration{400: time.Second, 404: 10 * time.Minute, 500: 10 * time.Minute} {
		withHooks(t, func(h *household) {
			h.answerBy(func(body string) int {
				switch {
				case isReset(body):
					return status
				case strings.Contains(body, "skipped"):
					return 400
				}
				return 200
			})
			h.addTitle("skipped")
			h.addTitle("a")
			h.wantChanges(wait, "ann", "ann add l a")
			h.addTitle("b")
			if posts := h.wantChanges(time.Second, "ann", "ann add l b"); status == 400 && len(posts) != 1 {
				t.Errorf("a receiver that takes no resets still gets them: %+v", posts)
			}
		})
	}
}

func TestHookSendsTheShortFormAfterA413(t *testing.T) {
	withHooks(t, func(h *household) {
		h.answerBy(func(body string) int {
			if len(body) > 1000 {
				return 413
			}
			return 200
		})
		h.addTitle(strings.Repeat("long ", 190) + "title")
		h.addTitle("a")
		posts := h.wantChanges(time.Minute, "ann", "ann add l, ann add l a")
		if len(posts) != 3 || posts[0].id != posts[1].id {
			t.Errorf("got %+v, want the first change twice with one ID", posts)
		}
		op := `{"op":"add","list":"l","title":"x"}`
		h.must("ann", "POST", "/v1/batch", `{"commands":[`+op+strings.Repeat(","+op, 69)+`]}`)
		h.addTitle("b")
		h.wantChanges(time.Minute, "ann", "reset, ann add l b")
	})
}

// The receiver changes its answer at random times, and the leader changes. A receiver that drops repeated IDs gets the changes in
// order, and a reset in each gap. If it recovers between refusing a reset and the change right after it, the reset follows.
func TestNoGapWithoutAReset(t *testing.T) {
	for _, seed := range testseed.Cases(t, 4) {
		withHooks(t, func(h *household) {
			dice := rand.New(rand.NewPCG(seed, 0))
			const changes = 30
			for i := range changes {
				status := []int{200, 200, 200, 400, 404, 413, 503}[dice.IntN(7)]
				h.hooks.fail("ann", answered(status))
				h.addTitle(fmt.Sprint("n", i))
				h.pass([]time.Duration{time.Second, 3 * time.Second, 11 * time.Minute}[dice.IntN(3)] + 550*time.Millisecond)
				if dice.IntN(5) == 0 {
					h.stop()
					h.start()
				}
			}
			h.hooks.answers(nil)
			h.addTitle(fmt.Sprint("n", changes))
			h.pass(20 * time.Minute)
			seen, last, reset := map[string]bool{}, 0, false
			refused, owed := time.Time{}, false
			for _, p := range h.hooks.take() {
				if p.to == "ann" && p.err != nil && isReset(p.body) {
					refused = p.at
				}
				if p.to != "ann" || p.err != nil || seen[p.id] {
					continue
				}
				seen[p.id] = true
				if isReset(p.body) {
					reset, owed = true, false
					continue
				}
				if p.at.Sub(refused) <= time.Second/10 {
					reset, owed = true, true
				}
				var id int
				_, rest, _ := strings.Cut(p.body, `"id":`)
				if _, err := fmt.Sscanf(rest, "%d", &id); err != nil || id <= last || id > last+1 && !reset {
					t.Fatalf("seed %d: after to-do %d came %s (reset between: %v)", seed, last, p.body, reset)
				}
				last, reset = id, false
			}
			if last != changes+1 || owed {
				t.Errorf("seed %d: the last to-do that arrived is %d; a reset is missing: %v", seed, last, owed)
			}
		})
	}
}
