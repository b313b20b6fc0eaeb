package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"todod/httpapi/api"
)

func TestOnlyVotersMakeAMajority(t *testing.T) {
	for cluster, want := range map[string]string{
		`{"id":"n1","leader":"n1","members":[{"id":"n1"},{"id":"n2","non_voter":true,"alive":false}]}`:            "",
		`{"id":"n2","members":[{"id":"n1","alive":false},{"id":"n2","non_voter":true}]}`:                          "no leader: 1 of 2 nodes is alive",
		`{"id":"n1","members":[{"id":"n1"},{"id":"n2","alive":false},{"id":"n3","non_voter":true,"alive":true}]}`: "no leader: 2 of 3 nodes are alive",
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, cluster)
		}))
		c, err := api.NewClient([]string{node.Listener.Addr().String()}, api.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := lostMajority(t.Context(), c); got != want {
			t.Errorf("%s: got %q, want %q", cluster, got, want)
		}
		c.Close()
		node.Close()
	}
}
