package boltstore

import (
	"errors"
	"fmt"
	"io"
	"runtime/debug"

	"todod/fsm/boltfile"
)

// Salvager reads the intact rows of a damaged file.
type Salvager struct {
	Meta Meta // gets the meta row
	// Expendable reports whether the row with a key may be lost. So may all rows between two such keys.
	Expendable func(key []byte) bool
	// Visit is called for each intact row, in the order of the keys. It may call PanicCorrupt.
	Visit func(key string, payload []byte)
	To    *Builder // gets the intact rows and the meta row; optional

	Cluster string // the cluster that the file belongs to, after Read

	hasMeta bool
	lost    bool
	set     uint64
}

// Read reads a file. It fails with ErrCorrupt if a row is lost that is not expendable, and otherwise as Check does.
func (s *Salvager) Read(file io.ReaderAt, size int64) (err error) {
	defer Guard(&err, debug.SetPanicOnFault(true))
	err = boltfile.Salvage(file, size, s.row, func(first, below []byte) bool { return s.mayLose(first) && s.mayLose(below) })
	switch {
	case errors.Is(err, boltfile.ErrDamaged), errors.Is(err, io.EOF):
		return fmt.Errorf("%v: %w", err, ErrCorrupt)
	case err != nil:
		return err
	case !s.hasMeta:
		return fmt.Errorf("a file without rows: %w", ErrCorrupt)
	case !s.lost && s.set != s.Meta.head().Set:
		return fmt.Errorf("the rows do not add up to their hash: %w", ErrCorrupt)
	case s.To == nil:
		return nil
	}
	s.Meta.head().Set = s.set
	return s.To.SetMeta(s.Meta, s.Cluster)
}

// mayLose reports whether a row is expendable, and notes its loss.
func (s *Salvager) mayLose(key []byte) bool {
	s.lost = true
	return s.Expendable(key)
}

func (s *Salvager) row(bucket string, row []byte, keySize int) error {
	key, sealed := string(row[:keySize]), row[keySize:]
	payload, err := Unseal(key, sealed)
	switch {
	case bucket == string(clusterBucket):
		s.Cluster = string(payload)
		return err
	case bucket != string(rowsBucket):
		return fmt.Errorf("an unknown bucket: %w", ErrCorrupt)
	case key == string(metaKey):
		s.hasMeta = true
		return decodeMeta(sealed, s.Meta)
	case errors.Is(err, ErrCorrupt) && s.mayLose(row[:keySize]):
		return nil
	case err != nil:
		return err
	}
	s.set += Hash(key, sealed)
	s.Visit(key, payload)
	if s.To == nil {
		return nil
	}
	return s.To.write([]byte(key), copied(sealed)) // bolt keeps the slices until it commits
}
