package filter

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"todod/httpapi/text/fold"
)

// maxNested bounds the recursion of the parser. MaxDepth is not enough, because redundant parentheses do not count
// towards it.
const maxNested = 4 * MaxDepth

// Parse parses a filter. It fails with an *Error.
func Parse(text string) (_ *Expr, err error) {
	p := &parser{text: text, name: "filter"}
	defer p.recoverError(&err)
	p.checkInput()
	p.skipSpace()
	if p.atEnd() {
		p.fail(0, "there is nothing to look for: give something like due<today+7 & #home")
	}
	root := p.parseOr()
	if !p.atEnd() { // parseOr stops early only at a )
		p.fail(p.pos, "this ) closes nothing")
	}
	e := &Expr{root}
	if len(e.String()) > MaxBytes { // the canonical form may be longer than the input
		p.fail(0, "a filter must be at most %d bytes long", MaxBytes)
	}
	return e, nil
}

// parser reads a filter from left to right. Its methods panic with the *Error that Parse and Param return.
type parser struct {
	text   string
	name   string // of the parameter, for errors
	pos    int    // in bytes
	nested int
	terms  int
}

// fail aborts parsing with an error at a byte offset.
func (p *parser) fail(at int, format string, args ...any) {
	panic(&Error{Field: p.name, Column: utf8.RuneCountInString(p.text[:at]) + 1, Reason: fmt.Sprintf(format, args...)})
}

func (p *parser) recoverError(err *error) {
	switch e := recover().(type) {
	case nil:
	case *Error:
		*err = e
	default:
		panic(e)
	}
}

// checkInput rejects input that is too long, is not valid UTF-8, or contains control characters.
func (p *parser) checkInput() {
	if len(p.text) > MaxBytes {
		panic(&Error{Field: p.name, Column: MaxBytes + 1, Reason: fmt.Sprintf("it must be at most %d bytes long", MaxBytes)})
	}
	for i, r := range p.text {
		if r == utf8.RuneError && !strings.HasPrefix(p.text[i:], string(utf8.RuneError)) {
			p.fail(i, "it must be valid UTF-8")
		}
		if unicode.IsControl(r) {
			p.fail(i, "it must not contain control characters")
		}
	}
}

func isSpace(r rune) bool { return unicode.IsSpace(r) }

// isWordChar reports whether r can be part of an unquoted word.
func isWordChar(r rune) bool { return !isSpace(r) && !strings.ContainsRune(`()&|!<>="`, r) }

func (p *parser) atEnd() bool { return p.pos == len(p.text) }

func (p *parser) atDigit() bool { return !p.atEnd() && p.text[p.pos] >= '0' && p.text[p.pos] <= '9' }

func (p *parser) skipSpace() { p.readWhile(isSpace) }

// readWhile consumes and returns the longest run of characters that match the predicate.
func (p *parser) readWhile(of func(rune) bool) string {
	n := strings.IndexFunc(p.text[p.pos:], func(r rune) bool { return !of(r) })
	if n < 0 {
		n = len(p.text) - p.pos
	}
	p.pos += n
	return p.text[p.pos-n : p.pos]
}

// accept consumes s if it comes next, and reports whether it did.
func (p *parser) accept(s string) bool {
	if !strings.HasPrefix(p.text[p.pos:], s) {
		return false
	}
	p.pos += len(s)
	return true
}

// tokenAt returns the token at an offset for an error message, quoted and with non-graphic characters escaped.
func (p *parser) tokenAt(offset int) string {
	if offset == len(p.text) {
		return "the end"
	}
	word := p.text[offset:]
	if wordLen := strings.IndexFunc(word, func(r rune) bool { return !isWordChar(r) }); wordLen > 0 {
		word = word[:wordLen]
	} else if wordLen == 0 { // an operator or another single character
		_, size := utf8.DecodeRuneInString(word)
		word = word[:size]
	}
	if runes := []rune(word); len(runes) > 20 {
		word = string(runes[:20]) + "..."
	}
	return strconv.QuoteToGraphic(word)
}

// parseOr reads parts joined by |, up to a ) or the end.
func (p *parser) parseOr() *node {
	parts := []*node{p.parseAnd()}
	for p.accept("|") {
		p.accept("|")
		parts = append(parts, p.parseAnd())
	}
	return p.checkDepth(join(isOr, parts))
}

