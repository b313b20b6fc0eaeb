package segment

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/hashicorp/raft"

	"todod/fsm"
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
func Salvage(dir string, after uint64, opt Options) (Remains, error) {
	numbers, err := list(dir)
	if err != nil && !badblock.Is(err) {
		return Remains{}, err
	}
	m, err := readManifest(dir)
	if err != nil && !badblock.Is(err) {
		return Remains{}, err
	}

	r := Remains{Open: true} // Open means that the end of the log is unknown
	sum := uint32(0)
	for i, n := range numbers {
		b, bad, err := badblock.ReadFile((&Log{dir: dir}).path(n))
		if err != nil {
			return r, err
		}
		s, owner, ok := parseHeader(b)
		tooShort := !ok && len(b) < headerSize+recordSize
		foreign := ok && owner != opt.Owner
		switch {
		case tooShort, zero(b), foreign:
			r.Open = true
			continue
		case !ok:
			s = guessHeader(b, sum)
		case s.first == 0: // the log was cleared
			r = Remains{}
		default:
			r.Last = max(r.Last, s.first-1)
		}
		mayBeTorn := opt.End == nil && i == len(numbers)-1 && !bad // a bad block may hide later writes
		sum = r.scan(s, b, after, mayBeTorn)
	}

	if m.stamp != opt.Stamp && opt.Stamp != 0 {
		m = manifest{} // an earlier release ran last
	}
	if len(numbers) > 0 && numbers[len(numbers)-1] < m.newest {
		r.Open = true
	}
	if opt.End != nil {
		r.Last = opt.End.Index
		r.Open = false
	}
	if m.lostEnd(r.Last, after) { // later entries may be lost with the applied ones
		r.Open = true
	}
	return r, nil
}

// scan adds the entries in the file b. It sets Open unless it sees where the records end. It returns the sum of the last one.
func (r *Remains) scan(s *segment, b []byte, after uint64, mayBeTorn bool) uint32 {
	before := s.before
	used := len(bytes.TrimRight(b, "\x00"))
	at := headerSize // the end of the last record
	for from := at; from < used && from+recordSize <= len(b); {
		rest := b[from:]
		if from == at {
			mend(rest, s.salt)
		}

		isNext := isRecord(rest, s.salt) && recordIndex(rest) > r.Last
		var e *raft.Log
		if isNext {
			e = intactEntry(rest, s.salt, before)
		}

		invalidAtBoundary := e == nil && from == at
		if invalidAtBoundary && mayBeTorn &&
			torn(rest, int64(at), s.salt) && !writeFollows(rest, s.salt, r.Last+1) {
			// A torn last write is the true end of the log, unless the file was cut here or nothing in it is readable.
			cutHere := len(b) < int(s.size) && (isNext || len(rest) < sector)
			nothingReadable := s.size == 0 && at == headerSize // a guessed header has no size
			r.Open = cutHere || nothingReadable
			if index := tornIndex(rest, s.salt, r.next()); index != 0 && index <= after {
				r.Open = true // no crash tore an applied entry, so later ones may be lost too
			}
			return before
		}

		if !isNext {
			from++
			continue
		}
		r.Last = recordIndex(rest)
		before = recordSum(rest)
		if e != nil && e.Index > after {
			r.Entries = append(r.Entries, e)
		}
		at = from + recordSize + int(recordDataSize(rest))
		from = at
	}

	fileCut := at+recordSize > len(b) && len(b) != int(s.size)
	garbageFollows := at < used && len(bytes.TrimLeft(b[at:used], "\x00")) > 1 // one byte may be a flipped bit
	r.Open = fileCut || garbageFollows
	return before
}

// next returns the index of the entry that comes next, 0 if it may be any.
func (r *Remains) next() uint64 {
	if r.Last == 0 {
		return 0
	}
	return r.Last + 1
}

// intactEntry returns the entry of the record at the beginning of b, or nil. The sum before it may be lost. A command has a
// checksum of its own, which is enough then.
func intactEntry(b []byte, salt, before uint32) *raft.Log {
	e := &raft.Log{Index: recordIndex(b), Term: recordTerm(b), Type: raft.LogType(b[kindOffset] &^ startsWrite)}
	if _, _, ok := parseRecord(b, salt, before, e.Index, e); ok {
		return e
	}
	size := recordSize + int(recordDataSize(b))
	if size > len(b) {
		return nil
	}
	e.Data = b[recordSize:size:size]
	if _, _, err := fsm.DecodeLogEntry(e.Data); len(e.Data) > 0 && errors.Is(err, fsm.ErrDamaged) {
		return nil
	}
	return e
}

// mend corrects one flipped bit in the part of a record that its check covers.
func mend(b []byte, salt uint32) {
	for bit := 0; bit < sumOffset*8 && !isRecord(b, salt); bit++ {
		b[bit/8] ^= 1 << (bit % 8)
		if !isRecord(b, salt) {
			b[bit/8] ^= 1 << (bit % 8)
		}
	}
}

// guessHeader stands in for the damaged header of the file b. before is the last sum of the file before it. Any 25 bytes are a record
// for some salt. So the salt of the first record counts only if its sum or the second record confirms it.
func guessHeader(b []byte, before uint32) *segment {
	s := &segment{
		before: binary.BigEndian.Uint32(b[prevSumOffset:]),
		salt:   binary.BigEndian.Uint32(b[saltOffset:]),
	}
	first := b[headerSize:]
	salt := saltOf(first)
	size := recordSize + uint64(recordDataSize(first))
	if size > uint64(len(first)) {
		return s
	}
	for _, before := range []uint32{s.before, before} {
		if _, _, ok := parseRecord(first, salt, before, recordIndex(first), new(raft.Log)); ok {
			return &segment{before: before, salt: salt}
		}
	}
	if !zero(first[:recordSize]) && isRecord(first[size:], salt) {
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
	numbers, _ := list(dir) // Salvage reports errors
	for _, n := range numbers {
		b, _, _ := badblock.ReadFile((&Log{dir: dir}).path(n))
		if _, owner, ok := parseHeader(b); ok {
			return owner
		}
	}
	return ""
}
