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
func (w *backupWriter) settings(in rows, m *meta) {
	write := func(name, value string) {
		if m.has(rule.BackupSettings) && value != "" && value != "0" {
			w.record(recSetting, appendBytes(appendBytes(w.buf[:0], name), value))
		}
	}
	write(settingTrashDays, strconv.FormatUint(m.TrashDays, 10))
	write(settingEventsMiB, strconv.FormatUint(m.EventsMiB, 10))
	for _, name := range carriedSettings {
		write(name, in.setting(name))
	}
}

func (r *backupReader) takeSetting(in *reader) error {
	name := in.string()
	value := in.string()
	number, _ := strconv.ParseUint(value, 10, 32)
	var numbers Settings
	switch name {
	case settingTrashDays:
		numbers.TrashDays, r.about.TrashDays = number, number
	case settingEventsMiB:
		numbers.EventsMiB = number
	}
	named := slices.Contains(carriedSettings, name) && value != "" && len(value) <= maxSetting
	known := named || numbers != Settings{}
	expected := r.about.has(rule.BackupSettings) && r.beforeLists()
	switch {
	case in.end() != nil, !expected, numbers.Check() != nil, !known:
		return damagedBackup("a setting cannot be read")
	case r.to == nil:
		return nil
	case named:
		return r.to.Put(settingKey(name), append(boltstore.NewRow(len(value)), value...))
	}
	m := &r.to.m
	m.TrashDays = cmp.Or(numbers.TrashDays, m.TrashDays)
	m.EventsMiB = cmp.Or(numbers.EventsMiB, m.EventsMiB)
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
		r.about.OldestTrash = min(at, cmp.Or(r.about.OldestTrash, at))
	}
}
