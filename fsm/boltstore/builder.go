package boltstore

import (
	"bytes"
	"errors"
	"fmt"
	"os"

	bolt "go.etcd.io/bbolt"
)

// buildRows and buildBytes limit what goes into the file in one transaction, which bolt holds in memory.
const buildRows, buildBytes = 20_000, 4 << 20

// Builder writes the rows of a file that no store has open.
type Builder struct {
	Path string
	Set  uint64 // sum of the hashes of the rows that were written

	noSync bool
	db     *bolt.DB
	tx     *bolt.Tx
	rows   *bolt.Bucket
	count  int // rows in the transaction
	size   int // their bytes
}

// NewBuilder opens a file, which may be empty or missing. The file is durable only after Finish.
func NewBuilder(path string, noSync bool) (*Builder, error) {
	b := &Builder{Path: path, noSync: noSync}
	var err error
	if b.db, err = openFile(path, &bolt.Options{NoSync: true}); err == nil {
		err = b.begin()
	}
	return b, err
}

func (b *Builder) begin() (err error) {
	if b.tx, err = b.db.Begin(true); err != nil {
		return fmt.Errorf("build a replica: %w", err)
	}
	if b.rows, err = b.tx.CreateBucketIfNotExists(rowsBucket); err != nil {
		return fmt.Errorf("build a replica: %w", err)
	}
	b.rows.FillPercent = fillPercent
	b.count, b.size = 0, 0
	return nil
}

func (b *Builder) commit() error {
	err := b.tx.Commit()
	b.tx = nil
	if err != nil {
		return fmt.Errorf("build a replica: %w", err)
	}
	return nil
}

// Get returns the payload of a row, nil if there is none. It is valid until the next change. It panics as Rows do.
func (b *Builder) Get(key string) []byte {
	return mustUnseal(key, b.rows.Get([]byte(key)))
}

// Keys returns the keys with a prefix, in order.
func (b *Builder) Keys(prefix string) (keys []string) {
	c := b.rows.Cursor()
	for key, _ := c.Seek([]byte(prefix)); key != nil && bytes.HasPrefix(key, []byte(prefix)); key, _ = c.Next() {
		keys = append(keys, string(key))
	}
	return keys
}

// Insert writes a row built with NewRow. The key must not exist yet.
func (b *Builder) Insert(key string, row []byte) error {
	row = Seal(key, row)
	b.Set += Hash(key, row)
	return b.write([]byte(key), row)
}

// Put writes a row built with NewRow.
func (b *Builder) Put(key string, row []byte) error {
	if old := b.rows.Get([]byte(key)); old != nil {
		b.Set -= Hash(key, old)
	}
	return b.Insert(key, row)
}

// Delete deletes a row.
func (b *Builder) Delete(key string) error {
	b.Set -= Hash(key, b.rows.Get([]byte(key)))
	if err := b.rows.Delete([]byte(key)); err != nil {
		return fmt.Errorf("build a replica: %w", err)
	}
	return nil
}

func (b *Builder) write(key, row []byte) error {
	if err := b.rows.Put(key, row); err != nil {
		return fmt.Errorf("build a replica: %w", err)
	}
	b.count++
	b.size += len(row)
	if b.count < buildRows && b.size < buildBytes {
		return nil
	}
	if err := b.commit(); err != nil {
		return err
	}
	return b.begin()
}

// SetMeta writes the meta row and the cluster that the file belongs to, "" for none.
func (b *Builder) SetMeta(m Meta, cluster string) error {
	if err := b.write(metaKey, encodeMeta(m)); err != nil || cluster == "" {
		return err
	}
	if err := b.commit(); err != nil {
		return err
	}
	if err := setCluster(b.db, cluster); err != nil {
		return err
	}
	return b.begin()
}

// Finish makes the file durable and closes it.
func (b *Builder) Finish() error {
	err := b.commit()
	if err == nil && !b.noSync {
		err = b.db.Sync()
	}
	if err = errors.Join(err, b.db.Close()); err != nil {
		return fmt.Errorf("build a replica: %w", err)
	}
	return nil
}

// Discard closes and removes the file. It may be called after Finish.
func (b *Builder) Discard() {
	if b.tx != nil {
		b.tx.Rollback()
	}
	if b.db != nil {
		b.db.Close()
	}
	os.Remove(b.Path)
}
