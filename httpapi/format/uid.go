package format

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"
)

// uidSuffix is the suffix of generated UIDs. An import matches to-dos by UID, which makes it idempotent, so it generates a UID for
// each to-do without one.

const uidSuffix = "@todod"

// Namer assigns UIDs to the to-dos of one file. It keeps state only for duplicates.
type Namer struct {
	// Taken reports whether an earlier to-do of the file has this UID.
	Taken func(uid string) bool
	next  map[string]int // next sequence number by digest, for duplicates only
}

// UID returns the UID of the next to-do in the file. A missing UID is derived from the title, due date and parent, so it survives
// changes of status or tags. Duplicates get distinct UIDs and stay separate to-dos.
func (n *Namer) UID(e *Entry) string {
	if e.UID != "" {
		return e.UID
	}
	when := e.dueText
	if when == "" {
		when = e.Date + e.Time
	}
	sum := digest(e.Title, when, e.Above)
	for i := max(1, n.next[sum]); ; i++ {
		uid := "c" + strconv.Itoa(i) + "-" + sum + uidSuffix
		if n.Taken(uid) {
			continue
		}
		if i > 1 {
			if n.next == nil {
				n.next = map[string]int{}
			}
			n.next[sum] = i + 1
		}
		return uid
	}
}

// digest returns a short hexadecimal hash of texts.
func digest(texts ...string) string {
	h := sha256.New()
	for _, t := range texts {
		h.Write(strconv.AppendInt(nil, int64(len(t)), 10))
		h.Write([]byte{':'})
		h.Write([]byte(t))
	}
	return hex.EncodeToString(h.Sum(nil)[:12])
}
