// Package journal remembers the changes that were made from this machine, so that they can be undone step by step.
package journal

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

const (
	// kept is how long a step can be undone. It matches the nodes' default retention of changes.
	kept = 24 * time.Hour
	// maxSteps limits the file to a few hundred kilobytes. Heartbeats and other steps are counted apart.
	maxSteps = 1000
	// epochTimeout limits how long a finished change waits for its epoch.
	epochTimeout = 3 * time.Second
)

// Step is one change from the user's point of view. An import is one step, even if it made several revs.
type Step struct {
	Cluster string    `json:"cluster"`
	List    string    `json:"list"`
	What    string    `json:"what"`
	Revs    []uint64  `json:"revs,omitempty"`   // in order; none if it cannot be undone
	Undone  []uint64  `json:"undone,omitempty"` // the revs that undid it, in order; none while it is in effect
	Made    []uint64  `json:"made,omitempty"`   // the revs of an interrupted undo or redo
	Passed  bool      `json:"passed,omitempty"` // undoing it failed, so the next undo skips it
	At      time.Time `json:"at"`
	Epoch   string    `json:"epoch,omitempty"` // of the revs; "" if it is not known

	Lists   []string `json:"lists,omitempty"`   // all lists of an import of several
	Created []string `json:"created,omitempty"` // those that it created; undo deletes them if they are empty

	// Heartbeat marks a script's put with a lifetime. Such puts repeat, so they never displace other steps.
	Heartbeat bool   `json:"heartbeat,omitempty"`
	Callers   []int  `json:"callers,omitempty"`   // the result of Callers, if a heartbeat had a terminal
	NewValue  string `json:"new_value,omitempty"` // the Hash of the value, if a put with a lifetime created its key
}

// Journal is the file with the steps, newest first. Several programs may use it at the same time.
type Journal struct {
	File    string // "" disables the journal
	Cluster string // undo and redo use only this cluster's steps
	Now     func() time.Time

	ForScript bool // undo and redo take all heartbeats too
}

// ErrNothing means that there is no step to undo or redo.
var ErrNothing = errors.New("no step is left")

// Steps returns the steps of the last 24 hours, newest first. A file that cannot be read counts as empty.
func (j Journal) Steps() []Step {
	var all []Step
	content, err := os.ReadFile(j.File)
	if errors.Is(err, os.ErrNotExist) {
		all = j.format0Steps()
	} else if err != nil || json.Unmarshal(content, &all) != nil {
		return nil
	}
	return slices.DeleteFunc(all, func(s Step) bool { return j.Now().Sub(s.At) > kept })
}

// Add records a change and clears the redo history. A heartbeat clears only that of other heartbeats.
func (j Journal) Add(s Step) error {
	return j.update(func(all []Step) []Step {
		all = slices.DeleteFunc(all, func(old Step) bool {
			if s.Heartbeat && !old.Heartbeat {
				return false
			}
			return old.Cluster == j.Cluster && len(old.Undone) > 0
		})
		s.Cluster, s.At = j.Cluster, j.Now().UTC()
		return slices.Insert(all, 0, s)
	})
}

// Record is Add for a change that c has just made. It notes the epoch, because another epoch may use the same revs for other changes.
func (j Journal) Record(ctx context.Context, c *api.Client, s Step) error {
	if j.File != "" && len(s.Revs) > 0 {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), epochTimeout)
		defer cancel()
		s.Epoch, _ = epoch(ctx, c, api.ReadOptions{Consistency: "stale", MinIndex: slices.Max(s.Revs)}) // the step is useful without it
	}
	return j.Add(s)
}

// epoch returns the epoch of the cluster's data, which is the first part of an ETag.
func epoch(ctx context.Context, c *api.Client, opt api.ReadOptions) (string, error) {
	_, meta, err := c.Lists(ctx, "", 1, "", opt)
	first, _, _ := strings.Cut(strings.TrimLeft(meta.ETag, `W/"`), ".")
	return first, err
}

