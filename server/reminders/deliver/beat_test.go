package deliver

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// The answers are those of hc-ping.com, as https://github.com/bdd/runitor/issues/66 reports them, and that of Uptime Kuma.
func TestBeatToAnUnknownCheckFails(t *testing.T) {
	for answer, fails := range map[string]bool{"OK": false, "": false, `{"ok":true}`: false, "OK (not found)": true, "OK (not found)\n": true} {
		monitor := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) }))
		err := New(true, time.Now, nil).Beat(t.Context(), monitor.URL+"/the-key")
		monitor.Close()
		if (err != nil) != fails || fails && (!strings.Contains(err.Error(), "not found") || strings.Contains(err.Error(), "the-key")) {
			t.Errorf("a beat that is answered %q gave %v, want an error only for an unknown check, and without the key",
				answer, err)
		}
	}
}
