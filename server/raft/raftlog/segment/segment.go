package segment

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// A segment file begins with a header of headerSize bytes:
//
//	magic 16 | first index 8 | sum of the entry before it 4 | salt 4 | length of owner 2 | owner | ... | size 4 | CRC32C 4
//
// and continues with records, one for each log entry, without gaps:
//
//	check 4 | size of data 4 | index 8 | term 8 | kind 1 | sum 4 | data
//
// The check covers the 21 bytes after it and is salted with the segment's salt, so that no data can pass for a record. The sum
// covers index, term, type, data and the sum of the entry before. After the last record the file holds zeros, up to its allocated
// size. Earlier releases wrote 0 for that size. All numbers are big-endian.
const (
	magic      = "todod raft log 1"
	sector     = 512
	headerSize = sector
	recordSize = 4 + 4 + 8 + 8 + 1 + 4

	// startsWrite marks, in a record's kind, the first entry of a StoreLogs call.
	startsWrite = 0x80
)

// The offsets of the fields in a header.
const (
	firstIndexOffset = 16
	prevSumOffset    = 24
	saltOffset       = 28
	ownerSizeOffset  = 32
	ownerOffset      = 34
	fileSizeOffset   = headerSize - 8
	headerSumOffset  = headerSize - 4
)

// The offsets of the fields in a record.
const (
	dataSizeOffset = 4
	indexOffset    = 8
	termOffset     = 16
	kindOffset     = 24
	sumOffset      = 25
)

// These functions read a field of the record at the beginning of b.

func recordDataSize(b []byte) uint32 { return binary.BigEndian.Uint32(b[dataSizeOffset:]) }
func recordIndex(b []byte) uint64    { return binary.BigEndian.Uint64(b[indexOffset:]) }
func recordTerm(b []byte) uint64     { return binary.BigEndian.Uint64(b[termOffset:]) }
func recordSum(b []byte) uint32      { return binary.BigEndian.Uint32(b[sumOffset:]) }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// record locates one entry of a segment.
type record struct {
	end uint32 // offset of the byte after it
	sum uint32
}

// segment is one open file. The Log that owns it guards all fields.
type segment struct {
	file    *os.File
	path    string
	first   uint64 // index of the first entry, 0 while there is none and any index may come
	prevSum uint32 // sum of the entry before the first
	salt    uint32
	size    int64 // as allocated
	records []record

	oldest, newest int64 // the times of the first and the last entry that have one, Unix ms; see Expired
}

// nextIndex returns the index of the entry that comes next, 0 if it may be any.
func (s *segment) nextIndex() uint64 {
	if s.first == 0 {
		return 0
	}
	return s.first + uint64(len(s.records))
}

// start returns the offset at which the entry at position i of records begins, or will begin.
func (s *segment) start(i int) int64 {
	if i == 0 {
		return headerSize
	}
	return int64(s.records[i-1].end)
}

// endOffset returns the offset after the last record.
func (s *segment) endOffset() int64 { return s.start(len(s.records)) }

// sumBefore returns the sum that the entry at position i continues.
func (s *segment) sumBefore(i int) uint32 {
	if i == 0 {
		return s.prevSum
	}
	return s.records[i-1].sum
}

// header returns the first bytes of the file.
func (s *segment) header(owner string) []byte {
	b := make([]byte, headerSize)
	copy(b, magic)
	binary.BigEndian.PutUint64(b[firstIndexOffset:], s.first)
	binary.BigEndian.PutUint32(b[prevSumOffset:], s.prevSum)
	binary.BigEndian.PutUint32(b[saltOffset:], s.salt)
	binary.BigEndian.PutUint16(b[ownerSizeOffset:], uint16(len(owner)))
	copy(b[ownerOffset:fileSizeOffset], owner)
	binary.BigEndian.PutUint32(b[fileSizeOffset:], uint32(s.size))
	binary.BigEndian.PutUint32(b[headerSumOffset:], crc32.Checksum(b[:headerSumOffset], castagnoli))
	return b
}

