package pipeline

import "todod/fsm"

// queue holds commands that wait for the proposer, oldest first.
type queue struct {
	requests    []*Request
	commitsFast bool // its last entry was committed at fastCommit bytes a second or more
}

// takeBatch removes as many commands as fit in one log entry.
func (q *queue) takeBatch() []*Request {
	limit := maxEntryBytes
	if q.commitsFast {
		limit = maxLargeEntryBytes
	}

	size, count := 0, 0
	for count < len(q.requests) {
		cmd := &q.requests[count].Cmd
		size += cmd.Size()
		if cmd.Type != fsm.TypeTodo {
			limit = maxEntryBytes
		}
		needsOwnEntry := cmd.Type == fsm.TypeRestore
		if count > 0 && (size > limit || needsOwnEntry) {
			break
		}
		count++
		if needsOwnEntry {
			break
		}
	}

	batch := q.requests[:count:count]
	q.requests = q.requests[count:]
	if len(q.requests) == 0 {
		q.requests = nil // frees the array that batch is part of
	}
	return batch
}
