package api_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"todod/deploy/clientcalls"
	"todod/httpapi/api"
)

// answeredWithNothing has the calls whose route has neither a body nor Todod-Index in the OpenAPI document of release 0.14.0.
var answeredWithNothing = strings.Fields(`
	DeleteTarget TestTarget KeepTarget SetAlerts SetNotices StartChanges StopChanges Mute SetNotify Snooze EndSnooze
	EraseMoved PurgeDeletedList EndLink EndFeed
	RemoveMember Promote JoinGroup Transfer SetClockBack DismissProblem RemoveProvider
	SetDisplayName SetPassword ChangePassword SignOut EndToken EndProgramTokens DismissPerson`)

// A proxy's default site, or another program at the address, answers each request with a success.
func TestNoCallBelievesAnotherProgram(t *testing.T) {
	for name, answer := range map[string]struct {
		status          int
		mediaType, body string
	}{
		"a page":        {200, "text/html", "<html>Down for maintenance</html>"},
		"foreign JSON":  {200, "application/json", `{"status":"ok","version":"1.4"}`},
		"a JSON array":  {200, "application/json", `[]`},
		"a JSON null":   {201, "application/json", `null`},
		"an empty 200":  {200, "", ""},
		"an empty JSON": {200, "application/json", ""},
		"a 204":         {204, "", ""},
	} {
		other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", answer.mediaType)
			w.WriteHeader(answer.status)
			io.WriteString(w, answer.body)
		}))
		defer other.Close()
		c, err := api.NewClient([]string{other.URL}, api.Options{})
		if err != nil {
			t.Fatal(err)
		}

		var believed, refused []string
		for _, call := range clientcalls.Names() {
			err := clientcalls.Call(t.Context(), c, call, "app")
			looksLikeANode := answer.body == "" && slices.Contains(answeredWithNothing, call)
			if err == nil && !looksLikeANode {
				believed = append(believed, call)
			}
			if err != nil && looksLikeANode {
				refused = append(refused, call)
			}
		}
		if len(believed)+len(refused) > 0 {
			t.Errorf("%s was wrongly believed by %v, and wrongly refused by %v", name, believed, refused)
		}
	}
}
