package fsm

import (
	"cmp"
	"slices"
	"strconv"

	"todod/fsm/boltstore"
	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// From format 5, a backup carries the settings that hold no secret and no address of the cluster. A restore takes each only if the
// cluster has set none.

// carriedSettings are those of tabSetting. The two of the meta row have the names below.
var carriedSettings = []string{SettingAlertAfter, SettingPushContact}

const settingTrashDays, settingEventsMiB = "trash_days", "events_mib"

// settings writes a record for each carried setting that is set.
func (w *backupWriter) settings(state rows, m *meta) {
	write := func(name, value string) {
		if m.has(rule.BackupSettings) && value != "" && value != "0" {
			w.writeRecord(recSetting, appendBytes(appendBytes(w.buf[:0], name), value))
		}
	}
	write(settingTrashDays, strconv.FormatUint(m.TrashDays, 10))
	write(settingEventsMiB, strconv.FormatUint(m.EventsMiB, 10))
	for _, name := range carriedSettings {
		write(name, state.setting(name))
	}
}

// loadSetting checks a setting of the cluster, and passes it to the builder, if there is one. Two numeric settings go into
// the meta row, and each of the others has a row of its own.
func (r *backupReader) loadSetting(in *reader) error {
	name := in.string()
	value := in.string()
	number, _ := strconv.ParseUint(value, 10, 32)
	var numeric Settings
	switch name {
	case settingTrashDays:
		numeric.TrashDays, r.info.TrashDays = number, number
	case settingEventsMiB:
		numeric.EventsMiB = number
	}
	hasOwnRow := slices.Contains(carriedSettings, name) && value != "" && len(value) <= maxSetting
	known := hasOwnRow || numeric != Settings{}
	expected := r.info.has(rule.BackupSettings) && r.beforeLists()
	switch {
	case in.end() != nil, !expected, numeric.Check() != nil, !known:
		return damagedBackup("a setting cannot be read")
	case r.builder == nil:
		return nil
	case hasOwnRow:
		return r.builder.Put(settingKey(name), append(boltstore.NewRow(len(value)), value...))
	}
	m := &r.builder.meta
	m.TrashDays = cmp.Or(numeric.TrashDays, m.TrashDays)
	m.EventsMiB = cmp.Or(numeric.EventsMiB, m.EventsMiB)
	return nil
}

// adoptSettings lets the cluster's settings replace those of a backup. A restore never shortens the life of the trash.
func (m *meta) adoptSettings(cluster *meta) {
	m.EventsMiB = cmp.Or(cluster.EventsMiB, m.EventsMiB)
	if cluster.TrashDays != 0 || m.TrashDays < todo.TrashDays {
		m.TrashDays = cluster.TrashDays
	}
}

// noteTrash records that something in the trash was deleted at a time (Unix ms), unless that is 0.
func (r *backupReader) noteTrash(at int64) {
	if at != 0 {
		r.info.OldestTrash = min(at, cmp.Or(r.info.OldestTrash, at))
	}
}
