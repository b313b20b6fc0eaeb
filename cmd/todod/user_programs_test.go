package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestUserTokensAtAnOldNodeAsksForAnUpgrade(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusMethodNotAllowed)
		fmt.Fprint(w, `{"status":405,"code":"method","detail":"any sentence"}`)
	}))
	defer node.Close()
	addr := node.Listener.Addr().String()

	var out strings.Builder
	args := []string{"user", "tokens", "billing", "--server", addr}
	code := run(t.Context(), args, strings.NewReader(""), &out, &out, func(string) string { return "" })
	want := addr + " is too old to show tokens: upgrade it"
	if code != 4 || !strings.Contains(out.String(), want) {
		t.Errorf("user tokens exits with %d and says %q, want 4 and %q", code, &out, want)
	}
}
