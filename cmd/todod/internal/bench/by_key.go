package bench

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"todod/httpapi/api"
)

// keyCount is how many keys the load of --by-key puts and gets. Key N is in list N modulo the number of lists.
const keyCount = 10_000

// prepareKeys puts each key once. It returns the number of lists that it may have created.
func (b *bench) prepareKeys(ctx context.Context) (lists int, err error) {
	const batchSize = 500
	title := strings.Repeat("x", b.titleSize)
	for from := 0; from < keyCount; from += batchSize {
		var batch api.Batch
		for key := from; key < from+batchSize; key++ {
			list := b.load.prefix + strconv.Itoa(key%b.lists)
			batch.Commands = append(batch.Commands, api.Command{
				Op:         "put",
				List:       list,
				Key:        strconv.Itoa(key),
				EntryPatch: api.EntryPatch{Title: &title},
			})
		}
		if _, _, err := b.client.Batch(ctx, batch, api.WriteOptions{}); err != nil {
			return lists, fmt.Errorf("put the keys: %w", err)
		}
		lists = min(from+batchSize, b.lists)
	}
	return lists, nil
}

// auditKeys checks that each key holds its last put. An acknowledged put is lost if the key holds the title of a put
// that had ended before it began. Acknowledged and Stored count keys.
func (l *load) auditKeys(ctx context.Context, c *api.Client, opt api.ReadOptions) (counts audit, err error) {
	lastBegan := map[string]time.Duration{} // of the acknowledged puts of each key
	for _, w := range l.workers {
		for _, op := range w.ops {
			if op.write && op.outcome == acknowledged {
				key := strconv.Itoa(int(op.key))
				lastBegan[key] = max(lastBegan[key], op.due)
			}
		}
	}

	counts.Acknowledged = keyCount
	for e, err := range c.AllFound(ctx, l.prefix, api.EntriesQuery{Limit: 1000, Fields: []string{"uid", "title"}}, opt) {
		if err != nil {
			return counts, fmt.Errorf("read what is stored: %w", err)
		}
		counts.Stored++
		began, wasPut := lastBegan[e.UID]
		switch op := l.writerOf(e.Title); {
		case op == nil && wasPut: // no put of the load wrote this title, although one was acknowledged
			counts.Lost++
		case op == nil: // the key still has the title from prepareKeys
		case strconv.Itoa(int(op.key)) != e.UID: // the title was put to another key
			counts.Foreign++
		case op.outcome == refused:
			counts.Refused++
		case op.outcome == acknowledged && op.done < began:
			counts.Lost++
		}
	}
	counts.Lost += max(0, keyCount-counts.Stored)
	counts.Doubled = max(0, counts.Stored-keyCount)
	return counts, nil
}
