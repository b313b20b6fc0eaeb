package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
	"todod/server/reminders"
)

func TestRetrySendsFiveMessagesAMinute(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.node.mu.Lock()
		h.sendErr = &reminders.Failed{Reason: "it answered 401", Final: true}
		h.node.mu.Unlock()
		h.addHook("ann")
		h.must("ann", "POST", "/v1/lists/l/entries", remindIn("Milk", time.Minute))
		h.pass(3 * time.Minute)
		for _, want := range []string{`{"messages":2}`, `{"messages":2}`, `{"messages":1,"left":1}`} {
			h.as("ann", "POST", "/v1/reminders/retry", "").want(http.StatusOK, want)
			h.pass(time.Second)
		}
		h.as("ann", "POST", "/v1/reminders/retry", "").problem(api.CodeConflict, "not_applied", "try again in a minute")
	})
}

func TestSectionsNeedRoom(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.must("ann", "POST", "/v1/lists", `{"name":"l","sections":["Dairy","Fruit"]}`)
		for i := range 100 {
			h.must("ann", "POST", "/v1/lists/l/entries", fmt.Sprintf(`{"title":"%d","notes":"%s"}`, i, strings.Repeat("x", 12_000)))
		}
		h.must("ada", "PATCH", "/v1/cluster/settings", `{"quota_mib":1}`)
		h.as("ann", "PATCH", "/v1/lists/l", `{"sections":["Dairy","Fruit","Tea"]}`).problem(api.CodeConflict, "not_applied", "quota")
		h.as("ann", "POST", "/v1/lists/l/sections", `{"name":"Tea"}`).problem(api.CodeConflict, "not_applied", "quota")
		h.must("ann", "PATCH", "/v1/lists/l", `{"name":"shop","sections":["Fruit","Dairy"]}`)
		h.must("ann", "DELETE", "/v1/lists/shop/sections/Fruit", "")
	})
}
