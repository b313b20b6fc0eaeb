package main

import (
	"strings"
	"testing"
)

func TestProgramFindsWrongStates(t *testing.T) {
	pair := func(left, right string) map[string]string { return map[string]string{leftKey: left, rightKey: right} }
	for name, c := range map[string]struct {
		act  func(p *program)
		want string
	}{
		"a later state":      {func(p *program) { p.receive(pair("10", "10")) }, ""},
		"half of a commit":   {func(p *program) { p.receive(pair("10", "9")) }, "half of a commit"},
		"an earlier state":   {func(p *program) { p.receive(pair("8", "8")) }, "the count 8 after 9"},
		"an emptied list":    {func(p *program) { p.receive(nil) }, "the count 0 after 9"},
		"an unknown outcome": {func(p *program) { p.checkCount(10) }, ""},
		"a lost commit":      {func(p *program) { p.checkCount(8) }, "want 9 to 10"},
		"a refused commit":   {func(p *program) { p.checkCount(11) }, "want 9 to 10"},
	} {
		r := newTestRun(t)
		p := &program{l: r.load, copied: pair("9", "9")}
		p.counted.Store(9)
		p.maybeCounted.Store(1)
		c.act(p)
		if got := strings.Join(r.findings, "\n"); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s gave the findings %q, want %q", name, got, c.want)
		}
	}
}
