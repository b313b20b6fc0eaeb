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
		in.eachChunk(file, func(chunk []byte) { w.writeRecord(recChunk, chunk) })
	}
}

// fileReader is how far a backupReader has read the comments of a list.
type fileReader struct {
	last   string           // the key of the last comment
	file   *todo.Attachment // whose chunks come next; nil for none
	offset int64
	sum    hash.Hash
}

// loadComment checks the place of a valid comment, and expects the chunks of its file.
func (r *backupReader) loadComment(key string, payload []byte) error {
	if key <= r.files.last || binary.BigEndian.Uint64([]byte(key)) > r.list.LastID {
		return damagedBackup("a comment is out of place")
	}
	r.files = fileReader{last: key, file: decodeComment(key, payload).File, sum: sha256.New()}
	return nil
}

// loadChunk checks the next chunk of the last comment's file, and passes it to the builder, if there is one. With
// checkTexts it also verifies the file's SHA-256 after the last chunk.
func (r *backupReader) loadChunk(chunk []byte) error {
	progress := &r.files
	if progress.file == nil || int64(len(chunk)) != min(ChunkSize, progress.file.Size-progress.offset) {
		return damagedBackup("a part of an attachment is out of place")
	}
	key := chunkKey(progress.file.ID, progress.offset)
	if r.checkTexts {
		progress.sum.Write(chunk)
	}
	progress.offset += int64(len(chunk))
	if progress.offset == progress.file.Size {
		if r.checkTexts && [sha256.Size]byte(progress.sum.Sum(nil)) != progress.file.SHA256 {
			return damagedBackup("an attachment has another SHA-256")
		}
		progress.file = nil
	}
	if r.builder == nil {
		return nil
	}
	return r.builder.addChunk(key, chunk)
}

func (b *builder) addChunk(key string, chunk []byte) error {
	if b.Get(key) != nil {
		return damagedBackup("two comments have the same attachment")
	}
	b.chunkBytes += uint64(len(chunk))
	return b.Insert(key, append(boltstore.NewRow(len(chunk)), chunk...))
}
