package httpapi

import (
	"encoding/json"
	"fmt"
	"slices"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/fsm/todo/filter"
	"todod/httpapi/api"
	"todod/server"
)

// The names under which the replica keeps preferences, each as JSON.
const (
	listOrder   = "lists"
	keptFilters = "filters"
)

const maxFilters = 100

var getPreferences = view(func(_ *request, r *server.Reading) (api.Preferences, error) {
	return wirePreferences(r.View), nil
})

func wirePreferences(v *fsm.View) api.Preferences {
	out := api.Preferences{Lists: []string{}, Filters: []api.NamedFilter{}, RemindAt: v.Preference(fsm.RemindAt), TZ: v.Preference(fsm.TimeZone)}
	out.DefaultRemind = v.Preference(fsm.DefaultRemind)
	out.SummaryAt = v.Preference(fsm.SummaryAt)
	for name, to := range map[string]any{listOrder: &out.Lists, keptFilters: &out.Filters} {
		if text := v.Preference(name); text != "" {
			_ = json.Unmarshal([]byte(text), to) // can fail only if somebody edited a backup
		}
	}
	if _, by := v.Who(); by.Lists != nil { // a scoped token learns nothing about other lists
		out.Lists = slices.DeleteFunc(out.Lists, func(name string) bool { return v.May(name) == todo.NoRight })
		out.Filters = out.Filters[:0]
	}
	return out
}

func patchPreferences(req *request, in *api.PreferencesPatch) (out api.Preferences, err error) {
	var changes []fsm.Preference
	if tz := in.TZ; tz != nil { // first, because a cluster at version 1 refuses it
		if _, err := due.Zone(*tz); err != nil && *tz != "" {
			return out, err
		}
		changes = append(changes, fsm.Preference{Name: fsm.TimeZone, Value: *tz})
	}
	if in.DefaultRemind != nil {
		remind, err := defaultReminder(*in.DefaultRemind)
		if err != nil {
			return out, err
		}
		changes = append(changes, fsm.Preference{Name: fsm.DefaultRemind, Value: remind})
	}
	if at := in.SummaryAt; at != nil {
		if *at != "" && due.Time(*at) != nil {
			return out, &todo.Invalid{Field: fsm.SummaryAt, Reason: "must be a time of day like 07:00, or empty for no summary"}
		}
		changes = append(changes, fsm.Preference{Name: fsm.SummaryAt, Value: *at})
	}
	if in.Lists != nil {
		changes = append(changes, preference(listOrder, *in.Lists))
	}
	if in.Filters != nil {
		if err := checkFilters(*in.Filters); err != nil {
			return out, err
		}
		changes = append(changes, preference(keptFilters, *in.Filters))
	}
	if at := in.RemindAt; at != nil {
		if *at != "" && due.Time(*at) != nil {
			return out, &todo.Invalid{Field: fsm.RemindAt, Reason: "must be a time of day like 08:30"}
		}
		changes = append(changes, fsm.Preference{Name: fsm.RemindAt, Value: *at})
	}
	for _, change := range changes {
		if len(change.Value) > fsm.MaxPreference {
			return out, &todo.Invalid{Field: change.Name, Reason: "must be shorter"}
		}
		if _, err := req.changeAccounts(change, req.principal); err != nil {
			return out, err
		}
	}
	ctx, cancel := req.bounded()
	defer cancel()
	// Preferences have no rev to wait for, so only a linearizable read is sure to have them.
	r, err := req.open(ctx, server.ReadOptions{Level: server.Linearizable})
	if err != nil {
		return out, err
	}
	defer r.Close()
	return wirePreferences(r.View), nil
}

func preference(name string, value any) fsm.Preference {
	text, _ := json.Marshal(value) // encoding strings cannot fail
	return fsm.Preference{Name: name, Value: string(text)}
}

func checkFilters(all []api.NamedFilter) error {
	if len(all) > maxFilters {
		return &todo.Invalid{Field: "filters", Reason: fmt.Sprintf("must be at most %d", maxFilters)}
	}
	for i, f := range all {
		if err := todo.Title(f.Name); err != nil {
			return &todo.Invalid{Field: fmt.Sprintf("filters[%d].name", i), Reason: err.(*todo.Invalid).Reason}
		}
		if _, err := filter.Parse(f.Filter); err != nil {
			return err
		}
	}
	return nil
}
