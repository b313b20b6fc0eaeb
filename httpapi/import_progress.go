package httpapi

import (
	"sync"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/server"
)

// runningImports holds what the imports of a node share.
type runningImports struct {
	byKey sync.Map   // of *importer, by importKey
	large sync.Mutex // held by the import that keeps a large file in memory
}

// importKey identifies an import to the session or token that sent it.
type importKey struct{ principal, key string }

// largeUpload limits how long the upload of a large file may keep others waiting. 64 MiB take nine minutes at 1 Mbit/s.
const largeUpload = 10 * time.Minute

var errLargeImport = problem.New(api.CodeOverloaded, "another large archive or JSON file is being imported: try again in a minute")

// begin makes the progress of an import visible, and lets it reserve memory until end is called.
func (ri *runningImports) begin(im *importer, file *body) (end func()) {
	key, reserved := importKey{im.req.principal, im.key}, false
	if im.key != "" {
		ri.byKey.Store(key, im)
	}
	im.job.Reserve = func() error {
		if reserved {
			return nil
		}
		if reserved = ri.large.TryLock(); !reserved {
			return errLargeImport
		}
		file.until = time.Now().Add(largeUpload)
		return nil
	}
	return func() {
		if ri.byKey.CompareAndDelete(key, im); reserved {
			ri.large.Unlock()
		}
	}
}

// getImportProgress sends the progress of the caller's import at this node.
func getImportProgress(req *request) error {
	if req.query.require("key"); req.query.err != nil {
		return req.query.err
	}
	r, err := req.open(req.r.Context(), server.ReadOptions{Level: server.Stale}) // refuses strangers
	if err != nil {
		return err
	}
	r.Close()
	var p api.ImportProgress
	if found, ok := req.s.imports.byKey.Load(importKey{req.principal, req.query.text("key")}); ok {
		im := found.(*importer)
		if p = (api.ImportProgress{Running: true, Handled: im.handled.Load(), Total: im.job.Total.Load()}); p.Total < p.Handled {
			p.Total = 0
		}
	}
	return req.answer(p)
}
