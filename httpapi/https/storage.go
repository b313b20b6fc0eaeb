package https

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/caddyserver/certmagic"

	"todod/fsm"
	"todod/server"
)

const (
	// acmePrefix is the key prefix of certmagic's secrets: accounts, certificates and challenges.
	acmePrefix = "acme/"
	// lockTTL is longer than an attempt to get a certificate. When a dead node's lock expires, another node takes over.
	lockTTL = 2 * time.Minute
)

// storage implements certmagic.Storage on the secrets of the cluster. All nodes therefore share the certificates, and any node
// can answer a challenge that another node started.
type storage struct {
	node  Node
	owner string        // of locks
	extra time.Duration // is added to lockTTL
}

var _ certmagic.Storage = (*storage)(nil)

func newStorage(node Node) *storage { return &storage{node: node, owner: rand.Text()} }

// withLongerLocks returns the same storage for an order that may take longer.
func (s *storage) withLongerLocks(extra time.Duration) *storage {
	return &storage{s.node, s.owner, extra}
}

// read calls do with a linearizable view.
func (s *storage) read(ctx context.Context, do func(*server.Reading)) error {
	r, err := s.node.Read(ctx, server.ReadOptions{Level: server.Linearizable, Principal: fsm.Root})
	if err != nil {
		return err
	}
	defer r.Close()
	do(r)
	return nil
}

// readLocal calls do with a view of the local replica, if there is one.
func readLocal(node Node, do func(*server.Reading)) {
	if r, err := node.Read(context.Background(), server.ReadOptions{Level: server.Stale, Principal: fsm.Root}); err == nil {
		defer r.Close()
		do(r)
	}
}

// secret returns a copy of a secret's value, or "".
func secret(r *server.Reading, key string) string {
	s, _ := r.Secret(key, 0)
	return strings.Clone(s.Value)
}

// local returns a value from the local replica, or "".
func (s *storage) local(key string) (value string) {
	readLocal(s.node, func(r *server.Reading) { value = secret(r, acmePrefix+key) })
	return value
}

func (s *storage) Store(ctx context.Context, key string, value []byte) error {
	_, err := s.node.SetSecret(ctx, fsm.SetSecret{Key: acmePrefix + key, Value: string(value)})
	return err
}

func (s *storage) Load(ctx context.Context, key string) ([]byte, error) {
	secret, err := s.load(ctx, key)
	return []byte(secret.Value), err
}

func (s *storage) load(ctx context.Context, key string) (secret fsm.Secret, err error) {
	found := false
	err = s.read(ctx, func(r *server.Reading) {
		secret, found = r.Secret(acmePrefix+key, 0)
		secret.Value = strings.Clone(secret.Value)
	})
	if err == nil && !found {
		err = fs.ErrNotExist
	}
	return secret, err
}

func (s *storage) Delete(ctx context.Context, key string) error {
	var below []string
	err := s.read(ctx, func(r *server.Reading) { below = r.SecretKeys(acmePrefix + key + "/") })
	for _, k := range append(below, acmePrefix+key) {
		if err == nil {
			_, err = s.node.SetSecret(ctx, fsm.SetSecret{Key: k})
		}
	}
	return err
}

func (s *storage) Exists(ctx context.Context, key string) bool {
	_, err := s.Stat(ctx, key)
	return err == nil
}

func (s *storage) Stat(ctx context.Context, key string) (certmagic.KeyInfo, error) {
	secret, err := s.load(ctx, key)
	if err == nil {
		return certmagic.KeyInfo{Key: key, Modified: time.UnixMilli(secret.Modified), Size: int64(len(secret.Value)), IsTerminal: true}, nil
	}
	if errors.Is(err, fs.ErrNotExist) {
		if below, e := s.List(ctx, key, false); e == nil && len(below) > 0 {
			return certmagic.KeyInfo{Key: key}, nil
		}
	}
	return certmagic.KeyInfo{}, err
}

// List returns the children of key or, if recursive is set, all its descendants.
func (s *storage) List(ctx context.Context, key string, recursive bool) (keys []string, err error) {
	prefix := acmePrefix
	if key != "" {
		prefix += key + "/"
	}
	err = s.read(ctx, func(r *server.Reading) {
		for _, k := range r.SecretKeys(prefix) {
			segments := strings.Split(k[len(prefix):], "/")
			if !recursive {
				segments = segments[:1]
			}
			for i := range segments { // the folders on the way count too: a/b gives a and a/b
				keys = append(keys, path.Join(key, path.Join(segments[:i+1]...)))
			}
		}
	})
	slices.Sort(keys)
	keys = slices.Compact(keys)
	if err == nil && len(keys) == 0 {
		err = fs.ErrNotExist
	}
	return keys, err
}

func (s *storage) Lock(ctx context.Context, name string) error {
	for {
		done, err := s.tryLock(ctx, name)
		if done || err != nil {
			return err
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (s *storage) tryLock(ctx context.Context, name string) (locked bool, err error) {
	return s.node.SetSecret(ctx, fsm.SetSecret{
		Key:     acmePrefix + "locks/" + name,
		Value:   s.owner,
		Lasts:   (lockTTL + s.extra).Milliseconds(),
		Compare: true,
	})
}

// Unlock releases a lock. It does nothing if the lock has expired.
func (s *storage) Unlock(ctx context.Context, name string) error {
	_, err := s.node.SetSecret(ctx, fsm.SetSecret{Key: acmePrefix + "locks/" + name, Compare: true, Old: s.owner})
	return err
}
