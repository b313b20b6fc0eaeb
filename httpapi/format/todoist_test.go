package format

import (
	"strings"
	"testing"
	"time"

	"todod/fsm/todo"
)

func TestTodoistRoundTrip(t *testing.T) {
	roundTrip(t, Find(Todoist), func(e *Entry) {
		e.List, e.Rev, e.UID, e.Above, e.Parent, e.Depth = "", 0, "", "", 0, 0
		e.Created, e.Updated, e.Remind, e.X = time.Time{}, time.Time{}, nil, nil
		e.Priority = min(e.Priority, 3)
		if strings.Contains(e.Repeat, "BY") || strings.Contains(e.Repeat, "UNTIL") {
			e.Repeat, e.RepeatFrom = "", ""
		}
		e.Start = ""
		e.Lacks = todo.FieldDone | todo.FieldStart | todo.FieldRemind | todo.FieldX
	}, func(e *Entry) { e.Done, e.Completed = false, nil })
}

// Completed to-dos are omitted, and their subtasks move up a level.
func TestTodoistOmitsCompleted(t *testing.T) {
	var entries []*Entry
	for i, e := range []struct {
		title string
		depth int
		done  bool
	}{{"a", 0, false}, {"b", 1, true}, {"c", 2, false}, {"d", 0, true}, {"e", 1, false}} {
		entry := &Entry{Depth: e.depth}
		entry.ID, entry.Title, entry.Done = uint64(i+1), e.title, e.done
		entries = append(entries, entry)
	}
	got, _ := decode(t, Find(Todoist), encode(t, Find(Todoist), entries))
	if len(got) != 3 || got[1].Title != "c" || got[1].Parent != got[0].ID || got[2].Parent != 0 {
		t.Errorf("%+v", got)
	}
}

func FuzzTodoist(f *testing.F) {
	fuzz(f, Find(Todoist), "TYPE,CONTENT,DESCRIPTION,PRIORITY,INDENT,DATE,TIMEZONE\ntask,a @b,n,1,1,2026-12-19 09:30,UTC\nnote,c\ntask,d,,,2,every 2 weeks starting 2026-12-19,\nsection,e\n")
}
