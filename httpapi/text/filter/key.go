package filter

import "strings"

// Key returns the key that every matching entry has or, if isPrefix is true, begins with. It returns "" if the filter
// requires none. Of several terms it takes the narrowest.
func (m *Matcher) Key() (text string, isPrefix bool) {
	for _, t := range m.requiredTerms() {
		if t.kind == isKey {
			return t.text, false
		}
		if t.kind == isKeyStart && len(t.text) > len(text) {
			text = t.text
		}
	}
	return text, true
}

// Parents returns the IDs of which every matching entry has one as its parent, as in "parent:7 | parent:9". It returns nil
// if the filter requires none.
func (m *Matcher) Parents() []uint64 {
	for _, t := range m.requiredTerms() {
		choices := []*test{t}
		if t.kind == isOr {
			choices = t.children
		}
		if ids := parentsIn(choices); ids != nil {
			return ids
		}
	}
	return nil
}

// parentsIn returns the parent that each term names, or nil if any term names none.
func parentsIn(terms []*test) (ids []uint64) {
	for _, t := range terms {
		if t.kind != isParent || t.num == 0 {
			return nil
		}
		ids = append(ids, t.num)
	}
	return ids
}

// parseKey parses the value after "key:", such as gh-12. A final * outside the quotes, as in gh-*, makes it a prefix.
func (p *parser) parseKey() *node {
	start := p.pos
	var text string
	var isPrefix bool
	if p.accept(`"`) {
		text = p.parseQuoted(start)
		isPrefix = p.accept("*")
	} else {
		text, isPrefix = strings.CutSuffix(p.readWhile(isWordChar), "*")
	}

	if isPrefix {
		return leaf(node{kind: isKeyStart, text: text})
	}
	if text == "" {
		p.fail(start, "expected a key like gh-12 or a prefix like gh-*, found %s", p.tokenAt(start))
	}
	return leaf(node{kind: isKey, text: text})
}
