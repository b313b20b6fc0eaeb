package household_test

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// actions are what people do with the list. Each does nothing if the screen offers no chance. One that is listed twice is twice as likely.
var actions = []func(s *story, p *person, sees screen){
	(*story).add, (*story).add, (*story).tickChore, (*story).tickChore, (*story).tickChore, (*story).tickTodo,
	(*story).edit, (*story).edit, (*story).edit, (*story).edit, (*story).edit, (*story).tag, (*story).tag,
	(*story).addSection, (*story).moveSection, (*story).renameSection,
}

var tags = []string{"car", "garden", "shop"}

// make lets a page make a change, and notes what it must do when it reaches the node. It returns the screen after the change.
func (s *story) make(p *person, command string, args object, arrive func(a *answer)) screen {
	s.note("%s: %s %v", p.name, command, args)
	after := s.do(p, command, args)
	if len(after.Waiting) == 0 {
		s.fail("the page of %s did not queue the change", p.name)
	}
	p.queue = append(p.queue, change{after.Waiting[len(after.Waiting)-1], arrive})
	return after
}

// unique returns a new name.
func (s *story) unique(prefix string) string {
	s.serial++
	return fmt.Sprint(prefix, s.serial)
}

// someTime returns a time of day within the next days. No two have the same minute, and none lies in the night of a clock change.
func (s *story) someTime(p *person, days int) time.Time {
	s.serial++
	year, month, day := s.now.In(p.zone).Date()
	return time.Date(year, month, day+days, 6+s.rand.IntN(17), s.serial%60, 0, 0, p.zone)
}

// someSection returns one of the sections on a screen, or "".
func (s *story) someSection(sees screen) string {
	return pick(s, append([]string{""}, sees.Sections...))
}

func (s *story) add(p *person, sees screen) {
	t := &todo{name: s.unique("Task"), changedBy: map[string]string{}}
	line, in := t.name, s.someSection(sees)
	switch at := s.someTime(p, 1); s.rand.IntN(4) {
	case 0:
	case 1:
		line, t.date = line+" tomorrow", at.Format(time.DateOnly)
	default:
		line, t.instant = line+" tomorrow "+at.Format("3:04pm"), at
	}
	if s.rand.IntN(3) == 0 {
		t.tags = []string{pick(s, tags)}
		line += " #" + t.tags[0]
	}
	t.section = s.called[in]
	s.make(p, "add", object{"value": line, "section": in}, func(*answer) { s.todos[t.name] = t })
}

func isChore(r row) bool { return !strings.HasPrefix(r.Name, "Task") }

func (s *story) tickChore(p *person, sees screen) {
	tomorrow := s.now.In(p.zone).AddDate(0, 0, 1).Format(time.DateOnly)
	s.tick(p, slices.DeleteFunc(sees.Todos, func(r row) bool { return !isChore(r) || r.When >= tomorrow }))
}

func (s *story) tickTodo(p *person, sees screen) { s.tick(p, slices.DeleteFunc(sees.Todos, isChore)) }

// tick ticks one of some rows. A chore may show the occurrence after a tick that still waits. If others have brought it to that
// very date meanwhile, the second tick counts.
func (s *story) tick(p *person, rows []row) {
	if len(rows) == 0 {
		return
	}
	saw, at := pick(s, rows), s.now.In(p.zone)
	followsOwnTick := slices.Contains(p.ticked, saw.Name)
	p.ticked = append(p.ticked, saw.Name)
	s.make(p, "tick", object{"name": saw.Name}, func(a *answer) {
		t := s.todos[saw.Name]
		if followsOwnTick && t.row(at.Location()).When == saw.When {
			saw.Completed = t.completed
		}
		if isChore(saw) && !t.completed.Equal(saw.Completed.Truncate(stepUnit)) {
			s.checkTold(p, a, false)
		}
		t.tick(saw, at)
	})
}

// tag adds a tag to one of the first rows, or removes it. That never needs a question.
func (s *story) tag(p *person, sees screen) {
	slices.SortFunc(sees.Todos, func(a, b row) int { return strings.Compare(a.Name, b.Name) })
	if len(sees.Todos) == 0 {
		return
	}
	saw, tag := pick(s, sees.Todos[:min(len(sees.Todos), 5)]), pick(s, tags)
	command := "addTag"
	if slices.Contains(saw.Tags, tag) {
		command = "removeTag"
	}
	s.make(p, command, object{"name": saw.Name, "value": tag}, func(*answer) { s.todos[saw.Name].setTag(tag, command == "addTag") })
}

// edit changes one of the first rows, so that people often change the same field.
func (s *story) edit(p *person, sees screen) {
	slices.SortFunc(sees.Todos, func(a, b row) int { return strings.Compare(a.Name, b.Name) })
	if len(sees.Todos) == 0 {
		return
	}
	saw := pick(s, sees.Todos[:min(len(sees.Todos), 5)])
	e := edit{author: p.name, todo: saw.Name, field: pick(s, []string{"notes", "assignee", "section", "when"}), zone: p.zone}
	switch {
	case e.field == "when" && !isChore(saw) && len(saw.When) == len(minute):
		e.value = s.someTime(p, 1+s.rand.IntN(3)).Format(minute)
	case e.field == "assignee" && saw.Name != "Cat": // its turns decide that
		e.value = pick(s, append([]string{""}, names...))
	case e.field == "section":
		e.value = s.someSection(sees)
	default:
		e.field, e.value = "notes", s.unique("note ")
	}
	if e.saw = saw.field(e.field); e.saw == e.value {
		return
	}
	s.make(p, "edit", object{"name": e.todo, "field": e.field, "value": e.value}, func(a *answer) {
		if problem := s.model.edit(e, a); problem != "" {
			s.fail("%s", problem)
		}
	})
}

func (s *story) addSection(p *person, _ screen) {
	added := &section{name: s.unique("Aisle")}
	s.called[added.name] = added
	s.make(p, "addSection", object{"name": added.name}, func(*answer) { s.sections = append(s.sections, added) })
}

func (s *story) moveSection(p *person, sees screen) {
	if len(sees.Sections) < 2 {
		return
	}
	first, by := s.rand.IntN(len(sees.Sections)-1), 1
	moved, neighbor := sees.Sections[first], sees.Sections[first+1]
	if s.rand.IntN(2) == 0 {
		moved, neighbor, by = neighbor, moved, -1
	}
	s.make(p, "moveSection", object{"name": moved, "by": by}, func(a *answer) {
		s.checkTold(p, a, s.move(s.called[moved], s.called[neighbor], by))
	})
}

// renameSection renames a section, or sometimes deletes it.
func (s *story) renameSection(p *person, sees screen) {
	if len(sees.Sections) == 0 {
		return
	}
	from, to := pick(s, sees.Sections), ""
	if s.rand.IntN(4) > 0 {
		to = s.unique("Shelf")
		s.called[to] = s.called[from]
	}
	s.make(p, "renameSection", object{"name": from, "value": to}, func(a *answer) {
		if it := s.called[from]; a.told != "" && (it.deleted || it.name != from) {
			a.told = "" // somebody else was first, and the author knows
		} else {
			s.checkTold(p, a, s.rename(it, to))
		}
	})
}

// checkTold checks that the author of an impossible change hears of it.
func (s *story) checkTold(p *person, a *answer, possible bool) {
	if !possible && a.told == "" {
		s.fail("a change by %s had no effect, and the page did not say so", p.name)
	}
	if !possible {
		a.told = ""
	}
}

func pick[T any](s *story, all []T) T { return all[s.rand.IntN(len(all))] }
