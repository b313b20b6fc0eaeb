package filter

import (
	"todod/fsm/todo"
	"todod/httpapi/text/fold"
)

// Param parses a query parameter that is named after a field. due and priority accept a comparison operator before the
// value, has accepts several names, and q searches all text fields. It fails with an *Error, or with a *todo.Invalid if
// the error has no position.
func Param(name, value string) (_ *Expr, err error) {
	p := &parser{text: value, name: name}
	defer p.recoverError(&err)
	p.checkInput()

	switch name {
	case "q":
		return p.wholeTextTerm(isText)
	case "tag":
		return p.wholeTextTerm(isTag)
	case "overdue":
		return p.parseBool(isOverdue)
	case "done":
		return p.parseBool(isDone)
	case "has":
		return p.parseHasNames(), nil
	}

	f, ok := fieldNamed(name)
	if !ok {
		p.fail(0, "is not a field")
	}

	comparison, _ := p.operator() // equal by default
	term := p.parseValue(f, comparison)
	p.skipSpace()
	if !p.atEnd() {
		p.fail(p.pos, "%s comes after the value", p.tokenAt(p.pos))
	}
	return &Expr{term}, nil
}

func (p *parser) wholeTextTerm(k kind) (*Expr, error) {
	if fold.String(p.text) == "" {
		return nil, &todo.Invalid{Field: p.name, Reason: "must not be empty"}
	}
	return &Expr{leaf(node{kind: k, text: p.text})}, nil
}

func (p *parser) parseBool(k kind) (*Expr, error) {
	switch p.text {
	case "true":
		return &Expr{leaf(node{kind: k})}, nil
	case "false":
		return &Expr{not(leaf(node{kind: k}))}, nil
	}
	return nil, &todo.Invalid{Field: p.name, Reason: "must be true or false"}
}

func (p *parser) parseHasNames() *Expr {
	parts := []*node{p.parseHasName()}
	for !p.atEnd() {
		if !p.accept(",") {
			p.fail(p.pos, "expected a comma between two names")
		}
		parts = append(parts, p.parseHasName())
		if len(parts) > len(fieldNames) {
			p.fail(p.pos, "there are no more than %d names", len(fieldNames))
		}
	}
	return &Expr{join(isAnd, parts)}
}
