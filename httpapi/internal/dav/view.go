package dav

import (
	"iter"
	"path"

	"todod/fsm/todo"
	"todod/httpapi/internal/ical"
	"todod/httpapi/internal/intake"
	"todod/server"
)

// viewVersion is the cluster version from which clients get ical.ClientView. Below it all nodes must serve the same bytes as
// the older ones.
const viewVersion = 3

// clientView returns the form in which clients get the to-dos of a list. A list that keeps its zone names it, because its
// readers may be elsewhere.
func clientView(r *server.Reading, l *todo.List) (v ical.ClientView, ok bool) {
	if ok = r.Version() >= viewVersion; ok && l.Zone() != "" && l.KeepsZone(!r.FollowsCaller(l.Name)) {
		v.Zone = l.Zone()
	}
	return v, ok
}

// listForm names the view of a list in its sync token. It is "" for the stored form.
func listForm(r *server.Reading, l *todo.List) string {
	if v, ok := clientView(r, l); ok {
		return path.Join("view", v.Zone) + "/"
	}
	return ""
}

// entryForm names the view in the ETag of a to-do. It is "" if no view changes the to-do, so that clients need not fetch it again.
func entryForm(r *server.Reading, l *todo.List, e *todo.Entry) (form string) {
	m := e.More.Get()
	if m.Time != "" && m.TZ == "" {
		v, _ := clientView(r, l)
		form = v.Zone
	}
	if r.Version() >= viewVersion && ical.HasOverrides(m.X) {
		form += " one"
	}
	return form
}

func davObject(r *server.Reading, l *todo.List, e *todo.Entry) []byte {
	if v, ok := clientView(r, l); ok {
		return v.Write(davEntry(r, l, e))
	}
	return ical.WriteObject(davEntry(r, l, e))
}

// readUpdate returns the object of the request as an update of old.
func (p *davPut) readUpdate(r *server.Reading, l *todo.List, old *todo.Entry) *ical.Object {
	v, ok := clientView(r, l)
	if !ok || entryForm(r, l, old) == "" && old.More.Get().Repeat == "" {
		return p.object
	}
	earlier := earlierDates(r, l, old)
	if p.r.Header.Get("If-Match") != "" && ical.HasOverrides(old.More.Get().X) { // the client has the present postponement
		earlier = func(func(*intake.Todo) bool) {}
	}
	o, err := v.Read(p.body, davEntry(r, l, old), earlier, p.env.Now())
	if err != nil {
		return p.object
	}
	return o
}

// earlierDates yields a to-do as it was before each change of its date in recent history, newest first.
func earlierDates(r *server.Reading, l *todo.List, e *todo.Entry) iter.Seq[*intake.Todo] {
	return func(yield func(*intake.Todo) bool) {
		was := *e
		for _, t := range recentHistory(r, l, e) {
			t.From.Set = t.Changed()
			if was = was.With(&t.From); t.From.Set&todo.FieldDate != 0 && !yield(davEntry(r, l, &was)) {
				return
			}
		}
	}
}