// parseAnd reads parts joined by & or by juxtaposition.
func (p *parser) parseAnd() *node {
	parts := []*node{p.parseOperand()}
	for p.skipSpace(); !p.atEnd() && p.text[p.pos] != '|' && p.text[p.pos] != ')'; p.skipSpace() {
		if p.accept("&") {
			p.accept("&")
		}
		parts = append(parts, p.parseOperand())
	}
	return p.checkDepth(join(isAnd, parts))
}

func (p *parser) checkDepth(n *node) *node {
	if n.depth > MaxDepth {
		p.fail(p.pos, "a filter must be at most %d operators deep", MaxDepth)
	}
	return n
}

// parseOperand reads a term, a negation, or a parenthesised expression.
func (p *parser) parseOperand() *node {
	p.skipSpace()
	start := p.pos
	p.nested++
	if p.nested > maxNested { // bounds the recursion; above MaxDepth, to allow redundant parentheses
		p.fail(start, "a filter must be at most %d operators deep", MaxDepth)
	}
	defer func() { p.nested-- }()
	switch {
	case strings.HasPrefix(p.text[start:], "!="):
		p.fail(start, "expected a field like due before !=")
	case p.accept("!"):
		return p.checkDepth(not(p.parseOperand()))
	case p.accept("("):
		n := p.parseOr()
		if !p.accept(")") {
			p.fail(start, "this ( is never closed")
		}
		return n
	}

	p.terms++
	if p.terms > MaxTerms {
		p.fail(start, "a filter must have at most %d terms", MaxTerms)
	}
	return p.parseTerm()
}

// parseTerm parses one term: #home, "oat milk", title:milk, due<today, or a bare word such as done.
func (p *parser) parseTerm() *node {
	start := p.pos
	switch {
	case p.accept("#"):
		return p.parseText(node{kind: isTag})
	case strings.HasPrefix(p.text[start:], `"`):
		return p.parseText(node{kind: isText})
	}
	word := p.readWhile(isWordChar)
	if word == "" {
		p.fail(start, "expected a term like done, #home or due<today, found %s", p.tokenAt(start))
	}
	if name, _, ok := strings.Cut(word, ":"); ok && isName(name) {
		p.pos = start + len(name) + 1
		return p.fieldTerm(start, name, equal)
	}
	wordEnd := p.pos
	p.skipSpace()
	if comparison, ok := p.operator(); ok {
		return p.fieldTerm(start, word, comparison)
	}
	p.pos = wordEnd // no comparison follows
	return p.bareWordTerm(start, word)
}

func isName(s string) bool {
	return s != "" && strings.IndexFunc(s, func(r rune) bool { return r < 'A' || r > 'Z' && r < 'a' || r > 'z' }) < 0
}

func (p *parser) operator() (op, bool) {
	for _, o := range ops {
		if p.accept(o.text) {
			return o.op, true
		}
	}
	return 0, false
}

func (p *parser) fieldTerm(at int, name string, o op) *node {
	f, ok := fieldNamed(name)
	if !ok {
		p.fail(at, "%s is not a field; use quotes to search for it as text", p.tokenAt(at))
	}
	return p.parseValue(f, o)
}

// parseValue parses the right-hand side of a comparison, such as "today" in due<today, and returns the whole term.
func (p *parser) parseValue(f field, comparison op) *node {
	p.skipSpace()
	start := p.pos
	if f.isDay() {
		return leaf(node{kind: isDay, field: f, op: comparison, day: p.parseDay()})
	}

	switch f {
	case fieldPriority:
		return leaf(node{kind: isNumber, field: f, op: comparison, num: p.parseNumber(9)})
	case fieldID:
		return leaf(node{kind: isNumber, field: f, op: comparison, num: p.parseNumber(anyNumber)})
	case fieldHas, fieldNo, fieldTag, fieldTitle, fieldNotes, fieldParent, fieldDone, fieldAssignee, fieldKey:
		// These support only = and !=, and are parsed below.
	case fieldUID:
		p.fail(start, "uid cannot be compared: give key:gh-12, key:gh-*, has:uid or no:uid")
	default:
		if !f.isLabel() { // a label, such as section, is also parsed below
			p.fail(start, "%s cannot be compared: give has:%s or no:%s", f, f, f)
		}
	}
	if comparison != equal && comparison != unequal {
		p.fail(start, "%s has no order: only = and != can come after it", f)
	}

	term := p.parseEqualTo(f)
	if comparison == unequal {
		return not(term)
	}
	return term
}

