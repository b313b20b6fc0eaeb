package boltstore

import (
	"errors"
	"fmt"
	"io"
	"runtime/debug"

	"todod/fsm/boltfile"
)

// Salvage reads the intact rows of a damaged file, and returns the cluster that it belongs to. It reads the meta row into m, and
// copies the rows to a builder unless that is nil. visit gets each row in the order of the keys, and may call PanicCorrupt.
//
// expendable reports whether the row with a key may be lost. So may all rows between two such keys. Salvage fails with ErrCorrupt
// if any other row is lost, and otherwise as Check does.
func Salvage(
	file io.ReaderAt,
	size int64,
	m Meta,
	to *Builder,
	expendable func(key []byte) bool,
	visit func(key string, payload []byte),
) (cluster string, err error) {
	s := salvager{meta: m, builder: to, expendable: expendable, visit: visit}
	err = s.read(file, size)
	return s.cluster, err
}

// salvager holds the arguments and the progress of Salvage.
type salvager struct {
	meta       Meta
	builder    *Builder
	expendable func(key []byte) bool
	visit      func(key string, payload []byte)

	cluster  string
	hasMeta  bool
	lostRows bool
	hashSum  uint64
}

// read salvages all rows of the file, and then writes the meta row of the copy, if one is being built. A damaged page
// is skipped if the keys at both ends of its range may be lost.
func (s *salvager) read(file io.ReaderAt, size int64) (err error) {
	defer Guard(&err, debug.SetPanicOnFault(true)) // turns the panics of a damaged file into err
	err = boltfile.Salvage(file, size, s.salvageRow, func(first, below []byte) bool { return s.mayLose(first) && s.mayLose(below) })
	switch {
	case errors.Is(err, boltfile.ErrDamaged), errors.Is(err, io.EOF):
		return fmt.Errorf("%v: %w", err, ErrCorrupt)
	case err != nil:
		return err
	case !s.hasMeta:
		return fmt.Errorf("a file without rows: %w", ErrCorrupt)
	case !s.lostRows && s.hashSum != s.meta.head().Set: // Set, the stored sum of row hashes, includes any lost rows
		return fmt.Errorf("the rows do not add up to their hash: %w", ErrCorrupt)
	case s.builder == nil:
		return nil
	}
	s.meta.head().Set = s.hashSum // the copy's sum covers only the salvaged rows
	return s.builder.SetMeta(s.meta, s.cluster)
}

// mayLose reports whether a row is expendable, and notes its loss.
func (s *salvager) mayLose(key []byte) bool {
	s.lostRows = true
	return s.expendable(key)
}

// salvageRow checks one row of a damaged file. It records the cluster ID and the meta row. Any other intact row is
// visited, and copied if there is a builder. A damaged row is an error unless it may be lost.
func (s *salvager) salvageRow(bucket string, row []byte, keySize int) error {
	key, sealed := string(row[:keySize]), row[keySize:]
	payload, err := Unseal(key, sealed)
	switch {
	case bucket == string(clusterBucket):
		s.cluster = string(payload)
		return err
	case bucket != string(rowsBucket):
		return fmt.Errorf("an unknown bucket: %w", ErrCorrupt)
	case key == string(metaKey):
		s.hasMeta = true
		return decodeMeta(sealed, s.meta)
	case errors.Is(err, ErrCorrupt) && s.mayLose(row[:keySize]):
		return nil
	case err != nil:
		return err
	}
	s.hashSum += Hash(key, sealed)
	s.visit(key, payload)
	if s.builder == nil {
		return nil
	}
	return s.builder.write([]byte(key), copied(sealed)) // bolt keeps the slices until it commits
}
