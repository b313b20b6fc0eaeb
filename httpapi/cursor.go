package httpapi

import (
	"encoding/base64"
	"encoding/binary"
	"hash/fnv"

	"todod/fsm/todo"
	"todod/fsm/todo/filter"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
)

// cursor marks where the next page begins. It is bound to the epoch, the query and the list's internal number, so it survives a
// rename. Clients see the base64 encoding of version, epoch, query hash, list number, id and text.
type cursor struct {
	epoch     uint64
	queryHash uint64
	listNum   uint64 // 0 for queries of several lists
	id        uint64
	text      string // a date, the name of a list, or a sort key
}

// During an upgrade, nodes may issue cursors of two versions. A client that sends the wrong version must start again.
const (
	cursorVersion  = 1
	cursorVersions = 15 // highest plausible version; anything above is malformed
)

// maxCursorText allows for the longest sort key plus a timestamp.
const maxCursorText = filter.MaxKey + 16

func (c cursor) String() string {
	b := append(make([]byte, 0, 64), cursorVersion)
	b = binary.AppendUvarint(b, c.epoch)
	b = binary.BigEndian.AppendUint64(b, c.queryHash)
	b = binary.AppendUvarint(binary.AppendUvarint(b, c.listNum), c.id)
	b = append(b, c.text...)
	return base64.RawURLEncoding.EncodeToString(b)
}

var errCursor = &todo.Invalid{Field: "cursor", Reason: "must be one that this query returned as next"}
var errCursorVersion = problem.New(api.CodeGone, "the cursor is of another version of todod: start again without one")

var (
	errCursorEpoch = problem.New(api.CodeGone, "the cursor is from before a restore: start again at the first page")
	errStaleCursor = problem.New(api.CodeGone, "the cursor is from before a restore or of another list: start again at the first page")
)

// isStale reports whether the cursor belongs to another epoch or list. Epoch 0 means the first page.
func (c cursor) isStale(epoch, list uint64) bool {
	return c.epoch != 0 && (c.epoch != epoch || c.listNum != list)
}

// parseCursor decodes a cursor, and refuses one that was issued for another query. The text is base64url of:
//
//	version (1 byte) | epoch (uvarint, not 0) | query hash (8 bytes) | list number (uvarint) | ID (uvarint) | text
func parseCursor(text string, queryHash uint64) (c cursor, err error) {
	const hashLen = 8
	const maxLen = 1 + hashLen + 3*binary.MaxVarintLen64 + maxCursorText

	b, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil || len(b) == 0 {
		return c, errCursor
	}
	version := b[0]
	plausible := len(b) > 1 && version > 0 && version <= cursorVersions // a higher first byte is garbage, and no later format
	if version != cursorVersion && plausible {                          // a node of another release has issued it
		return c, errCursorVersion
	}
	if version != cursorVersion || len(b) > maxLen {
		return c, errCursor
	}
	b = b[1:]

	var n int
	c.epoch, n = binary.Uvarint(b)
	if n <= 0 || c.epoch == 0 || len(b) < n+hashLen {
		return c, errCursor
	}
	c.queryHash = binary.BigEndian.Uint64(b[n:])
	b = b[n+hashLen:]

	c.listNum, n = binary.Uvarint(b)
	if n <= 0 || c.queryHash != queryHash {
		return c, errCursor
	}
	b = b[n:]

	c.id, n = binary.Uvarint(b)
	if n <= 0 {
		return c, errCursor
	}
	c.text = string(b[n:])
	return c, nil
}

// hashQuery hashes the parts of a query. Length prefixes keep the boundaries unambiguous.
func hashQuery(parts ...string) uint64 {
	b := make([]byte, 0, 128)
	for _, p := range parts {
		b = append(binary.AppendUvarint(b, uint64(len(p))), p...)
	}
	h := fnv.New64a()
	h.Write(b)
	return h.Sum64()
}
