package filter

import (
	"todod/fsm/todo"
	"todod/fsm/todo/fold"
)

// Param parses a query parameter that is named after a field. due and priority accept a comparison operator before the
// value, has accepts several names, and q searches all text fields. It fails with an *Error, or with a *todo.Invalid if
// the error has no position.
func Param(name, value string) (_ *Expr, err error) {
	p := &parser{text: value, name: name}
	defer p.failed(&err)
	p.check()

	switch name {
	case "q":
		return p.whole(isText)
	case "tag":
		return p.whole(isTag)
	case "overdue":
		return p.flag(isOverdue)
	case "done":
		return p.flag(isDone)
	case "has":
		return p.names(), nil
	}

	f, ok := fieldNamed(name)
	if !ok {
		p.fail(0, "is not a field")
	}

	o, _ := p.operator() // equal by default
	n := p.value(f, o)
	p.space()
	if !p.end() {
		p.fail(p.pos, "%s comes after the value", p.tokenAt(p.pos))
	}
	return &Expr{n}, nil
}

func (p *parser) whole(k kind) (*Expr, error) {
	if fold.String(p.text) == "" {
		return nil, &todo.Invalid{Field: p.name, Reason: "must not be empty"}
	}
	return &Expr{leaf(node{kind: k, text: p.text})}, nil
}

func (p *parser) flag(k kind) (*Expr, error) {
	switch p.text {
	case "true":
		return &Expr{leaf(node{kind: k})}, nil
	case "false":
		return &Expr{not(leaf(node{kind: k}))}, nil
	}
	return nil, &todo.Invalid{Field: p.name, Reason: "must be true or false"}
}

func (p *parser) names() *Expr {
	parts := []*node{p.hasName()}
	for !p.end() {
		if !p.accept(",") {
			p.fail(p.pos, "expected a comma between two names")
		}
		if parts = append(parts, p.hasName()); len(parts) > len(fieldNames) {
			p.fail(p.pos, "there are no more than %d names", len(fieldNames))
		}
	}
	return &Expr{join(isAnd, parts)}
}
