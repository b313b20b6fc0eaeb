package importer

import (
	"todod/fsm/todo"
	"todod/server"
)

// keepClock gives the time in f the sender's zone, if it has none and the list would read it in another. The times of todod's own
// exports go by their list, and so does a time that the stored to-do old already has without a zone.
func (im *Importer) keepClock(r *server.Reading, it *item, f *todo.Fields, old *todo.Entry) {
	inFile, stored := f.More.Get(), old.More.Get()
	if im.cfg.Zone == "" || it.origin.Own || inFile.Time == "" || inFile.TZ != "" {
		return
	}
	if stored.Time == inFile.Time && stored.TZ == "" {
		return
	}
	f.More = f.More.WithZone(todo.ZoneForTime(im.cfg.Zone, r.ZoneAfter(it.list, im.cfg.Zone)))
}
