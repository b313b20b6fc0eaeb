package format

import "todod/fsm/todo"

// The limits of a file, each with its reason.
const (
	// maxEntries limits the to-dos in a file to the capacity of a list.
	maxEntries = todo.MaxEntries
	// maxRecord limits the bytes of one to-do in a file. A to-do has up to 16 KiB of notes and 16 KiB of other properties.
	// Escaping every character as \u0000 makes it six times as long.
	maxRecord = 512 << 10
	// maxWhole limits the bytes of a file that cannot be streamed. It allows about 30,000 Google tasks.
	maxWhole = 16 << 20
	// maxAhead limits the compressed read-ahead buffer for CSV. It holds about 500,000 rows.
	maxAhead = 16 << 20
	// maxKept limits the bytes of other programs' data in x. JSON encoding may double them.
	maxKept = todo.MaxX / 2
	// maxCells and maxCell limit the cells per CSV row and the bytes per cell. No field needs more.
	maxCells = 256
	maxCell  = 64 << 10
	// maxPreamble is how many rows are searched for the header row.
	maxPreamble = 10
	// maxNesting is the maximum nesting depth of JSON. Real values of x are shallow.
	maxNesting = 64
	// maxSeries limits how many series of repeating tasks are tracked per file.
	maxSeries = 1000
)
