package filter

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"todod/fsm/todo/fold"
)

// maxNested bounds the recursion of the parser. MaxDepth is not enough, because redundant parentheses do not count
// towards it.
const maxNested = 4 * MaxDepth

// Parse parses a filter. It fails with an *Error.
func Parse(text string) (_ *Expr, err error) {
	p := &parser{text: text, name: "filter"}
	defer p.failed(&err)
	p.check()
	p.space()
	if p.end() {
		p.fail(0, "there is nothing to look for: give something like due<today+7 & #home")
	}
	root := p.or()
	if !p.end() { // p.or stops early only at a )
		p.fail(p.pos, "this ) closes nothing")
	}
	e := &Expr{root}
	if len(e.String()) > MaxBytes {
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

func (p *parser) failed(err *error) {
	switch e := recover().(type) {
	case nil:
	case *Error:
		*err = e
	default:
		panic(e)
	}
}

// check rejects input that is too long, is not valid UTF-8, or contains control characters.
func (p *parser) check() {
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

// isWord reports whether r can be part of an unquoted word.
func isWord(r rune) bool { return !isSpace(r) && !strings.ContainsRune(`()&|!<>="`, r) }

func (p *parser) end() bool { return p.pos == len(p.text) }

func (p *parser) space() { p.run(isSpace) }

// run consumes and returns the longest run of characters that match the predicate.
func (p *parser) run(of func(rune) bool) string {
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
func (p *parser) tokenAt(at int) string {
	if at == len(p.text) {
		return "the end"
	}
	word := p.text[at:]
	if n := strings.IndexFunc(word, func(r rune) bool { return !isWord(r) }); n > 0 {
		word = word[:n]
	} else if n == 0 {
		_, size := utf8.DecodeRuneInString(word)
		word = word[:size]
	}
	if runes := []rune(word); len(runes) > 20 {
		word = string(runes[:20]) + "..."
	}
	return strconv.QuoteToGraphic(word)
}

// or reads parts joined by |, up to a ) or the end.
func (p *parser) or() *node {
	parts := []*node{p.and()}
	for p.accept("|") {
		p.accept("|")
		parts = append(parts, p.and())
	}
	return p.bounded(join(isOr, parts))
}

// and reads parts joined by & or by juxtaposition.
func (p *parser) and() *node {
	parts := []*node{p.part()}
	for p.space(); !p.end() && p.text[p.pos] != '|' && p.text[p.pos] != ')'; p.space() {
		if p.accept("&") {
			p.accept("&")
		}
		parts = append(parts, p.part())
	}
	return p.bounded(join(isAnd, parts))
}

func (p *parser) bounded(n *node) *node {
	if n.depth > MaxDepth {
		p.fail(p.pos, "a filter must be at most %d operators deep", MaxDepth)
	}
	return n
}

// part reads a term, a negation, or a parenthesised expression.
func (p *parser) part() *node {
	p.space()
	at := p.pos
	if p.nested++; p.nested > maxNested {
		p.fail(at, "a filter must be at most %d operators deep", MaxDepth)
	}
	defer func() { p.nested-- }()
	switch {
	case strings.HasPrefix(p.text[at:], "!="):
		p.fail(at, "expected a field like due before !=")
	case p.accept("!"):
		return p.bounded(not(p.part()))
	case p.accept("("):
		n := p.or()
		if !p.accept(")") {
			p.fail(at, "this ( is never closed")
		}
		return n
	}
	if p.terms++; p.terms > MaxTerms {
		p.fail(at, "a filter must have at most %d terms", MaxTerms)
	}
	return p.term()
}

func (p *parser) term() *node {
	at := p.pos
	switch {
	case p.accept("#"):
		return p.textOf(node{kind: isTag})
	case strings.HasPrefix(p.text[at:], `"`):
		return p.textOf(node{kind: isText})
	}
	word := p.run(isWord)
	if word == "" {
		p.fail(at, "expected a term like done, #home or due<today, found %s", p.tokenAt(at))
	}
	if name, _, ok := strings.Cut(word, ":"); ok && isName(name) {
		p.pos = at + len(name) + 1
		return p.fieldTerm(at, name, equal)
	}
	after := p.pos
	p.space()
	if o, ok := p.operator(); ok {
		return p.fieldTerm(at, word, o)
	}
	p.pos = after
	return p.word(at, word)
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
	return p.value(f, o)
}

// value reads the right-hand side of a comparison.
func (p *parser) value(f field, o op) *node {
	p.space()
	at := p.pos
	if f.isDay() {
		return leaf(node{kind: isDay, field: f, op: o, day: p.day()})
	}

	switch f {
	case fieldPriority:
		return leaf(node{kind: isNumber, field: f, op: o, num: p.number(9)})
	case fieldID:
		return leaf(node{kind: isNumber, field: f, op: o, num: p.number(anyNumber)})
	case fieldHas, fieldNo, fieldTag, fieldTitle, fieldNotes, fieldParent, fieldDone, fieldAssignee, fieldKey:
	case fieldUID:
		p.fail(at, "uid cannot be compared: give key:gh-12, key:gh-*, has:uid or no:uid")
	default:
		if !f.isLabel() {
			p.fail(at, "%s cannot be compared: give has:%s or no:%s", f, f, f)
		}
	}
	if o != equal && o != unequal {
		p.fail(at, "%s has no order: only = and != can come after it", f)
	}

	n := p.exactly(f)
	if o == unequal {
		return not(n)
	}
	return n
}

// exactly reads the value of a field that supports only equality.
func (p *parser) exactly(f field) *node {
	if f.isLabel() {
		return p.textOf(node{kind: isLabel, field: f})
	}

	switch f {
	case fieldHas:
		return p.hasName()
	case fieldNo:
		return not(p.hasName())
	case fieldTag:
		p.accept("#")
		return p.textOf(node{kind: isTag})
	case fieldAssignee:
		return p.assignee()
	case fieldKey:
		return p.key()
	case fieldParent:
		return leaf(node{kind: isParent, num: p.number(anyNumber)})
	case fieldDone:
		at := p.pos
		switch strings.ToLower(p.run(isWord)) {
		case "true":
			return leaf(node{kind: isDone})
		case "false":
			return not(leaf(node{kind: isDone}))
		}
		p.fail(at, "expected true or false, found %s", p.tokenAt(at))
	}
	return p.textOf(node{kind: isText, field: f})
}

// textOf reads a word or a text in quotes into a node.
func (p *parser) textOf(n node) *node {
	at := p.pos
	if p.accept(`"`) {
		n.text = p.quoted(at)
	} else {
		n.text = p.run(isWord)
	}
	if fold.String(n.text) == "" {
		p.fail(at, "there is nothing to look for here")
	}
	return leaf(n)
}

// quoted reads up to the closing quote. A backslash escapes the next character.
func (p *parser) quoted(open int) string {
	var b strings.Builder
	for !p.end() {
		if p.accept(`"`) {
			return b.String()
		}
		p.accept(`\`)
		if p.end() {
			break
		}
		_, size := utf8.DecodeRuneInString(p.text[p.pos:])
		b.WriteString(p.text[p.pos : p.pos+size])
		p.pos += size
	}
	p.fail(open, "this quote is never closed")
	return ""
}

// anyNumber is an upper bound for IDs.
const anyNumber = 1 << 63

func (p *parser) number(most uint64) uint64 {
	at := p.pos
	n, err := strconv.ParseUint(p.run(isWord), 10, 64)
	switch {
	case err == nil && n <= most:
	case most == anyNumber:
		p.fail(at, "expected a whole number, found %s", p.tokenAt(at))
	default:
		p.fail(at, "expected a whole number from 0 to %d, found %s", most, p.tokenAt(at))
	}
	return n
}

func (p *parser) hasName() *node {
	at := p.pos
	f, ok := fieldNamed(p.run(func(r rune) bool { return isWord(r) && r != ',' }))
	if !ok || !f.has() {
		p.fail(at, "expected a field (%s), found %s", strings.Join(HasNames(), ", "), p.tokenAt(at))
	}
	return leaf(node{kind: isHas, field: f})
}

// word turns a bare word into a keyword term or a text search.
func (p *parser) word(at int, word string) *node {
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
		p.pos = at
		return leaf(node{kind: isDay, field: fieldDue, op: equal, day: p.day()})
	}
	if fold.String(word) == "" {
		p.fail(at, "there is nothing to look for here")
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
