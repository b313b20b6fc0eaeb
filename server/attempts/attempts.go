// Package attempts limits how often somebody may guess passwords.
package attempts

import (
	"container/list"
	"sync"
	"time"
)

const (
	free       = 10               // wrong passwords for a name before the first pause
	firstPause = time.Minute      // doubles with each further one
	maxPause   = 15 * time.Minute //
	forgotten  = 24 * time.Hour   // after so long without an attempt a name starts from zero
	hourly     = 30               // wrong passwords from a network in an hour
	maxRows    = 10_000           // the names, browsers and networks that are remembered
)

// Attempt is a sign-in with a password.
type Attempt struct {
	Name    string // a hash of the normalised name, whether or not there is such a person
	Browser string // a browser in which this person has signed in before, "" for others
	Network string // the IPv4 address or the IPv6 /64 that it came from
	Right   bool   // the password was right; set after it was checked
}

// Table counts sign-ins that failed. Its methods may be called concurrently.
//
// A browser that the person used before has a count of its own and no limit by network. So nobody can lock people out of their own
// browser by guessing their password elsewhere.
type Table struct {
	mu     sync.Mutex
	rows   map[string]*list.Element
	recent list.List // of *row, the most recently used first
}

type row struct {
	key    string
	failed int       // wrong passwords in a row
	last   time.Time // the last attempt
	until  time.Time // refuse attempts until then
	spent  time.Time // of a network: an attempt uses up a 30th of an hour, beginning here
}

// Count counts an attempt as failed before its password is checked, so that many at once do not get around the limit. If it
// returns a pause, the attempt is refused and not counted. Afterwards it is called again if the password was right.
func (t *Table) Count(now time.Time, a Attempt) (pause time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	who := t.row(a.person())
	if a.Right {
		t.takeBack(who, a)
		return 0
	}
	if now.Sub(who.last) > forgotten {
		who.failed = 0
	}
	if pause = who.until.Sub(now); pause > 0 {
		return pause
	}
	if a.Browser == "" {
		from := t.row("network " + a.Network)
		if from.spent.Before(now) {
			from.spent = now
		}
		spent := from.spent.Add(time.Hour / hourly)
		if pause = spent.Sub(now) - time.Hour; pause > 0 {
			return pause
		}
		from.spent = spent
	}
	who.last = now
	if who.failed++; who.failed >= free {
		who.until = now.Add(min(firstPause<<min(who.failed-free, 10), maxPause))
	}
	return 0
}

// takeBack takes back what Count counted, and forgets the earlier failures of this person.
func (t *Table) takeBack(who *row, a Attempt) {
	who.failed, who.until = 0, time.Time{}
	if a.Browser == "" {
		from := t.row("network " + a.Network)
		from.spent = from.spent.Add(-time.Hour / hourly)
	}
}

func (a *Attempt) person() string {
	if a.Browser != "" {
		return "browser " + a.Browser + " " + a.Name
	}
	return "name " + a.Name
}

// row returns a row and marks it as used. A new row takes the place of the one that was not used for the longest time.
func (t *Table) row(key string) *row {
	if at, ok := t.rows[key]; ok {
		t.recent.MoveToFront(at)
		return at.Value.(*row)
	}
	if t.rows == nil {
		t.rows = map[string]*list.Element{}
	}
	if len(t.rows) >= maxRows {
		delete(t.rows, t.recent.Remove(t.recent.Back()).(*row).key)
	}
	r := &row{key: key}
	t.rows[key] = t.recent.PushFront(r)
	return r
}