// Undo undoes the newest active step of list, or of any list if list is "". To-dos that others changed since are left alone and
// reported with op keep. If nothing can be undone, Undo fails with CodeConflict or CodeGone and skips the step in future.
func (j Journal) Undo(ctx context.Context, c *api.Client, list string, opt api.WriteOptions) (Step, api.BatchResult, error) {
	steps, err := j.steps(ctx, c, list)
	if err != nil {
		return Step{}, api.BatchResult{}, err
	}
	for _, s := range steps {
		if len(s.Undone) > 0 || s.Passed { // already undone, or skipped after a failed undo
			continue
		}
		if len(s.Revs)+len(s.Created) == 0 { // an irreversible change, such as a purge, is recorded without revs
			return s, api.BatchResult{}, errors.Join(fmt.Errorf("%q cannot be undone", s.What), j.skip(s))
		}

		res, newRevs, remaining, err := undoStep(ctx, c, s, opt)
		newRevs = append(slices.Clone(s.Made), newRevs...) // with those of an interrupted undo
		if len(remaining) == 0 {                           // last, delete the lists that an import created
			newRevs = append(newRevs, deleteEmpty(ctx, c, s.Created)...)
		}

		switch {
		case len(remaining) > 0: // interrupted; the next undo resumes
			return s, res, cmp.Or(j.replace(s, func(s *Step) { s.Revs, s.Made = remaining, newRevs }), err)
		case len(newRevs) == 0: // nothing could be undone
			return s, res, cmp.Or(j.skip(s), err)
		}
		return s, res, j.replace(s, func(s *Step) { s.Undone, s.Made = newRevs, nil })
	}
	return Step{}, api.BatchResult{}, ErrNothing
}

// deleteEmpty moves the empty ones of these lists to the trash and returns the revs. A list stays if that fails.
func deleteEmpty(ctx context.Context, c *api.Client, lists []string) (made []uint64) {
	for _, name := range lists {
		l, read, err := c.List(ctx, name, api.ReadOptions{})
		if err != nil || l.Entries > 0 {
			continue
		}
		if meta, err := c.DeleteList(ctx, name, api.WriteOptions{IfMatch: read.ETag}); err == nil && meta.Rev > 0 {
			made = append(made, meta.Rev)
		}
	}
	return made
}

// Redo reapplies the most recently undone step of list, or of any list if list is "". It does so by undoing the revs
// in Step.Undone. It fails with ErrNothing if no step is undone.
// An undo is itself a change with revisions (revs). Step.Made collects the revs of a redo until it is complete.
func (j Journal) Redo(ctx context.Context, c *api.Client, list string, opt api.WriteOptions) (Step, api.BatchResult, error) {
	var last Step
	steps, err := j.steps(ctx, c, list)
	if err != nil {
		return last, api.BatchResult{}, err
	}
	for _, s := range steps {
		if len(s.Undone) == 0 {
			continue
		}
		if last.Undone == nil || s.Undone[0] > last.Undone[0] { // a later undo has higher revs
			last = s
		}
	}
	if last.Undone == nil {
		return last, api.BatchResult{}, ErrNothing
	}
	res, newRevs, remaining, err := undoRevs(ctx, c, last.Undone, opt)
	newRevs = append(slices.Clone(last.Made), newRevs...) // with those of an interrupted redo
	if len(remaining) > 0 {                               // interrupted; the next redo resumes
		return last, res, cmp.Or(j.replace(last, func(s *Step) { s.Undone, s.Made = remaining, newRevs }), err)
	}
	if len(newRevs) > 0 { // a partial redo counts as a success
		err = nil
	}
	saveErr := j.replace(last, func(s *Step) {
		s.Revs = newRevs
		s.Undone = nil
		s.Made = nil
		s.Passed = len(newRevs) == 0 // nothing was redone, so the next undo skips the step
	})
	return last, res, cmp.Or(saveErr, err)
}

