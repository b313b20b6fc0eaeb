package assistant

import (
	"context"
	"time"

	"todod/cmd/todo/internal/zones"
	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/httpapi/api"
)

// localize gives entries the date and the time that they have in the user's zone, in which the tools also take them.
// A machine without a zone leaves them as they are stored.
func (t *mcpTools) localize(ctx context.Context, entries ...*api.Entry) error {
	here := t.user.Zone()
	reader, err := due.Zone(here)
	if err != nil {
		return nil
	}

	lists := map[string]api.List{}
	for _, e := range entries {
		if e.Time == "" {
			continue
		}

		stored, err := due.Zone(e.TZ)
		if err != nil {
			l, known := lists[e.List]
			if !known {
				if l, err = zones.ReadList(ctx, t.client, e.List); err != nil {
					return err
				}
				lists[e.List] = l
			}
			if zones.Follows(&l) {
				continue
			}
			stored = zones.Of(&l)
		}
		if stored == nil || stored.String() == here {
			continue
		}

		if at, ok := due.At(&todo.Entry{Date: e.Date, More: &todo.More{Time: e.Time}}, stored); ok {
			at = at.In(reader)
			e.Date, e.Time = at.Format(time.DateOnly), at.Format("15:04")
			e.TZ, e.Due = here, at.Format(time.RFC3339)
		}
	}
	return nil
}

// dropSameTime removes from a patch the time that the entry already has for the user, so that the entry keeps its zone.
// It reports whether the patch gives the entry another date or time.
func (t *mcpTools) dropSameTime(ctx context.Context, in *entryInput, p *api.EntryPatch) (moves bool, err error) {
	hasDate, hasTime := p.Date != nil && *p.Date != "", p.Time != nil && *p.Time != ""
	if !hasDate && !hasTime {
		return false, nil
	}
	e, _, err := t.client.Entry(ctx, in.List, in.ID, api.ReadOptions{})
	if err == nil {
		err = t.localize(ctx, &e)
	}
	if err != nil {
		return false, err
	}
	if hasTime && *p.Time == e.Time {
		p.Time = nil
		if !hasDate {
			p.Date = &e.Date
		}
	}
	return p.Time != nil || *p.Date != e.Date, nil
}
