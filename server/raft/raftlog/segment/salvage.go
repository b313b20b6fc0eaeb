package segment

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/server/internal/badblock"
)

// Remains are the parts of a log that Salvage could read.
type Remains struct {
	Entries []*raft.Log // the intact ones that were asked for, in order, perhaps with gaps
	Last    uint64      // the highest index that the log is known to have held
	Open    bool        // the log has lost its end, so it may have held more
}

// Salvage reads the entries after the last applied one from a log that may be damaged, and changes nothing. It uses Owner, End and
// Stamp of the options. Stamp is 0 if raft.db cannot be read. Another owner's segment counts as lost, and so does a bad block.
func Salvage(dir string, applied uint64, opt Options) (Remains, error) {
	numbers, err := listSegments(dir)
	if err != nil && !badblock.Is(err) {
		return Remains{}, err
	}
	m, err := readManifest(dir)
	if err != nil && !badblock.Is(err) {
		return Remains{}, err
	}

	r := Remains{Open: true} // Open means that the end of the log is unknown
	prevSum := uint32(0)
	for i, n := range numbers {
		b, hasBadBlock, err := badblock.ReadFile((&Log{dir: dir}).path(n))
		if err != nil {
			return r, err
		}
		s, owner, headerOK := parseHeader(b)
		tooShort := !headerOK && len(b) < headerSize+recordSize
		foreign := headerOK && owner != opt.Owner
		switch {
		case tooShort, allZero(b), foreign: // nothing in this file is usable
			r.Open = true
			continue
		case !headerOK:
			s = guessHeader(b, prevSum)
		case s.first == 0: // the log was cleared
			r = Remains{}
		default:
			r.Last = max(r.Last, s.first-1) // the header proves that the earlier entries existed
		}
		mayBeTorn := opt.End == nil && i == len(numbers)-1 && !hasBadBlock // a bad block may hide later writes
		prevSum = r.scan(s, b, applied, mayBeTorn)
	}

	if m.stamp != opt.Stamp && opt.Stamp != 0 {
		m = manifest{} // outdated, as after a run of an earlier release that does not write it
	}
	if len(numbers) > 0 && numbers[len(numbers)-1] < m.newestNumber { // the newest file is missing
		r.Open = true
	}
	if opt.End != nil { // a clean stop recorded the end
		r.Last = opt.End.Index
		r.Open = false
	}
	if m.lostEnd(r.Last, applied) { // later entries may be lost with the applied ones
		r.Open = true
	}
	return r, nil
}

// scan adds the intact entries above the index applied from the segment file b. After damage it searches byte by byte
// for the next record. It sets r.Open if it cannot tell where the records end, and returns the checksum of the last
// one. mayBeTorn says that a crash may have interrupted the file's last write.
func (r *Remains) scan(s *segment, b []byte, applied uint64, mayBeTorn bool) uint32 {
	prevSum := s.prevSum
	used := len(bytes.TrimRight(b, "\x00"))
	recordEnd := headerSize // the end of the last record
	for offset := recordEnd; offset < used && offset+recordSize <= len(b); {
		rest := b[offset:]
		if offset == recordEnd {
			fixFlippedBit(rest, s.salt)
		}

		isNext := isRecord(rest, s.salt) && recordIndex(rest) > r.Last
		var entry *raft.Log
		if isNext {
			entry = intactEntry(rest, s.salt, prevSum)
		}

		invalidAtBoundary := entry == nil && offset == recordEnd
		if invalidAtBoundary && mayBeTorn &&
			isTorn(rest, int64(recordEnd), s.salt) && !writeFollows(rest, s.salt, r.Last+1) {
			// A torn last write is the true end of the log, unless the file was cut here or nothing in it is readable.
			cutHere := len(b) < int(s.size) && (isNext || len(rest) < sector)
			nothingReadable := s.size == 0 && recordEnd == headerSize // a guessed header has no size
			r.Open = cutHere || nothingReadable
			if index := tornIndex(rest, s.salt, r.nextIndex()); index != 0 && index <= applied {
				r.Open = true // no crash tore an applied entry, so later ones may be lost too
			}
			return prevSum
		}

		if !isNext {
			offset++
			continue
		}
		r.Last = recordIndex(rest)
		prevSum = recordSum(rest)
		if entry != nil && entry.Index > applied {
			r.Entries = append(r.Entries, entry)
		}
		recordEnd = offset + recordSize + int(recordDataSize(rest))
		offset = recordEnd
	}

	fileCut := recordEnd+recordSize > len(b) && len(b) != int(s.size)
	garbageFollows := recordEnd < used && len(bytes.TrimLeft(b[recordEnd:used], "\x00")) > 1 // one byte may be a flipped bit
	r.Open = fileCut || garbageFollows
	return prevSum
}

