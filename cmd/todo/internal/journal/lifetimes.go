package journal

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"todod/httpapi/api"
)

// hashBytes is how much of a SHA-256 the journal keeps.
const hashBytes = 8

// Hash returns the short hash of a value for Step.NewValue. The value itself may be long, or secret.
func Hash(value string) string {
	sum := sha256.Sum256([]byte(value))
	return hex.EncodeToString(sum[:hashBytes])
}

// valueHash returns the Hash of an entry's value.
func valueHash(e *api.Entry) string {
	if e.Bytes != nil {
		return fmt.Sprintf("%.*s", hex.EncodedLen(hashBytes), e.Bytes.SHA256)
	}
	return Hash(e.Notes)
}

// IsForeignHeartbeat reports whether s is a heartbeat that did not come from the script or shell of this process.
func (s Step) IsForeignHeartbeat() bool {
	sameCaller := slices.ContainsFunc(Callers(), func(id int) bool { return slices.Contains(s.Callers, id) })
	return s.Heartbeat && !sameCaller
}

// undoStep is undoRevs for a step. A node refuses to undo the creation of a key that was renewed since, so undoStep
// then deletes the key, if it still has its first value and a lifetime.
func undoStep(
	ctx context.Context, c *api.Client, s Step, opt api.WriteOptions,
) (res api.BatchResult, newRevs, remaining []uint64, err error) {
	res, newRevs, remaining, err = undoRevs(ctx, c, s.Revs, opt)
	if !errors.Is(err, api.CodeConflict) {
		return res, newRevs, remaining, err
	}
	e := api.AsError(err).Current
	onlyRenewed := e != nil && e.TTL != 0 && e.CommentCount+e.AttachmentCount == 0 && valueHash(e) == s.NewValue
	if !onlyRenewed || hasSubtasks(ctx, c, e) {
		return res, newRevs, remaining, err
	}

	deletion := api.Command{Op: "delete", List: e.List, ID: e.ID, IfMatch: e.ETag}
	res, meta, err := c.Batch(ctx, api.Batch{Commands: []api.Command{deletion}}, api.WriteOptions{})
	if err != nil {
		return res, nil, s.Revs, err // the next undo tries again
	}
	return res, []uint64{meta.Rev}, nil, nil
}

// hasSubtasks reports whether a to-do has subtasks, or may have some because no node answers.
func hasSubtasks(ctx context.Context, c *api.Client, e *api.Entry) bool {
	page, _, err := c.Entries(ctx, e.List, api.EntriesQuery{Parent: &e.ID, Limit: 1}, api.ReadOptions{})
	return err != nil || len(page.Entries) > 0
}
