package todo

import (
	"cmp"
	"slices"
	"strings"

	"todod/fsm/internal/rule"
)

// A change that waited on a device names sections as they were called then. The list remembers its last renames for such changes.

// maxFormerSections limits the renames and deletions of sections that a list remembers.
const maxFormerSections = 20

// SectionPlace adds a section to a list, or moves one. Apply does that on the current order, so the other sections stay as they are.
type SectionPlace struct {
	Name          string
	Before, After string // the section next to which it moves. With neither it is added last, unless the list has it
}

// check validates and normalises the names. p may be nil.
func (p *SectionPlace) check() (err error) {
	if p == nil {
		return nil
	}
	if p.Name, err = SectionName(p.Name); err != nil {
		return renamed(err, "name")
	}
	field, neighbor := "after", &p.After
	if p.Before != "" {
		field, neighbor = "before", &p.Before
	}
	if *neighbor == "" {
		return nil
	}
	if *neighbor, err = SectionName(*neighbor); err == nil && *neighbor == p.Name {
		return invalid(field, "must name another section than the one that moves")
	}
	return renamed(err, field)
}

// changeSections returns m after the changes of sections in a PatchList.
func (tx *Txn) changeSections(op *Op, m ListMore) (ListMore, Code) {
	c := op.Section
	if c != nil && tx.follows(rule.ListedSections) && c.From != c.To && slices.Contains(m.SectionNames(), c.From) {
		others := slices.DeleteFunc(m.SectionNames(), func(name string) bool { return name == c.From })
		c = &SectionChange{From: c.From, To: spelledAsIn(others, c.To)}
		m.Former = c.addTo(m.Former)
	}
	m = c.apply(m)

	if op.Listing == nil {
		return m, OK
	}

	names := m.SectionNames()
	name, neighbor := op.Listing.Name, cmp.Or(op.Listing.Before, op.Listing.After)
	switch {
	case neighbor != "":
		name, neighbor = m.ListedSection(m.sectionMeant(op, name)), m.ListedSection(m.sectionMeant(op, neighbor))
		if !slices.Contains(names, name) || !slices.Contains(names, neighbor) {
			return m, NoSection
		}
		if name != neighbor { // otherwise they were merged meanwhile
			names = slices.DeleteFunc(names, func(other string) bool { return other == name })
			at := slices.Index(names, neighbor)
			if op.Listing.Before == "" {
				at++
			}
			names = slices.Insert(names, at, name)
		}
	case slices.Contains(names, m.ListedSection(name)):
	case len(names) >= MaxSections:
		return m, SectionsFull
	default:
		names = append(names, name)
	}

	m.Sections = strings.Join(names, "\n")
	return m, OK
}

// addTo returns a value of ListMore.Former that has the change. Older names of the section get the new name too.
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
	for pair := range strings.Lines(m.Former) {
		if from, to := cutFormer(pair); from == name {
			if names := m.SectionNames(); !slices.Contains(names, name) && (to == "" || slices.Contains(names, to)) {
				return to
			}
		}
	}
	return name
}

// followSection returns the fields of a to-do with the list's present name of the section that an operation gave it. was is its
// section before.
func (tx *Txn) followSection(l *List, op *Op, m *More, was string) *More {
	name := m.Get().Section
	if name == was {
		return m
	}
	meant := l.More.Get().sectionMeant(op, name)
	if tx.follows(rule.ListedSections) {
		meant = l.More.Get().ListedSection(meant)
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
