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
	s := salvager{meta: m, to: to, expendable: expendable, visit: visit}
	err = s.read(file, size)
	return s.cluster, err
}

// salvager holds the arguments and the progress of Salvage.
type salvager struct {
	meta       Meta
	to         *Builder
	expendable func(key []byte) bool
	visit      func(key string, payload []byte)

	cluster string
	hasMeta bool
	lost    bool
	set     uint64
}

func (s *salvager) read(file io.ReaderAt, size int64) (err error) {
	defer Guard(&err, debug.SetPanicOnFault(true))
	err = boltfile.Salvage(file, size, s.row, func(first, below []byte) bool { return s.mayLose(first) && s.mayLose(below) })
	switch {
	case errors.Is(err, boltfile.ErrDamaged), errors.Is(err, io.EOF):
		return fmt.Errorf("%v: %w", err, ErrCorrupt)
	case err != nil:
		return err
	case !s.hasMeta:
		return fmt.Errorf("a file without rows: %w", ErrCorrupt)
	case !s.lost && s.set != s.meta.head().Set:
		return fmt.Errorf("the rows do not add up to their hash: %w", ErrCorrupt)
	case s.to == nil:
		return nil
	}
	s.meta.head().Set = s.set
	return s.to.SetMeta(s.meta, s.cluster)
}

// mayLose reports whether a row is expendable, and notes its loss.
func (s *salvager) mayLose(key []byte) bool {
	s.lost = true
	return s.expendable(key)
}

func (s *salvager) row(bucket string, row []byte, keySize int) error {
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
	s.set += Hash(key, sealed)
	s.visit(key, payload)
	if s.to == nil {
		return nil
	}
	return s.to.write([]byte(key), copied(sealed)) // bolt keeps the slices until it commits
}
