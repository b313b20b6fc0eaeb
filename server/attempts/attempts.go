// Package attempts rate-limits password sign-ins.
package attempts

import (
	"container/list"
	"sync"
	"time"
)

const (
	freeAttempts    = 10               // wrong passwords for a name before the first pause
	firstPause      = time.Minute      // doubles with each further failure
	maxPause        = 15 * time.Minute //
	resetAfter      = 24 * time.Hour   // idle time after which a name's count resets
	attemptsPerHour = 30               // wrong passwords from a network in an hour
	maxRows         = 10_000           // the names, browsers and networks that are remembered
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
// A browser that the person has used before has a separate count and no network limit. An attacker therefore cannot lock people
// out of their own browser by guessing their password elsewhere.
type Table struct {
	mu     sync.Mutex
	rows   map[string]*list.Element
	recent list.List // of *row, the most recently used first
}

type row struct {
	key          string
	failed       int       // wrong passwords in a row
	lastAttempt  time.Time // the last attempt
	refusedUntil time.Time // refuse attempts until then
	spentUntil   time.Time // for a network: the budget is used up to this time; each attempt adds 2 minutes
}

// Count counts an attempt as failed before its password is checked, so that concurrent attempts cannot bypass the limit. If it
// returns a pause, the attempt is refused and not counted. Call Count again if the password was right.
func (t *Table) Count(now time.Time, attempt Attempt) (pause time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()

	person := t.row(attempt.person())
	if attempt.Right {
		t.recordSuccess(person, attempt)
		return 0
	}

	if now.Sub(person.lastAttempt) > resetAfter {
		person.failed = 0
	}
	if pause = person.refusedUntil.Sub(now); pause > 0 {
		return pause
	}

	if attempt.Browser == "" {
		// An unknown browser also spends its network's budget, which may run up to an hour ahead of now.
		network := t.row("network " + attempt.Network)
		if network.spentUntil.Before(now) {
			network.spentUntil = now
		}
		spentUntil := network.spentUntil.Add(time.Hour / attemptsPerHour)
		if pause = spentUntil.Sub(now) - time.Hour; pause > 0 {
			return pause
		}
		network.spentUntil = spentUntil
	}

	person.lastAttempt = now
	person.failed++
	if person.failed >= freeAttempts {
		doublings := min(person.failed-freeAttempts, 10) // the limit prevents an overflow
		person.refusedUntil = now.Add(min(firstPause<<doublings, maxPause))
	}
	return 0
}

// recordSuccess uncounts a successful attempt and resets the person's failures.
func (t *Table) recordSuccess(person *row, a Attempt) {
	person.failed, person.refusedUntil = 0, time.Time{}
	if a.Browser == "" {
		network := t.row("network " + a.Network)
		network.spentUntil = network.spentUntil.Add(-time.Hour / attemptsPerHour)
	}
}

func (a *Attempt) person() string {
	if a.Browser != "" {
		return "browser " + a.Browser + " " + a.Name
	}
	return "name " + a.Name
}

// row returns a row and marks it as used. A new row evicts the least recently used row if the table is full.
func (t *Table) row(key string) *row {
	if element, ok := t.rows[key]; ok {
		t.recent.MoveToFront(element)
		return element.Value.(*row)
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
