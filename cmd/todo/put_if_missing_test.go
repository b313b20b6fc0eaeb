package main

import (
	"net/http"
	"strings"
	"testing"

	"todod/httpapi/api"
)

// Only a key that exists gives the exit code 4, because a script takes that for "already done".
func TestPutIfMissing(t *testing.T) {
	h := newHousehold(t)
	h.script("put app ran first --if-missing --ttl 24h")
	h.want("put app ran second --if-missing", nil, 4, "the key ran exists")
	h.want("put app ran first --if-missing --ttl 24h", nil, 4, "the key ran exists")
	h.wantValue("ran", "first")
	h.want("put app ran second --if-missing --if-match 1.1", nil, 2, "--if-match")

	full := h.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.Method == http.MethodPut {
			refuse(w, http.StatusConflict, api.CodeConflict, "the quota is used up")
			return
		}
		node.ServeHTTP(w, r)
	})
	full.want("put app other 1 --if-missing", nil, 1, "quota")

	h.env["TODO_SERVER"] = h.loseFirstAnswers()
	h.script("put app retried 1 --if-missing")

	h.env["TODO_SERVER"] = "127.0.0.1:1"
	h.want("put app ran second --if-missing --timeout 200ms", nil, 5, "nothing was stored")
}

func TestPutThatAnotherProgramAnswers(t *testing.T) {
	h := newHousehold(t)
	site := h.through(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		_, _ = w.Write([]byte("<html>Down for maintenance</html>"))
	})
	if output, code := site.try("put app db/host new"); code != 1 {
		t.Errorf("the put exits with %d and prints %q, want 1", code, output)
	}
}

// The exit code 4 tells a script that another has the lock or the key. A refusal without a problem document cannot say that.
func TestConflictThatAnotherProgramAnswers(t *testing.T) {
	h := newHousehold(t)
	for _, status := range []int{http.StatusConflict, http.StatusPreconditionFailed} {
		proxy := h.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
			if r.Method != http.MethodGet {
				http.Error(w, "blocked by a rule", status)
				return
			}
			node.ServeHTTP(w, r)
		})
		for _, line := range []string{"lock app job --wait 0 -- go version", "put app job 1 --if-match 1.1"} {
			if output, code := proxy.try(line); code != 1 || !strings.Contains(output, "blocked by a rule") {
				t.Errorf("after a bare %d, todo %s exits with %d and prints %q, want 1 and the proxy's text", status, line, code, output)
			}
		}
	}
}
