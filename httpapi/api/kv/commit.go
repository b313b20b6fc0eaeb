package kv

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"math"
	"strings"
	"time"
	"unicode/utf8"

	"todod/httpapi/api"
)

// Op is one step of [Store.Commit]. Make it with [Put], [Delete] or [If].
type Op struct{ command api.Command }

// Put is the step that stores a value.
func Put(key, value string) Op {
	put := api.Command{Op: "put", Key: key}
	if isShortAsText(value) {
		put.Value = &value
	} else {
		put.Base64 = new(base64.StdEncoding.EncodeToString([]byte(value)))
	}
	return Op{put}
}

// isShortAsText reports whether a value is a text that is no longer in JSON than in base64. JSON needs six bytes for some characters.
func isShortAsText(value string) bool {
	if !utf8.ValidString(value) {
		return false
	}

	// Counting takes a fraction of the time of encoding.
	size := len(value)
	for i := range len(value) {
		size += int(escapeBytes[value[i]])
	}
	separators := strings.Count(value, "\u2028") + strings.Count(value, "\u2029") // their three bytes become six
	return size+3*separators <= base64.StdEncoding.EncodedLen(len(value))
}

// escapeBytes has the number of bytes that JSON adds to each ASCII character.
var escapeBytes = func() (added [256]uint8) {
	for c := range rune(utf8.RuneSelf) {
		quoted, _ := json.Marshal(string(c)) // a string cannot fail
		added[c] = uint8(len(quoted) - len(`"c"`))
	}
	return added
}()

// For gives a put a lifetime, from one second to 24 hours. The key is deleted when that time has passed without another put.
func (op Op) For(ttl time.Duration) Op {
	seconds := math.Ceil(max(ttl, 0).Seconds())
	op.command.TTL = new(uint64(seconds))
	return op
}

// Delete is the step that deletes a key permanently, as [Store.Delete] does.
func Delete(key string) Op {
	return Op{api.Command{Op: "delete", Key: key, MissingOK: true, Purge: true}}
}

// If is the step that requires a key to have the version that [Store.Get] returned. The version "" requires a missing key.
func If(key, version string) Op {
	if version == "" {
		return Op{api.Command{Op: "check", Key: key, IfNoneMatch: "*"}}
	}
	return Op{api.Command{Op: "check", Key: key, IfMatch: version}}
}

// maxSteps is the most steps that a node takes in one request.
const maxSteps = 1000

// Commit applies all steps in their order, or none. It fails with [ErrChanged] if an [If] does not hold.
// It takes up to 1,000 steps in a request of 1 MiB. That holds 700 KiB of any values, or nearly 1 MiB of plain text, if the
// names of the list and of the keys are short.
func (s *Store) Commit(ctx context.Context, ops ...Op) error {
	if len(ops) == 0 {
		return nil
	}
	if len(ops) > maxSteps {
		return errors.New("a commit takes at most 1,000 steps: do it in parts")
	}
	patient, cancel := s.withPatience(ctx)
	defer cancel()
	for _, op := range ops {
		if err := s.abandoned.await(patient, op.command.Key); err != nil {
			return storeError(err)
		}
	}
	return storeError(s.commit(ctx, ops))
}

// commit sends steps as one batch. Its error is that of the client.
func (s *Store) commit(ctx context.Context, ops []Op) error {
	commands := make([]api.Command, len(ops))
	for i := range ops {
		commands[i] = ops[i].command
		if commands[i].Key == "" && commands[i].ID == 0 { // a node would ask for an ID
			return errEmptyKey
		}
		commands[i].List = s.list
	}
	_, err := s.client.Apply(ctx, api.Batch{Commands: commands}, api.WriteOptions{TrashToDos: true})
	return err
}

// Update replaces a value by what change returns. For a missing key, change gets "". If another write was faster, Update
// calls change again with the new value. If change fails, Update stores nothing and returns that error.
// A key that had a lifetime becomes permanent.
func (s *Store) Update(ctx context.Context, key string, change func(old string) (string, error)) error {
	for {
		old, version, err := s.Get(ctx, key)
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
		value, err := change(old)
		if err != nil {
			return err
		}
		err = s.Commit(ctx, If(key, version), Put(key, value))
		if !errors.Is(err, ErrChanged) {
			return err
		}
	}
}
