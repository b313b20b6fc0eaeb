package httpapi

import (
	"time"
	"unicode/utf8"

	"todod/fsm/todo"
)

// The limits of the API, each with its reason.
const (
	// maxBody is the largest body in bytes. A batch of a thousand long titles fits.
	maxBody = 1 << 20
	// maxText is the longest text in bytes that a PUT by key can store: a title, a line end and notes.
	maxText = utf8.UTFMax*todo.MaxTitle + len("\r\n") + todo.MaxNotes
	// maxHeader is the largest header of a request. net/http answers 431 beyond it. Cookies of browsers are the
	// largest headers in practice.
	maxHeader = 64 << 10
	// feedBytes is how many bytes of encoded changes the feed keeps. A follower that falls behind all of them is
	// disconnected.
	feedBytes = 16 << 20
	// maxCatchUps is how many followers may read from the replica at a time, each up to catchUpChanges changes or
	// catchUpRead bytes.
	maxCatchUps, catchUpChanges, catchUpRead = 4, 1000, 4 << 20
	// maxSyncBytes is how many bytes of changes one sync reads, some 10 ms.
	maxSyncBytes = 16 << 20
	// sendChunk is how many bytes are written to a follower within one deadline.
	sendChunk = 256 << 10
	// keepBuffer is the largest buffer that returns to the pool, so that a large answer does not occupy memory
	// forever.
	keepBuffer = 64 << 10
	// streamChunk is how many bytes of a backup are sent within one deadline.
	streamChunk = 64 << 10
	// textPieceBytes is how many bytes of a long text answer are collected before they are written.
	textPieceBytes = 32 << 10

	// pageBytes is the size of stored rows at which a page ends. A hundred to-dos with the longest notes fit.
	pageBytes = 2 << 20
	// rowBytes of an entry count as one row for slotRows.
	rowBytes = 128
	// maxScan limits the rows scanned for one filtered page, about 5 ms. The next page continues the scan.
	maxScan = 20_000
	// maxSort limits the rows scanned for a sort. It covers the largest list, about 0.3 s.
	maxSort = todo.MaxEntries + maxScan
	// A page sorted by date first tries the date index. Its budget is dateScanRows rows per result, plus 1/dateScanShare of the
	// list. If the budget runs out, the wasted attempt makes the page cost a third more.
	dateScanRows  = 8
	dateScanShare = 20
	// listRows is the cost of finding a list, in rows.
	listRows = 3
	// slotRows is how many rows a request may scan without a scanSlot, and then in each turn.
	slotRows = 4096

	// headerTimeout and bodyTimeout limit how long a client may take to send a header and a body. A slow client
	// holds a goroutine.
	headerTimeout = 5 * time.Second
	bodyTimeout   = 10 * time.Second
	// streamStartTimeout is how long a new stream of changes waits for a leader to confirm its start. It outlasts most
	// elections, and is short enough that a stream without a leader still opens promptly.
	streamStartTimeout = 500 * time.Millisecond
	// idleTimeout is how long a connection may be idle. It is longer than the pause of most pollers, so that they
	// need not reconnect.
	idleTimeout = 2 * time.Minute
	// writeTimeout is how long a client may take to read an answer, in addition to the time of the request. In a
	// stream it applies to each event.
	writeTimeout = 30 * time.Second
	// streamTimeout is how long a backup may stall, because it holds disk space.
	streamTimeout = 30 * time.Second
	// requestTimeout is the default for Config.RequestTimeout.
	requestTimeout = 5 * time.Second
	// heartbeat is the keep-alive interval of an idle stream. It is below the idle timeouts of common proxies and of our clients
	// (30 s).
	heartbeat = 10 * time.Second
	// retryAfter, in seconds, goes with 429 and 503. An election takes less.
	retryAfter = "1"

	minKey, maxKey = 16, 128 // length of an Idempotency-Key in bytes
)

// The limits of import and export.
const (
	// maxImport is the largest file in bytes. Two full lists of plain entries fit.
	maxImport = 256 << 20
	// maxTransfers is how many exports, imports and uploads may run at a time. Each holds up to exportBuffer, or one part of
	// a file and some 40 bytes for each entry.
	maxTransfers = 8
	// exportBuffer is how many bytes of an export are collected in memory. A larger export goes to a temporary file.
	exportBuffer = 4 << 20
	// exportTimeout is how long an export may take. It holds its view until all is in a temporary file.
	exportTimeout = 10 * time.Minute
)
