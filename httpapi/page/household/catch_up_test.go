package household_test

import (
	"fmt"
	"slices"
	"testing"

	"todod/deploy/testseed"
)

// Eve adds and ticks offline. At her next start the link is cut, or the app is closed, after each number of requests in turn.
// The offline start after that shows her changes, and the node gets each once.
func TestInterruptedCatchUp(t *testing.T) {
	programs := build(t)
	for name, closes := range map[string]bool{"the link is cut": false, "the app is closed": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &story{t: t, programs: programs, dir: t.TempDir(), rand: testseed.Rand(t, 0)}
			s.moveIn()
			eve := s.people[1]
			s.do(eve, "putOnList", object{"name": s.unique("Item")})
			s.sent(eve)
			for requests := 1; s.interruptCatchUp(eve, requests, closes); requests++ {
			}
		})
	}
}

// interruptCatchUp reports whether the catch-up needed more than that many requests.
func (s *story) interruptCatchUp(p *person, requests int, closes bool) (wasCut bool) {
	s.note("%s: catches up with %d requests", p.name, requests)
	name := s.unique("Item")
	wantOnly := func(where string, rows []itemRow) {
		if !slices.EqualFunc(openItems(rows), []string{name}, func(r itemRow, title string) bool { return r.Title == title }) {
			s.fail("%s has %+v, want only %s to be open", where, rows, name)
		}
	}
	p.online = false
	s.wake()
	s.do(p, "buy", object{"id": openItems(s.do(p, "look", nil).Items)[0].ID})
	s.do(p, "putOnList", object{"name": name})
	s.closePage(p)

	p.online = true
	s.openPage(p, fmt.Sprint("REQUESTS=", requests), fmt.Sprint("CLOSES=", closes))
	s.waitFor(func() string {
		sees := s.do(p, "look", nil)
		wasCut = sees.Cut
		if wasCut || sees.Loaded && len(sees.Waiting) == 0 {
			return ""
		}
		return "the catch-up does not end"
	})
	s.closePage(p)

	p.online = false
	s.openPage(p)
	wantOnly("the offline start", s.do(p, "look", nil).Items)
	p.online = true
	s.wake()
	s.sent(p)
	var stored struct{ Entries []itemRow }
	s.call(s.people[0], "GET", "/v1/lists/shop/entries", nil, &stored)
	wantOnly("the node", stored.Entries)
	return wasCut
}
