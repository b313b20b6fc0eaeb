package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"todod/fsm"
	"todod/httpapi/api"
)

// The list of an album also has binary values, under a few keys.
const (
	albumKeys   = 3
	valuePrefix = "value/"
	// maxValueSize allows a second chunk. Deleted and overwritten values stay, so larger ones would fill the small disk.
	maxValueSize = fsm.ChunkSize * 5 / 4
)

// nextValueWrite returns a put of a random key. If the key exists, it may instead be deleted.
func (a *album) nextValueWrite() albumWrite {
	opt := api.WriteOptions{Key: api.NewKey()}
	key := fmt.Sprint(valuePrefix, a.random.IntN(albumKeys))
	if _, exists := a.values[key]; exists && a.random.IntN(3) == 0 {
		delete(a.values, key)
		return func(ctx context.Context, c *api.Client) error {
			_, err := c.DeleteValue(ctx, a.list, key, opt)
			return err
		}
	}

	value := "\x00" + string(a.randomBytes(maxValueSize-1)) // never text
	a.values[key] = value
	return func(ctx context.Context, c *api.Client) error {
		_, err := c.PutValue(ctx, a.list, key, value, opt)
		if err == nil {
			a.l.r.count("binary values put", 1)
		}
		return err
	}
}

// checkValues checks that each member has exactly the acknowledged values, and counts their holders right. No write may
// be pending.
func (a *album) checkValues() {
	r := a.l.r
	for _, n := range r.members() {
		var page api.Values
		r.await("the values", func() (err error) {
			page, _, err = r.client(n).Values(r.ctx, a.list, valuePrefix, 0, "", api.ReadOptions{})
			return err
		})
		got := map[string]string{}
		for _, v := range page.Values {
			got[v.Key] = v.Value
		}
		if !maps.Equal(got, a.values) {
			r.violation("the %d binary values of %s differ from the %d that were acknowledged", len(got), n.ID, len(a.values))
		}

		r.await("a whole copy of the replica of "+n.ID, func() error { return r.recountBytes(n) })
	}
}

// recountBytes reports a violation if a copy of the node's replica counts the holders of bytes wrongly. It returns an
// error if the copy cannot be opened, as after a flush during the copying.
func (r *run) recountBytes(n *node) error {
	dir, err := os.MkdirTemp(r.dir, "recount")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := copyFile(filepath.Join(dir, replicaFile), n.file(replicaFile)); err != nil {
		return err
	}
	if err := fsm.Check(dir); err != nil {
		return err
	}

	replica, err := fsm.Open(fsm.Config{Dir: dir, NoSync: true, Fatal: func(error) {}}) // Read returns that error
	if err != nil {
		return err
	}
	err = replica.Read(func(v *fsm.View) {
		if err := v.RecountBytes(); err != nil {
			r.violation("at %s: %v", n.ID, err)
		}
	})
	return errors.Join(err, replica.Close())
}

func copyFile(to, from string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = out.ReadFrom(in)
	return errors.Join(err, out.Close())
}
