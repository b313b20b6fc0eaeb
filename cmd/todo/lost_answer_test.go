package main

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"todod/httpapi/api"
)

// loseFirstAnswers starts a relay to the node, and returns its address. It drops the first answer to each write.
func (h *household) loseFirstAnswers() string {
	var seenKeys sync.Map
	node := &url.URL{Scheme: "http", Host: h.node.HTTP}
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(node) }}
	proxy.ModifyResponse = func(res *http.Response) error {
		key := res.Request.Header.Get("Idempotency-Key")
		_, isRetry := seenKeys.LoadOrStore(key, true)
		if key != "" && !isRetry {
			res.Body.Close()
			panic(http.ErrAbortHandler)
		}
		return nil
	}
	relay := httptest.NewServer(proxy)
	h.t.Cleanup(relay.Close)
	return relay.URL
}

// A node replays an answer over 4 KiB without its body.
func TestLargeWriteWithALostAnswer(t *testing.T) {
	h := newHousehold(t, "put app big "+strings.Repeat("x", 5000), "put app small x", "list app --values=false")
	h.env["TODO_SERVER"] = h.loseFirstAnswers()
	c, err := api.NewClient([]string{h.env["TODO_SERVER"]}, api.Options{})
	must(t, err)

	_, meta, err := c.PatchKey(t.Context(), "app", "big", api.EntryPatch{Title: new("Big")}, api.WriteOptions{})
	if !errors.Is(err, api.CodeAnswerLost) || api.AsError(err).Outcome != api.Applied || api.AsError(err).Retryable() {
		t.Fatalf("the patch gave %#v, want a lost answer with the outcome applied", err)
	}
	stored, read, err := c.GetKey(t.Context(), "app", "big", api.ReadOptions{})
	must(t, err)
	if meta.ETag != read.ETag || meta.Rev != stored.Rev {
		t.Errorf("the patch gave %+v, want the ETag %s and the rev %d", meta, read.ETag, stored.Rev)
	}

	for _, step := range []struct {
		line string
		done bool
	}{
		{"done app 1", true},
		{"undo app", false},
		{"redo app", true},
		{"undone app 1 2", false},
		{"done app --filter open", true},
	} {
		output := h.script(step.line)
		stored, _, err := c.GetKey(t.Context(), "app", "big", api.ReadOptions{})
		must(t, err)
		if stored.Done != step.done {
			t.Fatalf("after 'todo %s', done is %t, want %t: %s", step.line, stored.Done, step.done, output)
		}
	}

	if output, _ := h.try("undo app"); !strings.Contains(output, "cannot be undone") {
		t.Errorf("the undo of a batch without its rev printed %q, want a refusal", output)
	}
	if output := h.script("edit app 1 --title Large"); !strings.Contains(output, "the change was made") {
		t.Errorf("the edit printed %q, want it to say that the change was made", output)
	}
}
