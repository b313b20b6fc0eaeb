package format0

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"hash"
	"io"

	"todod/fsm/todo"
)

const (
	// PeekSize is the buffer that IsBackup needs: it holds the two lines of text and the record of a list.
	PeekSize  = 16 << 10
	maxRecord = 1 << 20
)

// IsBackup reports whether in begins with a backup of format 0. It consumes nothing. Only format 0 has the number 2.
// Both formats have the number 1, and then they differ only in the identity of each list.
func IsBackup(in *bufio.Reader) (bool, error) {
	head, err := in.Peek(PeekSize)
	if err != nil && err != io.EOF {
		return false, err
	}
	head, first := bytes.CutPrefix(head, []byte("todod backup 1\n"))
	if !first {
		return bytes.HasPrefix(head, []byte("todod backup 2\n")), nil
	}
	_, head, _ = bytes.Cut(head, []byte("\n"))
	head, isList := bytes.CutPrefix(head, []byte{tabList, 1})
	c, number := codec{b: head}, new(uint64)
	return isList && decodes([]byte(c.text("")), new(string), new(bool), number, number, number, number), nil
}

// Backup reads a backup of format 0 as one of format 1. It checks the hash, and leaves all else to the reader of format 1.
// Damage is an io.ErrUnexpectedEOF.
type Backup struct {
	Size int64  // of the original, once it is read
	Hash string // likewise

	in    *bufio.Reader
	about struct {
		ClusterID string `json:"group"`
		Rev       uint64
		Time      int64
	}
	inSum, outSum hash.Hash
	out           bytes.Buffer
	err           error
}

// NewBackup returns a reader for the backup that IsBackup found.
func NewBackup(in *bufio.Reader) *Backup {
	b := &Backup{in: in, inSum: sha256.New(), outSum: sha256.New()}
	b.write([]byte("todod backup 1\n"))
	head, _ := in.Peek(PeekSize)
	start := bytes.IndexByte(head, '\n') + 1
	about := b.read(start + bytes.IndexByte(head[start:], '\n') + 1)[start:]
	b.require(json.Unmarshal(about, &b.about) == nil)
	b.write(bytes.Replace(about, []byte(`"needs":2,`), nil, 1))
	return b
}

func (b *Backup) require(ok bool) {
	if !ok && b.err == nil {
		b.err = io.ErrUnexpectedEOF
	}
}

func (b *Backup) read(n int) []byte {
	p := make([]byte, n)
	if b.err == nil {
		_, b.err = io.ReadFull(b.in, p)
	}
	b.inSum.Write(p)
	b.Size += int64(n)
	return p
}

func (b *Backup) write(p []byte) {
	if b.err == nil {
		b.outSum.Write(p)
		b.out.Write(p)
	}
}

// record is a record of a backup. Its kind is the letter of its table, and says which fields are set.
type record struct {
	kind      byte
	list      todo.List
	deleted   bool
	entry     todo.Entry
	trashed   todo.Trashed
	id, count uint64
	trace     todo.Trace
	raw       string // the hash of an idempotency key, or the counts at the end
	keyed     keyed
}

const recordEnd = 'z'

func (c *codec) record(r *record) {
	switch r.kind {
	case tabList:
		c.code(&r.list.Name, &r.deleted, &r.list)
	case tabEntry:
		c.code(&r.entry)
	case tabTrash:
		c.code(&r.trashed)
	case tabHistory:
		c.code(&r.id, &r.count, &r.trace)
	case tabKey:
		r.raw = c.raw(r.raw, 16)
		c.code(&r.keyed)
	case recordEnd:
		r.raw = c.raw(r.raw, len(c.b))
	default:
		c.bad = true
	}
}

// next reads a record, and the hash after the last one.
func (b *Backup) next() *record {
	head := b.read(3)
	for head[len(head)-1] >= 0x80 && len(head) < 5 {
		head = append(head, b.read(1)...)
	}
	size, _ := binary.Uvarint(head[2:])
	b.require(head[1] == 1 && size <= maxRecord)
	r, c := &record{kind: head[0]}, codec{b: b.read(int(size))}
	c.record(r)
	b.require(!c.bad && len(c.b) == 0)
	if r.kind == recordEnd {
		sum := b.inSum.Sum(nil)
		b.require(bytes.Equal(sum, b.read(sha256.Size)))
		b.Hash = hex.EncodeToString(sum)
	}
	return r
}

// Read implements io.Reader.
func (b *Backup) Read(p []byte) (int, error) {
	for b.out.Len() < len(p) && b.err == nil && b.Hash == "" {
		r := b.next()
		if r.kind == tabList && !r.deleted {
			r.list.Identity = identity(b.about.ClusterID, r.list.Name)
		}
		b.require(r.kind != tabKey || r.keyed.convert())
		c := codec{writing: true, v1: true}
		c.record(r)
		b.write(binary.AppendUvarint([]byte{r.kind, 1}, uint64(len(c.b))))
		b.write(c.b)
		if r.kind == recordEnd {
			b.write(b.outSum.Sum(nil))
		}
	}
	switch {
	case b.out.Len() > 0:
		return b.out.Read(p)
	case b.err != nil:
		return 0, b.err
	}
	return b.in.Read(p) // nothing may follow
}

// identity returns an identity for a list. It is the same in a cluster's folders and backups, so that the UIDs of
// to-dos survive a restore. Lists of later formats have bit 32 set, because epochs are odd.
func identity(cluster, list string) uint64 {
	sum := sha256.Sum256(encode(&cluster, &list))
	return binary.BigEndian.Uint64(sum[:]) &^ (1 << 32)
}
