package filter

import "strings"

// Key returns the key that every matching entry has or, if isPrefix is true, begins with. It returns "" if the filter
// requires none. Of several terms it takes the narrowest.
func (m *Matcher) Key() (text string, isPrefix bool) {
	for _, t := range m.required() {
		if t.kind == isKey {
			return t.text, false
		}
		if t.kind == isKeyStart && len(t.text) > len(text) {
			text = t.text
		}
	}
	return text, true
}

// key reads the key after key:. A * at its end, outside the quotes, makes it a prefix.
func (p *parser) key() *node {
	at := p.pos
	var text string
	var isPrefix bool
	if p.accept(`"`) {
		text = p.quoted(at)
		isPrefix = p.accept("*")
	} else {
		text, isPrefix = strings.CutSuffix(p.run(isWord), "*")
	}

	if isPrefix {
		return leaf(node{kind: isKeyStart, text: text})
	}
	if text == "" {
		p.fail(at, "expected a key like gh-12 or a prefix like gh-*, found %s", p.tokenAt(at))
	}
	return leaf(node{kind: isKey, text: text})
}