// openSegment opens a file and reads its header.
func openSegment(path, owner string, readOnly bool) (*segment, error) {
	flag := os.O_RDWR
	if readOnly {
		flag = os.O_RDONLY
	}
	file, err := os.OpenFile(path, flag, 0)
	if err != nil {
		return nil, err
	}

	b := make([]byte, headerSize)
	if _, err = file.ReadAt(b, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, errors.Join(err, file.Close())
	}

	s, storedOwner, ok := parseHeader(b)
	switch {
	case !ok:
		err = fmt.Errorf("the header of %s: %w", filepath.Base(path), machine.ErrDamaged)
	case owner != "" && storedOwner != owner:
		err = ErrForeign
	default:
		s.file, s.path = file, path
		return s, nil
	}
	return nil, errors.Join(err, file.Close())
}

// parseHeader decodes the header at the beginning of a segment file. ok is false if it is incomplete or damaged.
func parseHeader(b []byte) (s *segment, owner string, ok bool) {
	if len(b) < headerSize ||
		string(b[:len(magic)]) != magic ||
		crc32.Checksum(b[:headerSumOffset], castagnoli) != binary.BigEndian.Uint32(b[headerSumOffset:]) {
		return nil, "", false
	}

	s = &segment{
		first:   binary.BigEndian.Uint64(b[firstIndexOffset:]),
		prevSum: binary.BigEndian.Uint32(b[prevSumOffset:]),
		salt:    binary.BigEndian.Uint32(b[saltOffset:]),
		size:    cmp.Or(int64(binary.BigEndian.Uint32(b[fileSizeOffset:])), defaultSize), // earlier releases wrote 0
	}
	ownerSize := min(int(binary.BigEndian.Uint16(b[ownerSizeOffset:])), headerSumOffset-ownerOffset)
	return s, string(b[ownerOffset : ownerOffset+ownerSize]), true
}

// appendRecord appends the record of an entry to b: check | size of data | index | term | kind | sum | data. The check
// is a salted CRC of the four fields after it. The sum, which is also returned, covers the entry and prevSum.
func appendRecord(b []byte, entry *raft.Log, salt, prevSum uint32, firstOfWrite bool) ([]byte, uint32) {
	start := len(b)
	kind := byte(entry.Type)
	if firstOfWrite {
		kind |= startsWrite
	}
	b = binary.BigEndian.AppendUint32(b, 0) // the check, which is set below
	b = binary.BigEndian.AppendUint32(b, uint32(len(entry.Data)))
	b = binary.BigEndian.AppendUint64(b, entry.Index)
	b = binary.BigEndian.AppendUint64(b, entry.Term)
	b = append(b, kind)
	binary.BigEndian.PutUint32(b[start:], crc32.Update(salt, castagnoli, b[start+dataSizeOffset:]))
	sum := entrySum(b[start+indexOffset:start+kindOffset], byte(entry.Type), entry.Data, prevSum)
	b = binary.BigEndian.AppendUint32(b, sum)
	return append(b, entry.Data...), sum
}

// entrySum covers an entry and the sum of the one before it. place is its index and term as they are stored.
func entrySum(place []byte, kind byte, data []byte, prevSum uint32) uint32 {
	var b [21]byte
	copy(b[:], place)
	b[16] = kind
	binary.BigEndian.PutUint32(b[17:], prevSum)
	return crc32.Update(crc32.Checksum(b[:], castagnoli), castagnoli, data)
}

// parseRecord decodes the record at the beginning of b, whose entry has the given index. The data are part of b.
func parseRecord(b []byte, salt, prevSum uint32, index uint64, entry *raft.Log) (size int, sum uint32, ok bool) {
	if !isRecord(b, salt) || recordIndex(b) != index {
		return 0, 0, false
	}
	size = recordSize + int(recordDataSize(b))
	if size > len(b) {
		return 0, 0, false
	}
	kind := b[kindOffset] &^ startsWrite
	data := b[recordSize:size:size]
	sum = recordSum(b)
	if sum != entrySum(b[indexOffset:kindOffset], kind, data, prevSum) {
		return 0, 0, false
	}
	*entry = raft.Log{Index: index, Term: recordTerm(b), Type: raft.LogType(kind), Data: data}
	return size, sum, true
}

