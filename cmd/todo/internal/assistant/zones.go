package assistant

import (
	"context"
	"time"

	"todod/cmd/todo/internal/zones"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server/calendar/due"
)

// localize gives entries the date and the time that they have in the user's zone, in which the tools also take them.
// A machine without a zone leaves them as they are stored.
func (t *mcpTools) localize(ctx context.Context, entries ...*api.Entry) error {
	userZoneName := t.user.Zone()
	userZone, err := due.Zone(userZoneName)
	if err != nil {
		return nil
	}

	lists := map[string]api.List{}
	for _, e := range entries {
		if e.Time == "" { // a date alone is the same in every zone
			continue
		}

		storedZone, err := due.Zone(e.TZ)
		if err != nil { // the entry has no zone of its own, so that of its list applies
			list, known := lists[e.List]
			if !known {
				if list, err = zones.ReadList(ctx, t.client, e.List); err != nil {
					return err
				}
				lists[e.List] = list
			}
			if zones.Follows(&list) { // the list takes the user's zone
				continue
			}
			storedZone = zones.Of(&list)
		}
		if storedZone == nil || storedZone.String() == userZoneName {
			continue
		}

		if dueAt, ok := due.At(&todo.Entry{Date: e.Date, More: &todo.More{Time: e.Time}}, storedZone); ok {
			dueAt = dueAt.In(userZone)
			e.Date = dueAt.Format(time.DateOnly)
			e.Time = dueAt.Format("15:04")
			e.TZ = userZoneName
			e.Due = dueAt.Format(time.RFC3339)
		}
	}
	return nil
}

// dropSameTime removes from a patch the time that the entry already has for the user, so that the entry keeps its zone.
// It reports whether the patch gives the entry another date or time.
func (t *mcpTools) dropSameTime(ctx context.Context, in *entryInput, patch *api.EntryPatch) (reschedules bool, err error) {
	hasDate := patch.Date != nil && *patch.Date != ""
	hasTime := patch.Time != nil && *patch.Time != ""
	if !hasDate && !hasTime {
		return false, nil
	}
	current, _, err := t.client.Entry(ctx, in.List, in.ID, api.ReadOptions{})
	if err == nil {
		err = t.localize(ctx, &current)
	}
	if err != nil {
		return false, err
	}
	if hasTime && *patch.Time == current.Time {
		patch.Time = nil
		if !hasDate { // name the present date instead, so that the patch does not become empty
			patch.Date = &current.Date
		}
	}
	return patch.Time != nil || *patch.Date != current.Date, nil
}
