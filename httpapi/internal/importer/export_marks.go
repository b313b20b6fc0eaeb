package importer

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"todod/fsm/todo"
)

// exportMark identifies the export of todod that a row is from, by the time of change in the row. It is stored with the hashes.
type exportMark struct {
	id   string // the hash of the cell; "" for a row of any other file
	time string // sorts by time
}

// exportTimeBase is 2020-01-01 in Unix seconds. Six digits of base 36 reach from there to 2088.
const exportTimeBase = 1_577_836_800

// sortableTime returns a time in the length of two hashes: its seconds, and their fraction.
func sortableTime(at time.Time) string {
	seconds := fmt.Sprintf("%06s", strconv.FormatInt(max(0, at.Unix()-exportTimeBase), 36))
	return fmt.Sprintf("%s%06d", seconds[:hashLength], at.Nanosecond()/1e6)
}

// exportMark returns the mark of a row that todod has exported with its time of change, or the zero value.
func (it *item) exportMark() exportMark {
	updated := it.source.Updated
	if !it.origin.Own || updated.IsZero() {
		return exportMark{}
	}
	cell := cmp.Or(it.origin.Updated, updated.UTC().Format(time.RFC3339Nano))
	return exportMark{hashOf(cell), sortableTime(updated)}
}

// isOlderExport reports whether a newer export than that of the item was imported into old, from the same source.
func (it *item) isOlderExport(old *todo.Entry) bool {
	mark := it.exportMark()
	return mark.id != "" && mark.before(importsOf(old).from(it.from).exportMark())
}

// exportMark returns the mark of the export that the hashes are from.
func (h hashes) exportMark() exportMark {
	return exportMark{h[exportLetter], h[exportTimeLetter] + h[exportMillisLetter]}
}

// before reports whether m is from an earlier export than other.
func (m exportMark) before(other exportMark) bool { return m.id != other.id && m.time < other.time }

// markExport adds to the hashes of a row which export they are from.
func (it *item) markExport(read, stored hashes) {
	mark := it.exportMark()
	if mark.id == stored[exportLetter] {
		return
	}
	read[exportLetter] = mark.id
	if mark.id != "" {
		read[exportTimeLetter], read[exportMillisLetter] = mark.time[:hashLength], mark.time[hashLength:]
	}
}
