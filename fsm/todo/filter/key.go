package filter

import "strings"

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