// isRecord reports whether b begins with the fixed part of a record.
func isRecord(b []byte, salt uint32) bool {
	return len(b) >= recordSize && crc32.Update(salt, castagnoli, b[dataSizeOffset:sumOffset]) == binary.BigEndian.Uint32(b)
}

// load reads and checks all entries of the file. It returns the records of the last write, and the part of the file after them.
func (s *segment) load() (lastWrite, rest []byte, err error) {
	info, err := s.file.Stat()
	if err != nil {
		return nil, nil, err
	}
	b := make([]byte, info.Size())
	if _, err := io.ReadFull(io.NewSectionReader(s.file, 0, info.Size()), b); err != nil {
		return nil, nil, err
	}

	rest = b[headerSize:]
	lastWrite = rest
	firstUnknown := s.first == 0 // the header of a new log names no index, so the first record sets it
	if firstUnknown && isRecord(rest, s.salt) {
		s.first = recordIndex(rest)
	}

	for {
		var entry raft.Log
		size, sum, ok := parseRecord(rest, s.salt, s.sumBefore(len(s.records)), s.nextIndex(), &entry)
		if !ok {
			if firstUnknown && len(s.records) == 0 {
				s.first = 0 // the first record was invalid after all
			}
			return lastWrite[:len(lastWrite)-len(rest)], rest, nil
		}

		if rest[kindOffset]&startsWrite != 0 {
			lastWrite = rest
		}
		s.noteTime(&entry)
		rest = rest[size:]
		s.records = append(s.records, record{end: uint32(len(b) - len(rest)), sum: sum})
	}
}

// isTorn reports whether the invalid record at the start of b is a torn write. Disks write whole sectors and the file was zeroed,
// so a torn record has a sector that is still zero. Any other invalid record is corrupt. b begins at offset in the file.
func isTorn(b []byte, offset int64, salt uint32) bool {
	size := recordSize
	if isRecord(b, salt) {
		size += int(recordDataSize(b))
	}
	for from := 0; from < size; {
		restOfSector := sector - int(offset+int64(from))%sector
		to := min(from+restOfSector, size)
		if from >= len(b) || allZero(b[from:min(to, len(b))]) {
			return true
		}
		from = to
	}
	return false
}

// tornIndex returns the index of the torn record at the start of b, or 0 if it is unknown. next is the index that was expected,
// or 0 for any.
func tornIndex(b []byte, salt uint32, next uint64) uint64 {
	if next == 0 && isRecord(b, salt) {
		return recordIndex(b)
	}
	return next
}

func allZero(b []byte) bool { return !slices.ContainsFunc(b, func(c byte) bool { return c != 0 }) }

// writeFollows reports whether rest contains the start of a write with an index above next. If so, more than the last write was
// lost, which a crash cannot explain.
func writeFollows(rest []byte, salt uint32, next uint64) bool {
	for i := 1; i+recordSize <= len(rest); i++ {
		if b := rest[i:]; b[kindOffset]&startsWrite != 0 && isRecord(b, salt) && recordIndex(b) > next {
			return true
		}
	}
	return false
}

// read returns the entry at position i of records.
func (s *segment) read(i int, l *raft.Log) error {
	start := s.start(i)
	b := make([]byte, int64(s.records[i].end)-start)
	if _, err := s.file.ReadAt(b, start); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if _, _, ok := parseRecord(b, s.salt, s.sumBefore(i), s.first+uint64(i), l); !ok {
		return fmt.Errorf("log entry %d: %w", s.first+uint64(i), machine.ErrDamaged)
	}
	return nil
}
