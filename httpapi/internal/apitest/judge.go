package apitest

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"todod/httpapi/internal/web"
)

// Call is a request. Words such as $LIST stand for the values of a scene.
type Call struct {
	Method, Target, Body string
	Header               []string
}

func Ask(method, target, body string, header ...string) Call {
	return Call{method, target, body, header}
}

// Scene is the log of a cluster, and the names and secrets that its next request uses.
type Scene struct {
	Name     string
	Version  uint64 // of the cluster
	Log      []*raft.Log
	Seen     int  // the entries that the follower has applied
	Restores bool // the log restores $BACKUP
	Values   map[string]string

	Behind, Ahead *Node // replicas before and after the first write, which are only read
}

// Fill replaces the words of a call. $LIST is a list in JSON, and $PATH that list in a path.
func (s *Scene) Fill(text string) string {
	if !strings.Contains(text, "$") {
		return text
	}
	pairs := []string{"$PATH", url.PathEscape(s.Values["$LIST"])}
	for word, value := range s.Values {
		pairs = append(pairs, word, value)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// swappedNode lets one Server, which is slow to make, serve many nodes in turn.
type swappedNode struct{ web.Node }

// Judge sends requests to nodes whose clock and randomness it controls. So equal requests give equal bytes, secrets included.
type Judge struct {
	node   swappedNode
	Server *web.Server
}

func NewJudge(t *testing.T) *Judge {
	j := &Judge{}
	cfg := web.Config{Node: &j.node}
	WithNodeClock(&cfg)
	j.Server = NewServer(cfg)
	t.Cleanup(j.Server.Stop)
	return j
}

// Send hands a request to a node, with the names and the secret of a scene.
func (j *Judge) Send(to web.Node, s *Scene, c Call) *httptest.ResponseRecorder {
	j.node.Node = to
	ctx := context.WithValue(context.Background(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	r := httptest.NewRequestWithContext(ctx, c.Method, s.Fill(c.Target), strings.NewReader(s.Fill(c.Body)))
	r.Host, r.RemoteAddr = "127.0.0.1", "127.0.0.1:9"
	if c.Body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for _, line := range c.Header {
		name, value, _ := strings.Cut(s.Fill(line), ": ")
		r.Header.Set(name, value)
	}
	if secret := s.Values["$SECRET"]; secret != "" {
		r.Header.Set("Authorization", "Bearer "+secret)
	}
	w := httptest.NewRecorder()
	j.Server.ServeHTTP(w, r)
	return w
}
