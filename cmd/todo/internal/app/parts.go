package app

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// maxBatchBody limits the JSON of one batch, in bytes. The largest value fits, and a node takes 1 MiB.
const maxBatchBody = 900 << 10

// SendInParts sends a command for each item in as few batches as fit, so that a watcher gets a few commands as one change.
// It returns the revs of the parts that changed something, also after a failure. The idempotency key of whole may be "".
func SendInParts[Item any](
	ctx context.Context, c *api.Client, items []Item, commandOf func(Item) api.Command, whole api.WriteOptions,
) ([]uint64, error) {
	var revs []uint64
	for commands := nextBatch(items, commandOf); len(commands) > 0; {
		opt := whole
		if whole.Key != "" { // each batch needs its own
			opt.Key = fmt.Sprintf("%x-%d-%d", sha256.Sum256([]byte(whole.Key)), len(items), len(commands))
		}

		_, meta, err := c.Batch(ctx, api.Batch{Commands: commands}, opt)
		refusal := api.AsError(err)
		if refusal != nil && refusal.Reason == "too_many" && len(commands) > 1 { // old values and subtasks count too
			commands = commands[:len(commands)/2]
			continue
		}
		if err != nil && !errors.Is(err, api.CodeAnswerLost) { // a lost answer is that of a success
			return revs, err
		}

		if meta.Rev != 0 {
			revs = append(revs, meta.Rev)
		}
		items = items[len(commands):]
		commands = nextBatch(items, commandOf)
	}
	return revs, nil
}

// nextBatch returns the commands of as many of the first items as fit into one batch.
func nextBatch[Item any](items []Item, commandOf func(Item) api.Command) []api.Command {
	var commands []api.Command
	size := 0
	for _, item := range items[:min(len(items), todo.MaxBatch)] {
		command := commandOf(item)
		encoded, _ := json.Marshal(command) // it has only strings and numbers
		size += len(encoded) + len(",")
		if len(commands) > 0 && size > maxBatchBody {
			break
		}
		commands = append(commands, command)
	}
	return commands
}

// PartlyDone returns the error of a command whose earlier parts were applied. It keeps the exit code of err, but not its
// outcome, which would claim that nothing was stored.
func PartlyDone(err error, advice string) error {
	return &cli.Error{Code: cli.Code(err), Err: fmt.Errorf("%s; %s", cli.Reason(err), advice)}
}
