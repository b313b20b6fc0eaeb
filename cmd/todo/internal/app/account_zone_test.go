package app

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"todod/httpapi/api"
)

func TestUseAccountZone(t *testing.T) {
	london, err := time.LoadLocation("Europe/London")
	if err != nil {
		t.Fatal(err)
	}
	answers := make(chan string, 1)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Todod-Index", "1")
		fmt.Fprint(w, <-answers)
	}))
	defer node.Close()
	client, err := api.NewClient([]string{node.URL}, api.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()

	env := map[string]string{"XDG_STATE_HOME": t.TempDir()}
	timeout := time.Minute
	zoneOn := func(system *time.Location) string {
		a := &App{Env: func(name string) string { return env[name] }}
		a.Timeout = timeout
		a.Now = func() time.Time { return time.Date(2131, time.January, 7, 12, 0, 0, 0, system) }
		a.UseAccountZone(t.Context(), client)
		if a.AccountZone == nil {
			return ""
		}
		return a.AccountZone.String()
	}

	answers <- `{}`
	if got := zoneOn(time.UTC); got != "" {
		t.Errorf("an account without a zone gave %q, want none", got)
	}
	answers <- `{"tz":"Asia/Tokyo"}`
	if got := zoneOn(london); got != "" {
		t.Errorf("London in winter gave %q, want none", got)
	}
	if got := zoneOn(time.UTC); got != "Asia/Tokyo" {
		t.Errorf("a system in UTC gave %q, want Asia/Tokyo", got)
	}
	node.Close()
	timeout = time.Millisecond
	if got := zoneOn(time.UTC); got != "Asia/Tokyo" {
		t.Errorf("without a node the zone is %q, want Asia/Tokyo from the last contact", got)
	}
}
