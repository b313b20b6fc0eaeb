package changes

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

// copyOfKeys is a client of /watch with the three rules of the manual. It records its copy at each complete event.
type copyOfKeys struct {
	target  string
	secret  string // "" without accounts
	isGuest bool   // so its share may have ended
	wants   func(key string) bool

	cancel context.CancelFunc
	done   chan struct{}

	mu        sync.Mutex
	lastID    string
	isLoading bool
	keys      map[string]string
	seen      []stateAt
}

// stateAt is a copy as it was at an id.
type stateAt struct {
	id     string
	loaded bool // it is the end of a load
	keys   map[string]string
}

// connect reads events until disconnect, or until it has read maxEvents.
func (c *copyOfKeys) connect(w *apitest.World, maxEvents int) {
	ctx, cancel := context.WithCancel(w.T.Context())
	c.cancel, c.done = cancel, make(chan struct{})
	req, _ := http.NewRequestWithContext(ctx, "GET", "http://"+w.Addr+c.target, nil)
	if c.lastID != "" {
		req.Header.Set("Last-Event-ID", c.lastID)
	}
	if c.secret != "" {
		req.Header.Set("Authorization", "Bearer "+c.secret)
	}

	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		w.T.Fatal(err)
	}
	isRefusedGuest := c.isGuest && resp.StatusCode == http.StatusForbidden
	if resp.StatusCode != http.StatusOK && !isRefusedGuest {
		w.T.Fatalf("%s after %q gave %d, want 200", c.target, c.lastID, resp.StatusCode)
	}
	go func() {
		defer close(c.done)
		defer resp.Body.Close()
		c.read(w.T, bufio.NewReader(resp.Body), maxEvents)
	}()
}

func (c *copyOfKeys) disconnect() {
	c.cancel()
	<-c.done
}

func (c *copyOfKeys) read(t testing.TB, lines *bufio.Reader, maxEvents int) {
	var id, data string
	for maxEvents > 0 {
		line, err := lines.ReadString('\n')
		if err != nil {
			return
		}
		switch field, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": "); {
		case field == "id":
			id = value
		case field == "data":
			data = value
			maxEvents--
			c.apply(t, id, data)
		case line == "\n" && data == "":
			c.apply(t, id, "{}") // an id alone only moves the position, which must be right too
		case line == "\n":
			data = ""
		}
	}
}

func (c *copyOfKeys) apply(t testing.TB, id, data string) {
	var event api.ValueEvent
	if err := json.Unmarshal([]byte(data), &event); err != nil {
		t.Errorf("event %s: %v", id, err)
	}
	if event.More && id != "0" {
		t.Errorf("a part of a load has the id %s, want 0", id)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastID = id
	if event.Reset {
		c.keys = map[string]string{}
		c.isLoading = true
	}
	for _, p := range event.Put {
		c.keys[p.Key] = digest(string(p.Base64)+*cmp.Or(p.Value, new("")), p.TTL)
	}
	for _, key := range event.Deleted {
		delete(c.keys, key)
	}
	if id != "0" {
		c.seen = append(c.seen, stateAt{id: id, loaded: c.isLoading, keys: maps.Clone(c.keys)})
		c.isLoading = false
	}
}

func (c *copyOfKeys) isAt(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastID == id
}

// digest stands for a value with its lifetime. The values of the model differ in their first bytes.
func digest(value string, ttl uint64) string {
	return fmt.Sprintf("%d %d %.24q", ttl, len(value), value)
}
