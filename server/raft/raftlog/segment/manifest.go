package segment

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
)

const (
	manifestName = "manifest"
	manifestSize = 3*8 + crc32.Size // without the mark
)

// manifest records how far the files of the log reach. It is overwritten in place, and fits in one sector:
//
//	stamp 8 | newest 8 | cut 8 | CRC32C 4 | mark 8
//
// Earlier releases change the segments and ignore the manifest. But each of their starts adds a transaction to raft.db. So the
// manifest counts these transactions, and is valid only while its count is that of raft.db.
//
// The mark is the complement of the stamp while the log is attached. Release 0.5.0 writes only the bytes before the mark, with a
// higher stamp. So the log counts as detached after that release has run.
type manifest struct {
	stamp        uint64
	newestNumber uint64 // the number of a segment that exists; one more may have been added
	cutOffset    int64  // the offset at which that segment is being cut, or 0

	attached bool // the log must reach the replica's last entry; see replica.go
}

// manifestFile is the manifest of a log that is open for writing. The file stays open, so saving needs no descriptor.
type manifestFile struct {
	mu   sync.Mutex
	file *os.File
	manifest
}

// readManifest reads the manifest, whose layout in bytes is: stamp 8 | newest 8 | cut 8 | CRC32C 4 | mark 8. The mark
// is the complement of the stamp if the log is attached, and release 0.5.0 writes none. The result is the zero manifest
// if the file is missing or damaged. An attached log is one that must reach the replica's last entry.
func readManifest(dir string) (manifest, error) {
	b, err := os.ReadFile(filepath.Join(dir, manifestName))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return manifest{}, err
	}
	if len(b) < manifestSize || crc32.Checksum(b[:24], castagnoli) != binary.BigEndian.Uint32(b[24:]) {
		return manifest{}, nil
	}
	m := manifest{
		stamp:        binary.BigEndian.Uint64(b),
		newestNumber: binary.BigEndian.Uint64(b[8:]),
		cutOffset:    int64(binary.BigEndian.Uint64(b[16:])),
	}
	mark := b[manifestSize:]
	m.attached = len(mark) >= 8 && binary.BigEndian.Uint64(mark) == ^m.stamp
	return m, nil
}

// write overwrites the file. The caller holds mu.
func (m *manifestFile) write() error {
	var b []byte
	for _, n := range []uint64{m.stamp, m.newestNumber, uint64(m.cutOffset)} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	b = binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
	var mark uint64
	if m.attached {
		mark = ^m.stamp
	}
	_, err := m.file.WriteAt(binary.BigEndian.AppendUint64(b, mark), 0)
	return err
}

// saveManifest stores the manifest durably.
func (l *Log) saveManifest(newest uint64, cut int64) error {
	m := &l.manifest
	m.mu.Lock()
	m.newestNumber, m.cutOffset = newest, cut
	err := m.write()
	m.mu.Unlock()
	if err != nil {
		return err
	}
	return l.sync(m.file)
}

// AdvanceStamp counts a transaction in raft.db. It does not wait for the disk, since that would slow down elections. If a power
// failure loses the count, the next Open checks the log as one of an earlier release.
func (l *Log) AdvanceStamp() error {
	m := &l.manifest
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stamp++
	return m.write()
}
