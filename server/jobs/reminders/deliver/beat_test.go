package deliver

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// A monitor may answer a heartbeat for an unknown check with the status 200, so the body decides. The answers are those
// of hc-ping.com, as https://github.com/bdd/runitor/issues/66 reports them, and that of Uptime Kuma.
func TestBeatToAnUnknownCheckFails(t *testing.T) {
	for answer, fails := range map[string]bool{
		"OK": false, "": false, `{"ok":true}`: false,
		"OK (not found)": true, "OK (not found)\n": true,
	} {
		monitor := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) }))
		err := New(allowPrivate, time.Now, nil).Beat(t.Context(), monitor.URL+"/the-key")
		monitor.Close()
		explained := err != nil && strings.Contains(err.Error(), "not found") && !strings.Contains(err.Error(), "the-key")
		if (err != nil) != fails || explained != fails {
			t.Errorf("a beat that is answered %q gave %v, want an error only for an unknown check, and without the key",
				answer, err)
		}
	}
}