// steps returns this cluster's steps for list, or for all lists if list is "". It leaves out those before a restore or a recovery.
func (j Journal) steps(ctx context.Context, c *api.Client, list string) ([]Step, error) {
	all := slices.DeleteFunc(j.Steps(), func(s Step) bool { return s.Cluster != j.Cluster })
	if slices.ContainsFunc(all, func(s Step) bool { return s.Epoch != "" }) {
		now, err := epoch(ctx, c, api.ReadOptions{})
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(all, func(s Step) bool { return s.Epoch != "" && s.Epoch != now }); i >= 0 {
			all = all[:i]
		}
	}
	if !j.ForScript {
		all = slices.DeleteFunc(all, Step.IsForeignHeartbeat)
	}
	return slices.DeleteFunc(all, func(s Step) bool { return list != "" && s.List != list && !slices.Contains(s.Lists, list) }), nil
}

// undoRevs undoes revs in reverse order, and returns the revs that this creates. It skips a rev that conflicts or has
// expired, and reports the reason in err. On any other error it stops, and also returns the revs that remain.
func undoRevs(
	ctx context.Context, c *api.Client, revs []uint64, opt api.WriteOptions,
) (combined api.BatchResult, newRevs, remaining []uint64, err error) {
	for i, rev := range slices.Backward(revs) {
		res, meta, undoErr := c.Undo(ctx, rev, opt)
		opt.Key = ""                                // an idempotency key is valid for one request only
		if errors.Is(undoErr, api.CodeAnswerLost) { // the undo has succeeded
			res = api.BatchResult{Rev: meta.Rev}
			undoErr = nil
		}
		irreversible := errors.Is(undoErr, api.CodeConflict) || errors.Is(undoErr, api.CodeGone)
		switch {
		case undoErr != nil && !irreversible:
			return combined, newRevs, revs[:i+1], undoErr
		case irreversible:
			if e := api.AsError(undoErr).Current; e != nil { // report the to-do that has changed since
				combined.Results = append(combined.Results, api.BatchChange{Op: "keep", List: e.List, ID: e.ID, Entry: e})
			}
			err = undoErr
			continue
		}
		combined.Rev = res.Rev
		combined.Results = append(combined.Results, res.Results...)
		if meta.Rev > 0 { // 0 means that nothing changed
			newRevs = append(newRevs, meta.Rev)
		}
	}
	return combined, newRevs, nil, err
}

// skip marks a step so that the next undo ignores it.
func (j Journal) skip(step Step) error {
	return j.replace(step, func(s *Step) { s.Passed = true })
}

func (j Journal) replace(step Step, change func(*Step)) error {
	return j.update(func(all []Step) []Step {
		for i := range all {
			if all[i].At.Equal(step.At) && all[i].Cluster == step.Cluster && slices.Equal(all[i].Revs, step.Revs) {
				change(&all[i])
			}
		}
		return all
	})
}

// update applies change to the steps under an exclusive lock, and replaces the file atomically. It keeps the newest
// maxSteps. A journal without a file is disabled.
func (j Journal) update(change func([]Step) []Step) error {
	if j.File == "" {
		return nil
	}
	lock, err := Lock(j.File)
	if err != nil {
		return err
	}
	defer lock.Close()
	all := change(j.Steps())
	return cli.SaveFile(j.File, func(w io.Writer) error { return json.NewEncoder(w).Encode(newest(all)) })
}

// newest returns the first maxSteps heartbeats and the first maxSteps other steps, in their order.
func newest(all []Step) []Step {
	var heartbeats, others int
	return slices.DeleteFunc(all, func(s Step) bool {
		if s.Heartbeat {
			heartbeats++
			return heartbeats > maxSteps
		}
		others++
		return others > maxSteps
	})
}

// Lock creates the folder of a file, and waits until no other process or caller holds the file's lock. Close releases it.
func Lock(file string) (io.Closer, error) {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return nil, err
	}
	lock, err := os.OpenFile(file+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := lockFile(lock); err != nil {
		lock.Close()
		return nil, err
	}
	return lock, nil
}
