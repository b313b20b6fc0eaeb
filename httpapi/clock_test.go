package httpapi

import (
	"testing"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/server"
)

func TestClockRoutes(t *testing.T) {
	w := newWorld(t)
	now := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	ahead := now.AddDate(0, 0, 40)
	w.node.mu.Lock()
	w.node.apply(&fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: 3}.Encode()})
	w.node.apply(new(fsm.SetTime{Why: fsm.TimeConfirmed, To: ahead.UnixMilli()}.Command("")))
	w.node.mu.Unlock()
	clocksSay := func(agreed time.Time, by time.Duration) {
		w.node.set(func(g *groupState) {
			g.cluster.Time = server.ClusterTime{Now: ahead, Agreed: agreed, Ahead: by, Held: time.Second}
		})
	}
	wantTime := func(want time.Time) {
		t.Helper()
		if got := time.UnixMilli(w.node.replica.Time()); !got.Equal(want) {
			t.Errorf("the time of the cluster is %s, want %s", got, want)
		}
	}

	clocksSay(time.Time{}, 0)
	w.do("GET", "/v1/cluster/clock", "").want(200, `{"time":"2027-02-10T12:00:00Z","ahead_ms":0,"held_ms":1000}`)
	w.do("POST", "/v1/cluster/clock/set-back", "").problem(api.CodeConflict, "not_applied", "correct their clocks first")
	clocksSay(time.Unix(60, 0), ahead.Sub(time.Unix(60, 0)))
	w.do("POST", "/v1/cluster/clock/set-back", "").problem(api.CodeConflict, "not_applied", "are not set")
	clocksSay(ahead.Add(-time.Minute), 0)
	w.do("POST", "/v1/cluster/clock/set-back", "").want(204, "")
	wantTime(ahead)

	clocksSay(now, ahead.Sub(now))
	w.do("GET", "/v1/cluster/clock", "").want(200, `{"time":"2027-02-10T12:00:00Z","clocks":"2027-01-01T12:00:00Z","ahead_ms":3456000000,"held_ms":1000}`)
	w.do("POST", "/v1/cluster/clock/set-back", "").want(204, "")
	wantTime(now)
}
