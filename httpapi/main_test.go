package httpapi

import (
	"runtime/debug"
	"sync"
	"testing"
)

// sharedDocs saves tests with many servers from rendering the same documentation for each server.
var sharedDocs = sync.OnceValue(func() staticResponses { return newStaticResponses(table()) })

// The tests collect garbage as rarely as a node does, which saves a tenth of their time.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	m.Run()
}
