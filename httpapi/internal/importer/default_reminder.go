package importer

import (
	"cmp"
	"slices"
	"time"

	"todod/fsm/todo"
)

// isSilent reports whether an item is open, and has a coming time and no reminder. A time without a zone is the sender's.
// A repeat has coming times even if its first date is past.
func (im *Importer) isSilent(it *item) bool {
	e := it.source
	if e.Done || e.Date == "" || e.Time == "" || len(e.Remind) > 0 {
		return false
	}
	zone := cmp.Or(im.cfg.Options.Zone, time.UTC)
	if own, err := time.LoadLocation(e.TZ); e.TZ != "" && err == nil {
		zone = own
	}
	return e.Repeat != "" || e.Date+" "+e.Time > im.cfg.Options.Now.In(zone).Format("2006-01-02 15:04")
}

// takesDefaultReminder reports whether an item gets Config.Reminder when it is added. In an export of todod, a missing
// reminder is somebody's choice.
func (im *Importer) takesDefaultReminder(it *item) bool {
	return im.cfg.Reminder != "" && !it.origin.Own && im.isSilent(it)
}

// addDefaultReminder gives the fields of an Add the default reminder. The item keeps its fields, so the hashes cover only the file.
func (im *Importer) addDefaultReminder(it *item, f *todo.Fields) {
	m := *f.More.Get()
	m.Remind = []string{im.cfg.Reminder}
	f.More = &m
	if it.line.Preview != nil {
		it.line.Preview.Remind = m.Remind
	}
}

// hasDefaultReminder reports whether a to-do has the reminder that this import would give its item. That is no difference
// from the file, so the report does not name it.
func (im *Importer) hasDefaultReminder(it *item, old *todo.Entry) bool {
	if it.origin.Own || len(it.source.Remind) > 0 {
		return false
	}
	return slices.Equal(old.More.Get().Remind, []string{im.cfg.Reminder})
}
