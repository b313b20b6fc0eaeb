package format

import (
	"bytes"
	"compress/flate"
	"encoding/gob"
)

// spool keeps rows in compressed form, so that they can be read several times.
type spool struct {
	n      int
	packed bytes.Buffer
	pack   *flate.Writer
	enc    *gob.Encoder
}

type spooledRow struct {
	Line  int
	Cells []string
	Fault string
	Depth int
}

func (s *spool) full() bool { return s.packed.Len() >= maxAhead }

// add appends a row. Writing to memory cannot fail.
func (s *spool) add(r row) {
	if s.n++; s.n == 1 {
		s.pack, _ = flate.NewWriter(&s.packed, flate.BestSpeed)
		s.enc = gob.NewEncoder(s.pack)
	}
	_ = s.enc.Encode(spooledRow{r.line, r.cells, r.fault, r.depth})
}

// rows yields the rows. None may be added afterwards.
func (s *spool) rows(yield func(row) bool) {
	if s.n == 0 {
		return
	}
	_ = s.pack.Close()
	dec := gob.NewDecoder(flate.NewReader(bytes.NewReader(s.packed.Bytes())))
	for {
		var r spooledRow
		if dec.Decode(&r) != nil || !yield(row{line: r.Line, cells: r.Cells, fault: r.Fault, depth: r.Depth}) {
			return
		}
	}
}
