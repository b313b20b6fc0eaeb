package kv

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"todod/httpapi/api"
)

// DeletePrefix deletes all keys that begin with a prefix, permanently and as [Store.Delete] does. It refuses an empty prefix.
//
// It works in parts, so it takes any number of keys but is not atomic. Readers can see some keys gone and others not, and a
// key that is put meanwhile may stay. After an error, call it again to delete the rest.
//
// It keeps a key below which people have added open work. After deleting the others, it returns an error that names such keys.
func (s *Store) DeletePrefix(ctx context.Context, prefix string) error {
	if prefix == "" {
		return errors.New("the prefix must not be empty, because that would delete all keys: name the beginning of the keys")
	}

	var needed []string
	err := s.client.DeleteInParts(ctx, s.list, prefix, api.PartsOptions{Purge: true}, func(res api.BulkResult, _ api.Meta) {
		needed = append(needed, res.Part.Kept...)
	})
	if err != nil {
		return storeError(err)
	}

	if len(needed) > 0 {
		return fmt.Errorf("the keys %.500q were kept, because people have open work below them: ask them, or use Delete for each",
			strings.Join(needed, ", "))
	}
	return nil
}
