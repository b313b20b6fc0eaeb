package main

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
)

const (
	// albumFiles is how many files an album keeps. Each has up to albumChunks chunks.
	albumFiles, albumChunks = 6, 4
	albumPause              = 300 * time.Millisecond
)

// album uploads, downloads and deletes the attachments of one to-do, and writes binary values beside it.
// It repeats each write with its key until that is acknowledged.
type album struct {
	l       *load
	list    string
	random  *rand.Rand
	pending albumWrite        // the write that is not acknowledged yet, or nil
	values  map[string]string // by key: the binary values, once no write is pending

	mu    sync.Mutex
	files map[uint64][]byte // by the ID of their comment: the acknowledged files that nobody has tried to delete
}

type albumWrite func(ctx context.Context, c *api.Client) error

// fillAlbum writes and reads an album until the load ends.
func (l *load) fillAlbum() *album {
	a := &album{
		l:      l,
		list:   fmt.Sprint("album.", l.part),
		random: rand.New(rand.NewPCG(l.r.opt.seed, 1<<37+uint64(l.part))),
		files:  map[uint64][]byte{},
		values: map[string]string{},
	}

	key := api.NewKey()
	a.pending = func(ctx context.Context, c *api.Client) error {
		_, _, err := c.AddEntry(ctx, a.list, api.NewEntry{Title: "Photos"}, api.WriteOptions{Key: key})
		return err
	}

	l.done.Go(func() {
		for ; l.ctx.Err() == nil; l.r.sleep(albumPause) {
			if a.pending == nil {
				a.pending = a.nextWrite()
			}
			l.whenLoud(func() { _ = a.send(l.ctx) }) // the next round repeats it
			if ids, members := a.ids(), l.r.members(); len(ids) > 0 {
				_ = a.download(members[a.random.IntN(len(members))], ids[a.random.IntN(len(ids))], tryTimeout) // a fault may prevent it
			}
		}
	})

	return a
}

func (a *album) ids() []uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Sorted(maps.Keys(a.files))
}

// randomBytes returns from 1 to maxSize bytes.
func (a *album) randomBytes(maxSize int) []byte {
	data := make([]byte, 1+a.random.IntN(maxSize))
	for i := range data {
		data[i] = byte(a.random.Uint32())
	}
	return data
}

// nextWrite returns the write of a value, an upload, or the deletion of a file if the album is full.
func (a *album) nextWrite() albumWrite {
	if a.random.IntN(3) == 0 {
		return a.nextValueWrite()
	}
	opt := api.WriteOptions{Key: api.NewKey()}
	if ids := a.ids(); len(ids) >= albumFiles {
		id := ids[1+a.random.IntN(len(ids)-1)] // the first file goes through all faults
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.files, id)
		return func(ctx context.Context, c *api.Client) error {
			_, err := c.DeleteComment(ctx, a.list, 1, id, opt)
			return err
		}
	}

	data := a.randomBytes(albumChunks * fsm.ChunkSize)
	return func(ctx context.Context, c *api.Client) error {
		added, _, err := c.Attach(ctx, a.list, 1, "photo", bytes.NewReader(data), opt)
		if err == nil {
			a.mu.Lock()
			a.files[added.ID] = data
			a.mu.Unlock()
			a.l.r.count("files uploaded", 1)
		}
		return err
	}
}

// send sends the pending write. The client begins at a random node.
func (a *album) send(ctx context.Context) error {
	if a.pending == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, insistTimeout)
	defer cancel()
	members := a.l.r.members()
	a.random.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	err := a.pending(ctx, a.l.web.client.Transport.(ownerTransport).client(owner, members...))
	if failed := api.AsError(err); err == nil {
		a.pending = nil
	} else if failed != nil && (failed.Status/100 == 4 && !failed.Retryable() || failed.Status == http.StatusInternalServerError) {
		a.l.r.violation("a write to %s was refused: %v", a.list, err)
	}
	return err
}

// download reads a file at a node. It returns an error if the node gave no complete answer.
func (a *album) download(n *node, id uint64, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(a.l.r.ctx, limit)
	defer cancel()
	got, err := a.l.web.do(ctx, n.HTTP, http.MethodGet, fmt.Sprintf("%s/1/attachments/%d", entriesPath(a.list), id), "")
	return a.judge(n.ID, id, got, err)
}

// judge compares the answer to a download with the file, unless that was deleted meanwhile.
func (a *album) judge(node string, id uint64, got response, err error) error {
	a.mu.Lock()
	want, kept := a.files[id]
	a.mu.Unlock()
	switch {
	case !kept:
	case err != nil:
		return fmt.Errorf("file %d at %s: %w", id, node, err)
	case got.status > http.StatusInternalServerError || got.status == http.StatusTooManyRequests:
		return fmt.Errorf("file %d at %s: %d %s", id, node, got.status, got.body)
	case got.status != http.StatusOK || !bytes.Equal(got.body, want):
		a.l.r.violation("file %d of %s was acknowledged with %d bytes, and %s answers %d with %d other bytes",
			id, a.list, len(want), node, got.status, len(got.body))
	default:
		a.l.r.count("files read back", 1)
	}
	return nil
}

// readEverywhere downloads each acknowledged file from each member.
func (a *album) readEverywhere() {
	for _, n := range a.l.r.members() {
		for _, id := range a.ids() {
			a.l.r.await("a download", func() error { return a.download(n, id, insistTimeout) })
		}
	}
}

// check finishes the last write after the load has ended. Then each member must have exactly the acknowledged files and values.
func (a *album) check() {
	r := a.l.r
	for a.pending != nil || len(a.ids()) == 0 {
		if a.pending == nil {
			a.pending = a.nextWrite()
		}
		r.await("a write to the album", func() error { return a.send(r.ctx) })
	}
	a.readEverywhere()
	a.checkValues()
	for _, n := range r.members() {
		var all []api.Comment
		r.await("the comments", func() (err error) {
			all, _, err = r.client(n).Comments(r.ctx, a.list, 1, api.ReadOptions{})
			return err
		})
		if want := a.ids(); !slices.EqualFunc(all, want, func(c api.Comment, id uint64) bool { return c.ID == id }) {
			r.violation("%s has the attachments %+v, and %v were acknowledged", n.ID, all, want)
		}
	}
}

// changeUnrecorded deletes a file, uploads another and puts a value. A restore must undo all that.
func (a *album) changeUnrecorded() {
	r := a.l.r
	ctx, cancel := r.timeoutContext()
	defer cancel()
	c := r.client(r.members()...)
	_, err := c.DeleteComment(ctx, a.list, 1, a.ids()[0], api.WriteOptions{})
	r.must(err)
	_, _, err = c.Attach(ctx, a.list, 1, "since", bytes.NewReader([]byte("since")), api.WriteOptions{})
	r.must(err)
	_, err = c.PutValue(ctx, a.list, valuePrefix+"0", "\x00since", api.WriteOptions{})
	r.must(err)
}
