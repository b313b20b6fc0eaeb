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
func (c *Client) hedged(ctx context.Context, r call, out any) func(node string) (Meta, *Error) {
	answers := make(chan nodeResponse, len(c.nodes))
	asked, patience := map[string]bool{}, firstSilence

	return func(node string) (Meta, *Error) {
		var silent <-chan time.Time
		if !asked[node] {
			asked[node] = true
			go func() {
				a := nodeResponse{node: node, out: reflect.New(reflect.TypeOf(out).Elem())}
				a.meta, a.err = c.try(ctx, node, r, nil, a.out.Interface())
				answers <- a
			}()
			if len(asked) == len(c.nodes) {
				patience = lastSilence
			}
			silent = time.After(patience)
			patience = nextSilence
		}

		select {
		case a := <-answers:
			delete(asked, a.node)
			if a.err == nil {
				reflect.ValueOf(out).Elem().Set(a.out.Elem())
			}
			return a.meta, a.err
		case <-silent:
			return Meta{}, transportError(node, context.DeadlineExceeded)
		}
	}
}
