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

// SendInParts sends commands in as few batches as fit, so that a watcher gets a few commands as one change. It returns
// the revs of the parts that changed something, also after a failure. The idempotency key of whole may be "".
func SendInParts(ctx context.Context, c *api.Client, commands []api.Command, whole api.WriteOptions) ([]uint64, error) {
	var revs []uint64
	for count := fittingCommands(commands); len(commands) > 0; {
		opt := whole
		if whole.Key != "" { // each batch needs its own
			opt.Key = fmt.Sprintf("%x-%d-%d", sha256.Sum256([]byte(whole.Key)), len(commands), count)
		}

		_, meta, err := c.Batch(ctx, api.Batch{Commands: commands[:count]}, opt)
		refusal := api.AsError(err)
		if refusal != nil && refusal.Reason == "too_many" && count > 1 { // old values and subtasks count too
			count /= 2
			continue
		}
		if err != nil && !errors.Is(err, api.CodeAnswerLost) { // a lost answer is that of a success
			return revs, err
		}

		if meta.Rev != 0 {
			revs = append(revs, meta.Rev)
		}
		commands = commands[count:]
		count = fittingCommands(commands)
	}
	return revs, nil
}

// fittingCommands returns how many of the first commands fit into one batch.
func fittingCommands(commands []api.Command) int {
	size := 0
	for i, command := range commands {
		encoded, _ := json.Marshal(command) // it has only strings and numbers
		size += len(encoded) + len(",")
		if i == todo.MaxBatch || i > 0 && size > maxBatchBody {
			return i
		}
	}
	return len(commands)
}

// PartlyDone returns the error of a command whose earlier parts were applied. It keeps the exit code of err, but not its
// outcome, which would claim that nothing was stored.
func PartlyDone(err error, advice string) error {
	return &cli.Error{Code: cli.Code(err), Err: fmt.Errorf("%s; %s", cli.Reason(err), advice)}
}
