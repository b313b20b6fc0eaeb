package todo

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A to-do names its section, and a list has the order of the names. Neither needs the other: clients show a name that the list
// lacks after the listed ones. So a restore or an edit made offline never hides a to-do.

// Board is the value of ListMore.View for a list that clients show as a board.
const Board = "board"

// SectionChange renames a section in the order of a list. Apply does that on the current order, so the change does not overwrite
// a concurrent one.
type SectionChange struct {
	From string
	To   string // "" removes the name. If the list has To already, the two sections merge at its place
}

// SectionName checks the name of a section and returns it in NFC, the form that is stored and compared.
func SectionName(name string) (string, error) {
	if len(name) > 8*MaxSection*utf8.UTFMax { // too long in any form: do not normalise it
		return "", invalid("section", "must be at most %d characters long", MaxSection)
	}
	if !utf8.ValidString(name) {
		return "", invalid("section", "must be valid UTF-8")
	}
	name = NFC(name)
	switch {
	case name == "":
		return "", invalid("section", "must not be empty")
	case utf8.RuneCountInString(name) > MaxSection:
		return "", invalid("section", "must be at most %d characters long", MaxSection)
	case name == "." || name == "..": // no URL could name it
		return "", invalid("section", "must not be . or ..")
	case strings.ContainsFunc(name, unicode.IsControl):
		return "", invalid("section", "must not contain control characters")
	case strings.TrimSpace(name) != name:
		return "", invalid("section", "must not begin or end with a space")
	}
	return name, nil
}

// JoinSections checks an order of sections and returns it as the value of ListMore.Sections.
func JoinSections(names []string) (string, error) {
	if len(names) > MaxSections {
		return "", invalid("sections", "must be at most %d", MaxSections)
	}
	checked := make([]string, 0, len(names))
	for _, name := range names {
		name, err := SectionName(name)
		if err != nil {
			return "", invalid("sections", "has a name that is not allowed: it %s", err.(*Invalid).Reason)
		}
		if slices.Contains(checked, name) {
			return "", invalid("sections", "must not have %q twice", name)
		}
		checked = append(checked, name)
	}
	return strings.Join(checked, "\n"), nil
}

// SectionNames returns the listed sections in their order.
func (m ListMore) SectionNames() []string {
	if m.Sections == "" {
		return nil
	}
	return strings.Split(m.Sections, "\n")
}

// ListedSection returns the listed section that differs from name only in case. It returns name if that is listed itself, or if
// there is no such section.
func (m ListMore) ListedSection(name string) string { return spelledAsIn(m.SectionNames(), name) }

func spelledAsIn(names []string, name string) string {
	at := slices.IndexFunc(names, func(other string) bool { return sameButCase(other, name) })
	if at >= 0 && !slices.Contains(names, name) {
		return names[at]
	}
	return name
}

// sameButCase ignores case below U+0530: Latin, Greek and Cyrillic. Later versions of Unicode add case pairs above that, and
// Apply must give the same result with all of them.
func sameButCase(a, b string) bool {
	return slices.EqualFunc([]rune(a), []rune(b), func(x, y rune) bool {
		return x == y || max(x, y) < 0x530 && strings.EqualFold(string(x), string(y))
	})
}

// apply returns m with the section renamed or removed. c may be nil.
func (c *SectionChange) apply(m ListMore) ListMore {
	if c == nil || c.From == c.To {
		return m
	}
	names := m.SectionNames()
	switch at := slices.Index(names, c.From); {
	case at < 0: // the list has no such section
	case c.To == "" || slices.Contains(names, c.To): // remove it, or merge it into the existing section
		names = slices.Delete(names, at, at+1)
	default:
		names[at] = c.To
	}
	m.Sections = strings.Join(names, "\n")
	return m
}

// checkSections validates and normalises the sections and the view of a PatchList or an AddList.
func (op *Op) checkSections() (err error) {
	if c := op.Section; c != nil {
		if c.From, err = SectionName(c.From); err != nil {
			return err
		}
		if c.To != "" {
			if c.To, err = SectionName(c.To); err != nil {
				return withFieldName(err, "name")
			}
		}
	}
	f := op.ListFields
	if f == nil {
		return nil
	}
	if f.View != "" && f.View != Board {
		return invalid("view", "must be list or board")
	}
	f.Sections, err = JoinSections(f.SectionNames())
	return err
}
