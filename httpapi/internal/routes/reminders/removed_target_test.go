package reminders

import (
	"testing"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
	"todod/server/jobs/reminders"
)

func TestFailedMessagesGoWithTheirTarget(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		h.Node.Mu.Lock()
		h.SendErr = &reminders.Failed{Reason: "it answered 403", Final: true}
		h.Node.Mu.Unlock()
		wantFailed := func(want int) {
			t.Helper()
			var all api.Reminders
			h.Must("ann", "GET", "/v1/reminders", "").Decode(&all)
			if len(all.Failed) != want {
				t.Errorf("the failed messages are %+v, want %d", all.Failed, want)
			}
		}
		target := "/v1/reminders/targets/" + h.AddNoticeHook("ann").ID
		h.Pass(time.Minute) // a new target gets a test message
		wantFailed(1)

		h.Must("ann", "DELETE", target, "")
		wantFailed(0)
		h.As("ann", "POST", "/v1/reminders/retry", "").Want(200, `{"messages":0}`)
	})
}
