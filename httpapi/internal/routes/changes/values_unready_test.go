package changes

import (
	"strings"
	"testing"
	"time"

	"todod/httpapi/internal/apitest"
	"todod/server/nodeerr"
)

func TestWatchEndsAtANodeThatStaysCutOff(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		cutOffFor := func(d time.Duration) {
			h.Node.Set(func(g *apitest.GroupState) { g.ReadyErr = nodeerr.Refuse(nodeerr.NoLeader, "there is no leader") })
			h.Pass(d)
			h.Node.Set(func(g *apitest.GroupState) { g.ReadyErr = nil })
		}
		watch := func(query string) *apitest.OpenRequest {
			return h.Open("ann", "GET", "/v1/lists/app/watch"+query, "", "Prefer: heartbeat=2")
		}
		plain, auto, stale := watch(""), watch("?consistency=auto"), watch("?consistency=stale")
		defer stale.End()

		for range 3 {
			h.Pass(3 * time.Second)
			cutOffFor(12 * time.Second)
		}
		if plain.Ctx.Err() != nil || auto.Ctx.Err() != nil {
			t.Error("a watch has ended after outages of 12 s, want it to go on")
		}

		h.Pass(3 * time.Second)
		cutOffFor(18 * time.Second)
		if plain.Ctx.Err() == nil || auto.Ctx.Err() == nil {
			t.Error("a watch goes on after an outage of 18 s, want it to end")
		}
		if stale.Ctx.Err() != nil {
			t.Error("the watch with stale reads has ended, want it to go on")
		}
	})
}

// RFC 9111, section 5.2.2.6, forbids a proxy to compress such an answer. A person's stream must also stay out of caches.
func TestStreamsForbidCompression(t *testing.T) {
	w := apitest.NewWorld(t)
	paths := []string{"/v1/events", "/v1/lists/app/events", "/v1/lists/app/watch", "/v1/cluster/events"}
	for _, path := range paths {
		w.Do("HEAD", path, "").Want(200, "").Has("Cache-Control", "no-cache, no-transform")
	}

	apitest.InHousehold(t, func(h *apitest.Household) {
		h.Must("ada", "PUT", "/v1/lists/app/values/key", "1")
		for _, path := range paths {
			got := h.Must("ada", "HEAD", path, "").Header.Get("Cache-Control")
			if !strings.Contains(got, "no-transform") || !strings.Contains(got, "private, no-store") {
				t.Errorf("%s has Cache-Control %q, want private, no-store and no-transform", path, got)
			}
		}
	})
}
