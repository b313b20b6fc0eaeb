package history

import (
	"testing"

	"github.com/anishathalye/porcupine"
)

func TestKeys(t *testing.T) {
	put := func(call, end int64, in KeyOp, status int) porcupine.Operation {
		in.Method = "PUT"
		return op(call, end, in, KeyResult{Status: status, ETag: in.Title})
	}
	get := func(call int64, status int, title string) porcupine.Operation {
		return op(call, call+1, KeyOp{Method: "GET"}, KeyResult{status, title, title})
	}
	a, b := KeyOp{Title: "a"}, KeyOp{Title: "b"}
	created := put(1, 2, a, 201)
	deleted := op(3, 4, KeyOp{Method: "DELETE"}, KeyResult{Status: 204})
	lost := op(1, never, KeyOp{Method: "PUT", Title: "a"}, KeyResult{})
	for name, c := range map[string]struct {
		ops  []porcupine.Operation
		want bool
	}{
		"one of two puts creates":     {[]porcupine.Operation{put(1, 4, a, 200), put(2, 3, b, 201), get(5, 200, "a")}, true},
		"both create":                 {[]porcupine.Operation{put(1, 4, a, 201), put(2, 3, b, 201)}, false},
		"one gets a conflict":         {[]porcupine.Operation{put(1, 4, a, 409), put(2, 3, b, 201)}, false},
		"a create-only put replaces":  {[]porcupine.Operation{created, put(3, 4, KeyOp{Title: "b", OnlyNew: true}, 200)}, false},
		"a swap":                      {[]porcupine.Operation{created, put(3, 4, KeyOp{Title: "b", Match: "a"}, 200)}, true},
		"a swap of a deleted key":     {[]porcupine.Operation{created, deleted, put(5, 6, KeyOp{Title: "b", Match: "a"}, 201)}, false},
		"a read after a delete":       {[]porcupine.Operation{created, deleted, get(5, 200, "a")}, false},
		"an unknown put, seen later":  {[]porcupine.Operation{lost, get(3, 404, ""), get(5, 200, "a")}, true},
		"an unknown put, then unseen": {[]porcupine.Operation{lost, get(3, 200, "a"), get(5, 404, "")}, false},
	} {
		if got := porcupine.CheckOperations(Keys, c.ops); got != c.want {
			t.Errorf("%s: linearizable: %v, want %v", name, got, c.want)
		}
	}
}

func TestKeysThatMayBeMissing(t *testing.T) {
	created := op(1, 2, KeyOp{Method: "PUT", Title: "a"}, KeyResult{201, "a", "a"})
	create := KeyOp{Method: "PATCH", Title: "b"}
	drop := KeyOp{Method: "DELETE", Batch: true}
	absent := KeyOp{Method: MethodCheck, Batch: true, OnlyNew: true}
	same := KeyOp{Method: MethodCheck, Batch: true, Match: "a"}
	for name, c := range map[string]struct {
		exists bool
		in     KeyOp
		out    KeyResult
		want   bool
	}{
		"a patch creates":                 {false, create, KeyResult{Status: 201}, true},
		"a patch creates a second to-do":  {true, create, KeyResult{Status: 201}, false},
		"a delete accepts a missing key":  {false, drop, KeyResult{Status: 200}, true},
		"a delete refuses a missing key":  {false, drop, KeyResult{Status: 404}, false},
		"a delete misses a key":           {true, drop, KeyResult{Status: 200}, false},
		"a check finds no key":            {false, absent, KeyResult{Status: 200}, true},
		"a check misses a key":            {true, absent, KeyResult{Status: 200}, false},
		"a check holds":                   {true, same, KeyResult{200, "a", "a"}, true},
		"a check shows another title":     {true, same, KeyResult{200, "z", "a"}, false},
		"a check holds for a missing key": {false, same, KeyResult{Status: 200}, false},
		"a check has an unknown outcome":  {true, same, KeyResult{}, true},
	} {
		ops := []porcupine.Operation{op(3, 4, c.in, c.out)}
		if c.exists {
			ops = append(ops, created)
		}
		if got := porcupine.CheckOperations(Keys, ops); got != c.want {
			t.Errorf("%s: linearizable: %v, want %v", name, got, c.want)
		}
	}
}