// nextIndex returns the index of the entry that comes next, 0 if it may be any.
func (r *Remains) nextIndex() uint64 {
	if r.Last == 0 {
		return 0
	}
	return r.Last + 1
}

// intactEntry returns the entry of the record at the beginning of b, or nil if it is damaged. The record's checksum
// depends on prevSum, which may be lost. So an entry also counts if it has no data, or if the checksum inside its data
// shows no damage.
func intactEntry(b []byte, salt, prevSum uint32) *raft.Log {
	e := &raft.Log{Index: recordIndex(b), Term: recordTerm(b), Type: raft.LogType(b[kindOffset] &^ startsWrite)}
	if _, _, ok := parseRecord(b, salt, prevSum, e.Index, e); ok {
		return e
	}
	size := recordSize + int(recordDataSize(b))
	if size > len(b) {
		return nil
	}
	e.Data = b[recordSize:size:size]
	if _, _, err := machine.DecodeLogEntry(e.Data); len(e.Data) > 0 && errors.Is(err, machine.ErrDamaged) {
		return nil
	}
	return e
}

// fixFlippedBit corrects one flipped bit in the part of a record that its check covers.
func fixFlippedBit(b []byte, salt uint32) {
	for bit := 0; bit < sumOffset*8 && !isRecord(b, salt); bit++ {
		b[bit/8] ^= 1 << (bit % 8)
		if !isRecord(b, salt) {
			b[bit/8] ^= 1 << (bit % 8)
		}
	}
}

// guessHeader reconstructs the two values of a damaged header that are needed to read the records of the file b: the
// salt of their checks, and the checksum that the first record continues. prevSum is the last checksum of the previous
// file. The salt can be computed from the first record, but any 25 bytes yield some salt. So that salt counts only if
// the record's checksum or the second record confirms it. Otherwise the header's values stay.
func guessHeader(b []byte, prevSum uint32) *segment {
	s := &segment{
		prevSum: binary.BigEndian.Uint32(b[prevSumOffset:]),
		salt:    binary.BigEndian.Uint32(b[saltOffset:]),
	}
	firstRecord := b[headerSize:]
	salt := saltOf(firstRecord)
	size := recordSize + uint64(recordDataSize(firstRecord))
	if size > uint64(len(firstRecord)) { // the first record is damaged too
		return s
	}
	for _, candidateSum := range []uint32{s.prevSum, prevSum} {
		if _, _, ok := parseRecord(firstRecord, salt, candidateSum, recordIndex(firstRecord), new(raft.Log)); ok {
			return &segment{prevSum: candidateSum, salt: salt}
		}
	}
	// Unused space is all zeros, and would confirm its own salt.
	if !allZero(firstRecord[:recordSize]) && isRecord(firstRecord[size:], salt) {
		s.salt = salt
	}
	return s
}

// saltOf returns the salt with which the record at the beginning of b was written. It runs the CRC of its check backwards.
func saltOf(b []byte) uint32 {
	crc := ^binary.BigEndian.Uint32(b)
	for i := kindOffset; i >= dataSizeOffset; i-- {
		for range 8 {
			if top := crc >> 31; top == 1 {
				crc = (crc^crc32.Castagnoli)<<1 | 1
			} else {
				crc <<= 1
			}
		}
		crc ^= uint32(b[i])
	}
	return ^crc
}

// Owner returns the owner in the first intact header in a folder, or "".
func Owner(dir string) string {
	numbers, _ := listSegments(dir) // Salvage reports errors
	for _, n := range numbers {
		b, _, _ := badblock.ReadFile((&Log{dir: dir}).path(n))
		if _, owner, ok := parseHeader(b); ok {
			return owner
		}
	}
	return ""
}
