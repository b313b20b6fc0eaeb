package fsm

import (
	"cmp"
	"fmt"

	"todod/fsm/todo"
)

// Settings are the settings of the cluster, and the payload of TypeSettings. A command leaves those that are 0 unchanged.
type Settings struct {
	TrashDays uint64 // how long trash is kept, up to todo.MaxTrashDays
	EventsMiB uint64 // size limit of the change rows, up to todo.MaxEventsMiB
}

// Check fails with a *todo.Invalid for a value that is out of range.
func (p Settings) Check() error {
	for _, s := range []struct {
		field       string
		value, most uint64
	}{{"trash_days", p.TrashDays, todo.MaxTrashDays}, {"events_mib", p.EventsMiB, todo.MaxEventsMiB}} {
		if s.value > s.most {
			return &todo.Invalid{Field: s.field, Reason: fmt.Sprintf("must be a whole number from 1 to %d", s.most)}
		}
	}
	return nil
}

// Encode returns the payload.
func (p Settings) Encode() []byte { return appendUvarints(nil, p.TrashDays, p.EventsMiB) }

// applySettings changes settings. Lower limits take effect later: the next purge deletes expired trash, and subsequent
// commands trim the change rows.
func (r *Replica) applySettings(s Settings) Result {
	if s.TrashDays != 0 {
		r.meta.TrashDays = min(s.TrashDays, todo.MaxTrashDays)
	}
	if s.EventsMiB != 0 {
		r.meta.EventsMiB = min(s.EventsMiB, todo.MaxEventsMiB)
	}
	return r.result(todo.OK)
}

// settings returns the settings in force.
func (m *meta) settings() Settings {
	return Settings{TrashDays: cmp.Or(m.TrashDays, todo.TrashDays), EventsMiB: cmp.Or(m.EventsMiB, todo.EventsMiB)}
}

// Settings returns the settings in the view's state.
func (v *View) Settings() Settings { return v.meta.settings() }
