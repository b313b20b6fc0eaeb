package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"hash"

	"todod/fsm/boltstore"
	"todod/fsm/todo"
)

// In a backup the chunks of a file follow the row of its comment, so no loose file gets in.

// chunks writes the file of a comment, if it has one.
func (w *backupWriter) chunks(in rows, key string, payload []byte) {
	if file := decodeComment(key, payload).File; file != nil {
		in.eachChunk(file, func(chunk []byte) { w.record(recChunk, chunk) })
	}
}

// fileReader is how far a backupReader has read the comments of a list.
type fileReader struct {
	last   string           // the key of the last comment
	file   *todo.Attachment // whose chunks come next; nil for none
	offset int64
	sum    hash.Hash
}

// takeComment checks the place of a valid comment, and expects the chunks of its file.
func (r *backupReader) takeComment(key string, payload []byte) error {
	if key <= r.files.last || binary.BigEndian.Uint64([]byte(key)) > r.list.LastID {
		return damagedBackup("a comment is out of place")
	}
	r.files = fileReader{last: key, file: decodeComment(key, payload).File, sum: sha256.New()}
	return nil
}

func (r *backupReader) takeChunk(chunk []byte) error {
	f := &r.files
	if f.file == nil || int64(len(chunk)) != min(ChunkSize, f.file.Size-f.offset) {
		return damagedBackup("a part of an attachment is out of place")
	}
	key := chunkKey(f.file.ID, f.offset)
	if r.fresh {
		f.sum.Write(chunk)
	}
	f.offset += int64(len(chunk))
	if f.offset == f.file.Size {
		if r.fresh && [sha256.Size]byte(f.sum.Sum(nil)) != f.file.SHA256 {
			return damagedBackup("an attachment has another SHA-256")
		}
		f.file = nil
	}
	if r.to == nil {
		return nil
	}
	return r.to.chunk(key, chunk)
}

func (b *builder) chunk(key string, chunk []byte) error {
	if b.Get(key) != nil {
		return damagedBackup("two comments have the same attachment")
	}
	b.chunkBytes += uint64(len(chunk))
	return b.Insert(key, append(boltstore.NewRow(len(chunk)), chunk...))
}
