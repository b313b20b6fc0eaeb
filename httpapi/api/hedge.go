package api

import (
	"context"
	"reflect"
	"time"
)

// Reads are hedged, because a hung process accepts connections but never responds. After firstSilence without a response, the
// read also goes to the next node. Each further node gets nextSilence. The last gets lastSilence, which is longer than a node
// waits for a leader.
const (
	firstSilence = 700 * time.Millisecond
	nextSilence  = 100 * time.Millisecond
	lastSilence  = 1700 * time.Millisecond
)

// nodeResponse is one node's response to a read.
type nodeResponse struct {
	node string
	meta Meta
	err  *Error
	out  reflect.Value
}

// hedged returns a function that sends a read to one node. It reports a silent node as an error, but still accepts a late
// response while the next node is tried.
// The function is for tryNodes, which calls it for one node after the other. A successful response is stored in out.
func (c *Client) hedged(ctx context.Context, req call, out any) func(node string) (Meta, *Error) {
	answers := make(chan nodeResponse, len(c.nodes))
	pending := map[string]bool{} // the nodes that were asked and have not responded
	silenceLimit := firstSilence

	return func(node string) (Meta, *Error) {
		var silent <-chan time.Time // stays nil if the node's earlier request is still pending
		if !pending[node] {
			pending[node] = true
			go func() {
				// Requests overlap, so each decodes into its own value.
				a := nodeResponse{node: node, out: reflect.New(reflect.TypeOf(out).Elem())}
				a.meta, a.err = c.tryNode(ctx, node, req, nil, a.out.Interface())
				answers <- a
			}()
			if len(pending) == len(c.nodes) { // no node is left to ask, so allow the time to find a leader
				silenceLimit = lastSilence
			}
			silent = time.After(silenceLimit)
			silenceLimit = nextSilence // further nodes get less time than the first
		}

		select {
		case a := <-answers:
			delete(pending, a.node)
			if a.err == nil {
				reflect.ValueOf(out).Elem().Set(a.out.Elem())
			}
			return a.meta, a.err
		case <-silent:
			return Meta{}, transportError(node, context.DeadlineExceeded)
		}
	}
}
