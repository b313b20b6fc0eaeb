package boltstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	bolt "go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"
)

// openFile opens a bolt file with the package's common options. The freelist is bolt's default, which takes the lowest
// pages that fit. Its map type cuts single pages out of long runs, so large rows would make the file grow for ever.
func openFile(path string, opt *bolt.Options) (*bolt.DB, error) {
	opt.Timeout = time.Second
	opt.NoGrowSync = opt.NoSync
	db, err := bolt.Open(path, 0o600, opt)
	switch {
	case errors.Is(err, berrors.ErrTimeout):
		return nil, errInUse
	case errors.Is(err, berrors.ErrInvalid), errors.Is(err, berrors.ErrChecksum), errors.Is(err, berrors.ErrVersionMismatch):
		return nil, fmt.Errorf("open the replica: %w: %w", err, ErrCorrupt)
	case err != nil:
		return nil, fmt.Errorf("open the replica: %w: %w", err, ErrStorage)
	}
	return db, nil
}

// tempFormat is the name pattern of temporary files.
const tempFormat = "replica-%s.tmp"

// CreateTemp creates a file that RemoveTemp removes after a crash.
func CreateTemp(dir, purpose string) (*os.File, error) {
	return os.CreateTemp(dir, fmt.Sprintf(tempFormat, purpose+"-*"))
}

// RemoveTemp removes the temporary files of a process that crashed.
func RemoveTemp(dir string) error {
	files, err := filepath.Glob(filepath.Join(dir, fmt.Sprintf(tempFormat, "*")))
	for _, file := range files {
		err = errors.Join(err, os.Remove(file))
	}
	if err != nil {
		return fmt.Errorf("remove temporary files: %w", err)
	}
	return nil
}

// Rename renames a file and syncs its directory.
func Rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return fmt.Errorf("put the replica in place: %w", err)
	}
	d, err := os.Open(filepath.Dir(to))
	if err != nil {
		return err
	}
	defer d.Close()
	if err := d.Sync(); err != nil {
		return fmt.Errorf("sync the data folder: %w", err)
	}
	return nil
}

// Create creates a file without rows. It renames a temporary file into place, so a crash leaves no partial file.
func Create(path string, noSync bool, m Meta) error {
	tmp := filepath.Join(filepath.Dir(path), fmt.Sprintf(tempFormat, "new"))
	b, err := NewBuilder(tmp, noSync)
	if err != nil {
		return err
	}
	if err := errors.Join(b.SetMeta(m, ""), b.Finish()); err != nil {
		return fmt.Errorf("create the replica: %w", err)
	}
	return Rename(tmp, path)
}

// Read calls read with the rows of a checked file that is not in use.
func Read(path string, read func(Rows)) (err error) {
	defer Guard(&err, debug.SetPanicOnFault(true))
	db, err := openFile(path, &bolt.Options{ReadOnly: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return db.View(func(tx *bolt.Tx) error {
		read(FileRows(tx))
		return nil
	})
}

// Amend writes the meta row of a checked file that is not in use, and the cluster that it belongs to. It fails with
// ErrForeign for the file of another cluster.
func Amend(path string, noSync bool, m Meta, cluster string) (err error) {
	defer Guard(&err, debug.SetPanicOnFault(true))
	db, err := openFile(path, &bolt.Options{NoSync: noSync})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if err := claim(db, cluster); err != nil {
		return err
	}
	m.head().Flush++ // this write counts as a flush
	return db.Update(func(tx *bolt.Tx) error { return tx.Bucket(rowsBucket).Put(metaKey, encodeMeta(m)) })
}

// The cluster ID is in a separate bucket. It travels with the file but is not part of the replicated state.
var (
	clusterBucket = []byte("group")
	clusterKey    = []byte("id")
)

// Claim writes the ID of the cluster into a file that has none. It fails with ErrForeign if the file has another one. ""
// accepts any file.
func (s *Store) Claim(cluster string) error { return claim(s.db, cluster) }

// claim writes the ID of a cluster into a file that has none, and fails with ErrForeign if the file has another ID.
// An empty ID accepts any file.
func claim(db *bolt.DB, cluster string) (err error) {
	if cluster == "" {
		return nil
	}
	defer Guard(&err, debug.SetPanicOnFault(true))
	fileCluster, err := clusterOf(db)
	switch {
	case err != nil, fileCluster == cluster:
		return err
	case fileCluster != "":
		return fmt.Errorf("the replica is of cluster %s, this node of %s: %w", fileCluster, cluster, ErrForeign)
	}
	return setCluster(db, cluster)
}

// Cluster returns the cluster that a checked file belongs to, or "" if it names none. The file must not be in use.
func ClusterID(path string) (cluster string, err error) {
	defer Guard(&err, debug.SetPanicOnFault(true))
	db, err := openFile(path, &bolt.Options{ReadOnly: true})
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return clusterOf(db)
}

func clusterOf(db *bolt.DB) (cluster string, err error) {
	err = db.View(func(tx *bolt.Tx) error {
		if b := tx.Bucket(clusterBucket); b != nil {
			row, err := Unseal(string(clusterKey), b.Get(clusterKey))
			cluster = string(row)
			return err
		}
		return nil
	})
	return cluster, err
}

// SetCluster changes the cluster that the file belongs to.
func (s *Store) SetCluster(cluster string) error { return setCluster(s.db, cluster) }

func setCluster(db *bolt.DB, cluster string) error {
	return db.Update(func(tx *bolt.Tx) error {
		b, err := tx.CreateBucketIfNotExists(clusterBucket)
		if err != nil {
			return err
		}
		return b.Put(clusterKey, Seal(string(clusterKey), append(NewRow(len(cluster)), cluster...)))
	})
}
