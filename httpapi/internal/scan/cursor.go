package scan

import (
	"encoding/base64"
	"encoding/binary"
	"hash/fnv"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/text/filter"
)

// Cursor marks where the next page begins. It is bound to the epoch, the query and the list's internal number, so it survives a
// rename. Clients see the base64 encoding of version, epoch, query hash, list number, id and text.
type Cursor struct {
	Epoch     uint64
	QueryHash uint64
	ListNum   uint64 // 0 for queries of several lists
	ID        uint64
	Text      string // a date, the name of a list, or a sort key
}

// During an upgrade, nodes may issue cursors of two versions. A client that sends the wrong version must start again.
const (
	CursorVersion  = 1
	CursorVersions = 15 // highest plausible version; anything above is malformed
)

// MaxCursorText allows for the longest sort key plus a timestamp.
const MaxCursorText = filter.MaxKey + 16

func (c Cursor) String() string {
	b := append(make([]byte, 0, 64), CursorVersion)
	b = binary.AppendUvarint(b, c.Epoch)
	b = binary.BigEndian.AppendUint64(b, c.QueryHash)
	b = binary.AppendUvarint(binary.AppendUvarint(b, c.ListNum), c.ID)
	b = append(b, c.Text...)
	return base64.RawURLEncoding.EncodeToString(b)
}

var ErrCursor = &todo.Invalid{Field: "cursor", Reason: "must be one that this query returned as next"}
var ErrCursorVersion = problem.New(api.CodeGone, "the cursor is of another version of todod: start again without one")

var (
	ErrCursorEpoch = problem.New(api.CodeGone, "the cursor is from before a restore: start again at the first page")
	ErrStaleCursor = problem.New(api.CodeGone, "the cursor is from before a restore or of another list: start again at the first page")
)

// IsStale reports whether the cursor belongs to another epoch or list. Epoch 0 means the first page.
func (c Cursor) IsStale(epoch, list uint64) bool {
	return c.Epoch != 0 && (c.Epoch != epoch || c.ListNum != list)
}

// ParseCursor decodes a cursor, and refuses one that was issued for another query. The text is base64url of:
//
//	version (1 byte) | epoch (uvarint, not 0) | query hash (8 bytes) | list number (uvarint) | ID (uvarint) | text
func ParseCursor(text string, queryHash uint64) (c Cursor, err error) {
	const hashLen = 8
	const maxLen = 1 + hashLen + 3*binary.MaxVarintLen64 + MaxCursorText

	b, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil || len(b) == 0 {
		return c, ErrCursor
	}
	version := b[0]
	plausible := len(b) > 1 && version > 0 && version <= CursorVersions // a higher first byte is garbage, and no later format
	if version != CursorVersion && plausible {                          // a node of another release has issued it
		return c, ErrCursorVersion
	}
	if version != CursorVersion || len(b) > maxLen {
		return c, ErrCursor
	}
	b = b[1:]

	var n int
	c.Epoch, n = binary.Uvarint(b)
	if n <= 0 || c.Epoch == 0 || len(b) < n+hashLen {
		return c, ErrCursor
	}
	c.QueryHash = binary.BigEndian.Uint64(b[n:])
	b = b[n+hashLen:]

	c.ListNum, n = binary.Uvarint(b)
	if n <= 0 || c.QueryHash != queryHash {
		return c, ErrCursor
	}
	b = b[n:]

	c.ID, n = binary.Uvarint(b)
	if n <= 0 {
		return c, ErrCursor
	}
	c.Text = string(b[n:])
	return c, nil
}

// HashQuery hashes the parts of a query. Length prefixes keep the boundaries unambiguous.
func HashQuery(parts ...string) uint64 {
	b := make([]byte, 0, 128)
	for _, p := range parts {
		b = append(binary.AppendUvarint(b, uint64(len(p))), p...)
	}
	h := fnv.New64a()
	h.Write(b)
	return h.Sum64()
}
