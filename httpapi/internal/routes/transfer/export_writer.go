package transfer

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/format"
	"todod/httpapi/internal/importer"
	"todod/httpapi/internal/intake"
	"todod/httpapi/internal/routes/lists"
	"todod/httpapi/internal/scan"
	"todod/httpapi/internal/web"
	"todod/httpapi/internal/wire"
	"todod/server"
)

// export buffers the output of an encoder, beyond ExportBuffer in a temporary file, and sends it.
type export struct {
	req        *web.Request
	view       *server.Reading
	list       *todo.List
	format     *format.Format
	deadline   time.Time
	buf        []byte
	spool      *server.Spool // what comes before buf; nil for nothing
	out        io.Writer     // nil until the first flush
	viewClosed bool

	archive *exportArchive // nil unless the file is a ZIP
	filters []byte         // the saved filters as JSON, if it is the ZIP of all lists and there are any
}

func (x *export) closeView() {
	if !x.viewClosed {
		x.viewClosed = true
		x.view.Close()
	}
}

func (x *export) Write(b []byte) (int, error) {
	x.buf = append(x.buf, b...)
	if len(x.buf) < web.ExportBuffer {
		return len(b), nil
	}
	inTime := time.Now().Before(x.deadline) // if not, flush fails, and the view is closed
	if x.out == nil && inTime && x.spoolBuffer() {
		return len(b), nil
	}
	return len(b), x.flush()
}

// spoolBuffer moves the buffer to the temporary file, and reports whether that worked. An export must work on a full disk too.
func (x *export) spoolBuffer() bool {
	var err error
	if x.spool == nil {
		x.spool, err = x.req.Server.Node.Spool()
	}
	if err == nil {
		_, err = x.spool.Write(x.buf)
	}
	if err == nil {
		x.buf = x.buf[:0]
	}
	return err == nil
}

func (x *export) dropSpool() {
	if x.spool != nil {
		x.spool.Close()
		x.spool = nil
	}
}

