// Package history records client operations and their results, and checks that they are linearizable. It omits operations
// reported as not applied. An operation with an unknown outcome may take effect at any time after its call.
package history

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"
)

// The outcomes of an operation.
const (
	Done       = "done" // also a refusal that depends on the state, such as 404 or 412
	NotApplied = "not_applied"
	Unknown    = "unknown"
)

// never is the return time of an operation with an unknown outcome.
const never = 1 << 60

// Input is a RegisterOp, a KeyOp or a ListOp. Operations with different keys do not affect each other.
type Input interface{ key() string }

// History holds the operations of several clients. It may be used concurrently until it is checked.
type History struct {
	clock atomic.Int64
	mu    sync.Mutex
	ops   map[string][]porcupine.Operation // by the key of their input
	open  int
}

// Record runs an operation; do returns its output and its outcome.
func (h *History) Record(client int, input Input, do func() (output any, outcome string)) {
	call := h.clock.Add(1)
	output, outcome := do()
	end := h.clock.Add(1)
	if outcome == NotApplied {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if outcome == Unknown {
		end = never
		h.open++
	}
	if h.ops == nil {
		h.ops = map[string][]porcupine.Operation{}
	}
	h.ops[input.key()] = append(h.ops[input.key()], porcupine.Operation{
		ClientId: client,
		Input:    input,
		Call:     call,
		Output:   output,
		Return:   end,
	})
}

// Len returns the number of operations and the number with an unknown outcome.
func (h *History) Len() (all, unknown int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, ops := range h.ops {
		all += len(ops)
	}
	return all, h.open
}

// Check returns an error if the history is not linearizable or the check times out. In that case it also writes a visualisation
// to the file page, unless page is "".
func (h *History) Check(model porcupine.Model, most time.Duration, page string) error {
	parts := slices.Collect(maps.Values(h.ops))
	model.Partition = func([]porcupine.Operation) [][]porcupine.Operation { return parts }
	result, info := porcupine.CheckOperationsVerbose(model, slices.Concat(parts...), most)
	if result == porcupine.Ok {
		return nil
	}
	if page != "" {
		if err := porcupine.VisualizePath(model, info, page); err != nil {
			return fmt.Errorf("linearizable: %v; no picture of it: %w", result, err)
		}
	}
	return fmt.Errorf("linearizable: %v", result)
}

func describe(input, output any) string { return fmt.Sprintf("%+v -> %+v", input, output) }
