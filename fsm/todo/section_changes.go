package todo

import (
	"cmp"
	"slices"
	"strings"

	"todod/fsm/internal/rule"
)

// A change that waited on a device names sections as they were called then. So does a to-do in the trash. The list remembers
// its last renames for both.

// maxFormerSections limits the renames and deletions of sections that a list remembers.
const maxFormerSections = 20

// SectionPlace adds a section to a list, or moves one. Apply does that on the current order, so the other sections stay as they are.
type SectionPlace struct {
	Name          string
	Before, After string // the section next to which it moves. With neither it is added last, unless the list has it
}

// check validates and normalises the names of the section and of its neighbor, if one is given. p may be nil.
func (p *SectionPlace) check() (err error) {
	if p == nil {
		return nil
	}
	if p.Name, err = SectionName(p.Name); err != nil {
		return withFieldName(err, "name")
	}
	field, neighbor := "after", &p.After
	if p.Before != "" {
		field, neighbor = "before", &p.Before
	}
	if *neighbor == "" {
		return nil
	}
	*neighbor, err = SectionName(*neighbor)
	if err == nil && *neighbor == p.Name {
		return invalid(field, "must name another section than the one that moves")
	}
	return withFieldName(err, field)
}

// changeSections returns a list's fields after the section changes of a PatchList. op.Section renames or removes a
// section. Then op.Listing moves a section next to a neighbor, or adds it at the end.
func (tx *Txn) changeSections(op *Op, fields ListMore) (ListMore, Code) {
	// From version 3 (rule.ListedSections), the list remembers a rename, and keeps its own spellings.
	rename := op.Section
	if rename != nil && tx.follows(rule.ListedSections) && rename.From != rename.To &&
		slices.Contains(fields.SectionNames(), rename.From) {
		// A new name that differs from another section only in case merges the two.
		others := slices.DeleteFunc(fields.SectionNames(), func(name string) bool { return name == rename.From })
		rename = &SectionChange{From: rename.From, To: spelledAsIn(others, rename.To)}
		fields.Former = rename.addTo(fields.Former) // for late edits that still use the old name
	}
	fields = rename.apply(fields)

	if op.Listing == nil {
		return fields, OK
	}

	names := fields.SectionNames()
	name := op.Listing.Name
	neighbor := cmp.Or(op.Listing.Before, op.Listing.After)
	switch {
	case neighbor != "": // a move
		// Find the present names: a section may be listed in another case, or was renamed after an offline edit.
		name = fields.ListedSection(fields.sectionMeant(op, name))
		neighbor = fields.ListedSection(fields.sectionMeant(op, neighbor))
		if !slices.Contains(names, name) || !slices.Contains(names, neighbor) {
			return fields, NoSection
		}
		if name != neighbor { // otherwise they were merged meanwhile
			names = slices.DeleteFunc(names, func(other string) bool { return other == name })
			at := slices.Index(names, neighbor)
			if op.Listing.Before == "" { // after the neighbor
				at++
			}
			names = slices.Insert(names, at, name)
		}
	case slices.Contains(names, fields.ListedSection(name)): // the section to add exists already
	case len(names) >= MaxSections:
		return fields, SectionsFull
	default:
		names = append(names, name)
	}

	fields.Sections = strings.Join(names, "\n")
	return fields, OK
}

// addTo adds the rename to former, a list's record of renamed sections, which has a line "OLD\tNEW" for each. Older
// names of the section get the new name too: renaming B to C turns "A\tB\n" into "A\tC\nB\tC\n".
func (c *SectionChange) addTo(former string) string {
	var pairs []string
	for pair := range strings.Lines(former) {
		from, to := cutFormer(pair)
		if to == c.From {
			to = c.To
		}
		if from != c.From && from != c.To {
			pairs = append(pairs, from+"\t"+to+"\n")
		}
	}
	pairs = append(pairs, c.From+"\t"+c.To+"\n")
	return strings.Join(pairs[max(0, len(pairs)-maxFormerSections):], "")
}

func cutFormer(pair string) (from, to string) {
	from, to, _ = strings.Cut(strings.TrimSuffix(pair, "\n"), "\t")
	return from, to
}

// sectionMeant returns the present name of a section that an operation names, "" if it was deleted. Only an operation with Op.Made
// follows a rename, and only while the list has no section with the old name.
func (m ListMore) sectionMeant(op *Op, name string) string {
	if op.Made == 0 {
		return name
	}
	return m.presentSection(name)
}

// presentSection returns the name that a section has now, or "" if it was deleted.
func (m ListMore) presentSection(name string) string {
	for pair := range strings.Lines(m.Former) {
		if from, to := cutFormer(pair); from == name {
			if names := m.SectionNames(); !slices.Contains(names, name) && (to == "" || slices.Contains(names, to)) {
				return to
			}
		}
	}
	return name
}

// forgetRenameOf forgets that a section was renamed or deleted, because a to-do that is being deleted has its name again.
// That to-do must return to the section that it leaves.
func (l *List) forgetRenameOf(section string) {
	m := l.More.Get()
	if section == "" || m.presentSection(section) == section {
		return
	}
	isOfSection := func(pair string) bool { return strings.HasPrefix(pair, section+"\t") }
	m.Former = strings.Join(slices.DeleteFunc(slices.Collect(strings.Lines(m.Former)), isOfSection), "")
	l.More = m.orNil()
}

// followSection returns the fields of a to-do with the list's present name of the section that an operation gave it.
// The section may have been renamed since, or be listed in another case. An unchanged section is left alone.
func (tx *Txn) followSection(list *List, op *Op, m *More, oldSection string) *More {
	name := m.Get().Section
	if name == oldSection {
		return m
	}
	meant := list.More.Get().sectionMeant(op, name)
	if tx.follows(rule.ListedSections) {
		meant = list.More.Get().ListedSection(meant)
	}
	if meant == name {
		return m
	}
	return m.inSection(meant)
}

// keepSection returns the fields of a to-do that arrives from another list. It keeps its section only if this list has it.
func (l *List) keepSection(m *More) *More {
	if name := m.Get().Section; name != "" && !slices.Contains(l.More.Get().SectionNames(), name) {
		return m.inSection("")
	}
	return m
}

func (m *More) inSection(name string) *More { return m.set(FieldSection, &More{Section: name}) }