// flush sends the output so far: first the temporary file (the spool), then the buffer. Each chunk has a deadline.
// Large output is compressed if the client accepts that.
func (x *export) flush() (err error) {
	// The first call chooses the writer: a ZIP archive, gzip or the plain response.
	if x.out == nil && x.archive != nil {
		if x.out, err = x.archive.begin(); err != nil {
			return err
		}
	}

	if x.out == nil {
		x.out = web.TimedWriter{Req: x.req}
		isLarge := x.spool != nil || len(x.buf) >= web.MinGzip
		if isLarge && web.AcceptsGzip(x.req.HTTP.Header["Accept-Encoding"]) {
			x.req.SetGzipHeaders()
			x.out, _ = gzip.NewWriterLevel(x.out, gzip.BestSpeed) // not from the pool: a slow download would hold it for long
		}
	}

	defer x.dropSpool()
	pending := io.Reader(bytes.NewReader(x.buf))
	x.buf = x.buf[:0]
	if x.spool != nil {
		pending = io.MultiReader(x.spool.Reader(), pending)
	}

	for time.Now().Before(x.deadline) {
		_, err := io.CopyN(x.out, pending, web.StreamChunk)
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
	return fmt.Errorf("it took longer than %s", exportTimeout)
}

// finish sends the rest of the file.
func (x *export) finish() error {
	err := x.flush()
	if x.archive != nil && err == nil {
		return x.archive.finish()
	}
	if z, ok := x.out.(*gzip.Writer); ok && err == nil {
		return z.Close()
	}
	return err
}

// writeList writes x.list as a complete file.
func (x *export) writeList(head format.Head) error {
	enc, err := x.format.Encoder(x, head)
	if err == nil {
		err = x.writeEntries(enc)
	}
	if err != nil {
		return err
	}
	return enc.Close()
}

// writeAllLists writes the JSON exports of the caller's own lists as the elements of an array.
func (x *export) writeAllLists() error {
	x.buf = append(x.buf, `{"format":"todod","version":1,"lists":[`+"\n"...)
	comma := ""
	err := x.eachList(func(own bool) error {
		if !own {
			return nil
		}
		x.buf = append(x.buf, comma...)
		comma = ","
		return x.writeList(format.Head{List: x.list.Name, Rev: x.list.Rev, Properties: lists.Wire(x.view.View, x.list)})
	})
	x.buf = append(x.buf, ']')

	if x.filters != nil {
		x.buf = append(x.buf, `,"filters":`...)
		x.buf = append(x.buf, x.filters...)
	}
	x.buf = append(x.buf, "}\n"...)
	return err
}

// eachList calls do with x.list set to each list that the caller may read.
func (x *export) eachList(do func(own bool) error) error {
	for after, more := "", true; more; {
		var page []todo.List
		page, more = x.view.Lists("", after, todo.MaxPage)
		for i := range page {
			x.list = &page[i]
			after = page[i].Name
			if err := do(lists.Wire(x.view.View, x.list).Owner == ""); err != nil {
				return err
			}
		}
	}
	return nil
}

// writeEntries writes the entries in their manual order, so that an import restores it.
func (x *export) writeEntries(enc format.Encoder) error {
	if x.format.Tree {
		return x.writeTree(enc)
	}
	return x.eachEntry(func(e *todo.Entry) error { return x.encode(enc, e, 0) })
}

// eachEntry calls visit with the entries of the list in their manual order, except the values that expire. It reads them
// in pages, so that no scan is running while visit sends something.
func (x *export) eachEntry(visit func(e *todo.Entry) error) error {
	var after todo.Position
	page := make([]todo.Entry, 0, todo.MaxPage)
	for {
		page = page[:0]
		size := 0
		full := false
		x.view.InOrder(x.list.Name, after, func(e todo.Entry) bool {
			page = append(page, e)
			size += e.Size()
			full = len(page) == todo.MaxPage || size >= scan.PageBytes
			return !full
		})
		for i := range page {
			if x.expires(&page[i]) {
				continue
			}
			if err := visit(&page[i]); err != nil {
				return err
			}
		}
		if err := x.req.HTTP.Context().Err(); !full || err != nil {
			return err
		}
		after = page[len(page)-1].Position()
	}
}

// encode writes one entry to the export, at a depth of nesting. For a ZIP it also queues the entry's attached files.
func (x *export) encode(enc format.Encoder, entry *todo.Entry, depth int) error {
	out := format.Entry{Todo: intake.Todo{Entry: wire.Entry(0, x.list.Name, entry)}, Depth: depth}
	out.UID = x.list.UID(entry)
	if out.Parent != 0 {
		if parent, ok := x.view.Entry(x.list.Name, out.Parent); ok {
			out.Above = x.list.UID(&parent) // some formats name a parent by its UID
		}
	}
	if x.format.Name == format.JSON { // only JSON holds the bytes of a value
		out.Bytes = wire.Bytes(entry.More, x.view.View)
	}
	// The hashes would let a guest confirm a guess of what the to-do said before the share.
	if x.format.Name == format.JSON && entry.More.Get().Imported != "" && x.view.May(x.list.Name) == todo.Own {
		out.Imported = importer.HashesToExport(entry)
	}
	if x.format.Name == format.JSON && entry.More.Get().Thread.Len() > 0 { // only JSON holds comments
		comments, _ := x.view.Comments(x.list.Name, entry.ID)
		for i := range comments {
			out.Comments = append(out.Comments, wire.Comment(&comments[i]))
			if x.archive != nil {
				x.archive.add(x.list.Name, entry.ID, &comments[i])
			}
		}
	}
	return enc.Encode(&out)
}

// writeTree writes each entry followed by its subtasks. It keeps the ids of the list in memory, some 50 bytes each.
func (x *export) writeTree(enc format.Encoder) error {
	const topLevel = 0 // the parent of an entry that is no subtask
	children := map[uint64][]uint64{}
	exists := map[uint64]bool{topLevel: true}
	err := x.eachEntry(func(e *todo.Entry) error {
		parent := e.More.Get().Parent
		children[parent] = append(children[parent], e.ID)
		exists[e.ID] = true
		return nil
	})
	if err != nil {
		return err
	}

	for _, parent := range slices.Sorted(maps.Keys(children)) {
		if !exists[parent] { // entries whose parent is gone are written at the top level
			children[topLevel] = append(children[topLevel], children[parent]...)
		}
	}

	var walk func(ids []uint64, depth int) error
	walk = func(ids []uint64, depth int) error {
		for _, id := range ids {
			e, ok := x.view.Entry(x.list.Name, id)
			if !ok {
				continue
			}
			if err := x.encode(enc, &e, depth); err != nil {
				return err
			}
			if err := walk(children[id], depth+1); err != nil {
				return err
			}
		}
		return nil
	}
	return walk(children[topLevel], 0)
}
