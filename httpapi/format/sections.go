package format

import (
	"slices"
	"strings"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/httpapi/internal/importjob"
)

// sectionColumn holds the section. For the section of another program, see Entry.place.
var sectionColumn = &column{name: "section", other: "sectioncolumn sectionname columnname bucket bucketname abschnitt abschnittspalte sectioncolonne seccion", field: todo.FieldTags,
	out: func(e *Entry) string { return guard(e.Section) }, in: func(r *record, e *Entry, s string) bool {
		if r.t.in.src.own {
			return set(&e.Section, s)
		}
		return set(&e.section, s)
	}}

// fitSection makes the name of a section from a text of a file. cut reports whether it was too long.
func fitSection(text string) (name string, cut bool, err error) {
	name = todo.NFC(strings.TrimSpace(oneLine(clip(text))))
	if cut = utf8.RuneCountInString(name) > todo.MaxSection; cut {
		name = strings.TrimSpace(string([]rune(name)[:todo.MaxSection]))
	}
	name, err = todo.SectionName(name)
	return name, cut, err
}

// repairSection sets a valid section. A subtask gets none from another program, because it is shown with its parent.
func (e *Entry) repairSection() {
	text := e.Section
	if text == "" && e.Parent == 0 && e.Above == "" {
		text = e.section
	}
	if e.Section = ""; isBlank(text) {
		return
	}
	name, cut, err := fitSection(text)
	switch e.Section = name; {
	case err != nil:
		e.lost("the section", text, err)
		e.Names &^= todo.FieldSection
	case cut:
		e.remark("the name of the section was cut after %d characters", todo.MaxSection)
	}
}

// declareSections records the order of the sections of a list, with those that have no to-dos. list is "" if the file names none.
func (in *input) declareSections(list string, texts []string, board bool) {
	layout := importjob.Layout{List: list, Board: board}
	if list == "" {
		layout.List = in.list
	}
	for _, text := range texts {
		name, _, err := fitSection(text)
		if err == nil && len(layout.Sections) <= todo.MaxSections && !slices.Contains(layout.Sections, name) { // the import reports an excess
			layout.Sections = append(layout.Sections, name)
		}
	}
	if (board || layout.Sections != nil) && len(in.Job.Layouts) < importjob.MaxLists {
		in.Job.Layouts = append(in.Job.Layouts, layout)
	}
}
