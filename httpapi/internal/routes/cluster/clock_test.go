package cluster

import (
	"testing"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
	"todod/server"
)

func TestClockRoutes(t *testing.T) {
	w := apitest.NewWorld(t)
	now := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	ahead := now.AddDate(0, 0, 40)
	w.Node.Mu.Lock()
	w.Node.Apply(new(fsm.SetTime{Why: fsm.TimeConfirmed, To: ahead.UnixMilli()}.Command("")))
	w.Node.Mu.Unlock()
	clocksSay := func(agreed time.Time, by time.Duration) {
		w.Node.Set(func(g *apitest.GroupState) {
			g.Status.Time = server.ClusterTime{Now: ahead, Agreed: agreed, Ahead: by, Held: time.Second}
		})
	}
	wantTime := func(want time.Time) {
		t.Helper()
		if got := time.UnixMilli(w.Node.Replica.Time()); !got.Equal(want) {
			t.Errorf("the time of the cluster is %s, want %s", got, want)
		}
	}

	clocksSay(time.Time{}, 0)
	w.Do("GET", "/v1/cluster/clock", "").Want(200, `{"time":"2027-02-10T12:00:00Z","ahead_ms":0,"held_ms":1000}`)
	w.Do("POST", "/v1/cluster/clock/set-back", "").Problem(api.CodeConflict, "not_applied", "correct their clocks first")
	clocksSay(time.Unix(60, 0), ahead.Sub(time.Unix(60, 0)))
	w.Do("POST", "/v1/cluster/clock/set-back", "").Problem(api.CodeConflict, "not_applied", "are not set")
	clocksSay(ahead.Add(-time.Minute), 0)
	w.Do("POST", "/v1/cluster/clock/set-back", "").Want(204, "")
	wantTime(ahead)

	clocksSay(now, ahead.Sub(now))
	w.Do("GET", "/v1/cluster/clock", "").Want(200, `{"time":"2027-02-10T12:00:00Z","clocks":"2027-01-01T12:00:00Z","ahead_ms":3456000000,"held_ms":1000}`)
	w.Do("POST", "/v1/cluster/clock/set-back", "").Want(204, "")
	wantTime(now)
}