// parseEqualTo parses the value of a field that supports only equality, such as "home" in tag:home, and returns the term.
func (p *parser) parseEqualTo(f field) *node {
	if f.isLabel() { // a short name, such as a section, that is compared as a whole
		return p.parseText(node{kind: isLabel, field: f})
	}

	switch f {
	case fieldHas:
		return p.parseHasName()
	case fieldNo:
		return not(p.parseHasName())
	case fieldTag:
		p.accept("#") // optional
		return p.parseText(node{kind: isTag})
	case fieldAssignee:
		return p.parseAssignee()
	case fieldKey:
		return p.parseKey()
	case fieldParent:
		return leaf(node{kind: isParent, num: p.parseNumber(anyNumber)})
	case fieldDone:
		start := p.pos
		switch strings.ToLower(p.readWhile(isWordChar)) {
		case "true":
			return leaf(node{kind: isDone})
		case "false":
			return not(leaf(node{kind: isDone}))
		}
		p.fail(start, "expected true or false, found %s", p.tokenAt(start)) // does not return
	}
	return p.parseText(node{kind: isText, field: f})
}

// parseText reads a word or a text in quotes into a node.
func (p *parser) parseText(n node) *node {
	at := p.pos
	if p.accept(`"`) {
		n.text = p.parseQuoted(at)
	} else {
		n.text = p.readWhile(isWordChar)
	}
	if fold.String(n.text) == "" {
		p.fail(at, "there is nothing to look for here")
	}
	return leaf(n)
}

// parseQuoted reads up to the closing quote. A backslash escapes the next character.
func (p *parser) parseQuoted(openingQuote int) string {
	var b strings.Builder
	for !p.atEnd() {
		if p.accept(`"`) {
			return b.String()
		}
		p.accept(`\`)
		if p.atEnd() {
			break
		}
		_, size := utf8.DecodeRuneInString(p.text[p.pos:])
		b.WriteString(p.text[p.pos : p.pos+size])
		p.pos += size
	}
	p.fail(openingQuote, "this quote is never closed")
	return ""
}

// anyNumber is an upper bound for IDs.
const anyNumber = 1 << 63

func (p *parser) parseNumber(limit uint64) uint64 {
	start := p.pos
	n, err := strconv.ParseUint(p.readWhile(isWordChar), 10, 64)
	switch {
	case err == nil && n <= limit:
	case limit == anyNumber:
		p.fail(start, "expected a whole number, found %s", p.tokenAt(start))
	default:
		p.fail(start, "expected a whole number from 0 to %d, found %s", limit, p.tokenAt(start))
	}
	return n
}

func (p *parser) parseHasName() *node {
	at := p.pos
	f, ok := fieldNamed(p.readWhile(func(r rune) bool { return isWordChar(r) && r != ',' }))
	if !ok || !f.has() {
		p.fail(at, "expected a field (%s), found %s", strings.Join(HasNames(), ", "), p.tokenAt(at))
	}
	return leaf(node{kind: isHas, field: f})
}

// bareWordTerm returns the term for an unquoted word that began at the offset start. The word is a keyword such as
// done, p1 or today+7, or else a text to search for.
func (p *parser) bareWordTerm(start int, word string) *node {
	switch name := strings.ToLower(word); {
	case name == "done":
		return leaf(node{kind: isDone})
	case name == "open":
		return not(leaf(node{kind: isDone}))
	case name == "overdue":
		return leaf(node{kind: isOverdue})
	case isPriority(name):
		return leaf(node{kind: isNumber, field: fieldPriority, op: equal, num: uint64(name[1] - '0')})
	case startsWithDay(name):
		p.pos = start // read the word again, as a day
		return leaf(node{kind: isDay, field: fieldDue, op: equal, day: p.parseDay()})
	}
	if fold.String(word) == "" { // nothing but accents
		p.fail(start, "there is nothing to look for here")
	}
	return leaf(node{kind: isText, text: word})
}

func isPriority(word string) bool {
	return len(word) == 2 && word[0] == 'p' && word[1] >= '0' && word[1] <= '9'
}

// startsWithDay reports whether a word is today, tomorrow or yesterday, with an optional offset.
func startsWithDay(word string) bool {
	return slices.ContainsFunc([]string{"today", "tomorrow", "yesterday"}, func(name string) bool {
		rest, ok := strings.CutPrefix(word, name)
		return ok && (rest == "" || rest[0] == '+' || rest[0] == '-')
	})
}

// reserved reports whether a bare word is a keyword.
func reserved(word string) bool {
	word = strings.ToLower(word)
	return word == "done" || word == "open" || word == "overdue" || isPriority(word) || startsWithDay(word)
}
