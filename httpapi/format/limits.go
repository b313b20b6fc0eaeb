package format

import "todod/fsm/todo"

// The limits of a file, each with its reason.
const (
	// maxEntries limits the to-dos in a file to the capacity of a list.
	maxEntries = todo.MaxEntries
	// maxWhole limits the bytes of a file that cannot be streamed: an archive, or the JSON of another program.
	maxWhole = 64 << 20
	// smallFile is the size from which such a file needs Job.Reserve.
	smallFile = 2 << 20
	// maxObjects limits the objects in such JSON. An index takes some 100 bytes for each.
	maxObjects = 1_000_000
	// maxProjectDepth limits the nesting of projects. Each level is scanned again.
	maxProjectDepth = 16
	// maxMembers and maxUnpacked limit the files of an archive and their bytes. The bytes are those of the largest plain file.
	maxMembers  = 10_000
	maxUnpacked = 256 << 20
	// maxOwnMembers and maxDirectory limit the files of todod's own archive and the bytes of their records, which stay in memory.
	maxOwnMembers = 100_000
	maxDirectory  = 24 << 20
	// maxSamples is how many values of a column show whether it fits a field. As many distinct later values are added.
	maxSamples = 50
	// maxParents limits the ids and titles by which the rows of a table find their parents. Later rows are found by id only.
	maxParents = 400_000
	// maxColumns limits the columns in a report. An archive may hold thousands of tables.
	maxColumns = 2000
	// maxAhead limits the compressed read-ahead buffer for tables. It holds about 500,000 rows.
	maxAhead = 16 << 20
	// maxCells and maxCell limit the cells per CSV row and the bytes per cell. No field needs more.
	maxCells = 256
	maxCell  = 128 << 10
	// maxPreamble is how many rows are searched for the header row.
	maxPreamble = 20
	// maxSeries limits how many series of repeating tasks are tracked per file.
	maxSeries = 1000
)
