package attempts

import (
	"fmt"
	"testing"
	"time"
)

var start = time.Date(2026, 12, 24, 12, 0, 0, 0, time.UTC)

// An account's name allows ten guesses of the password, followed by pauses that double up to 15 minutes. Count records
// an attempt, or returns the pause that must pass first.
func TestPausesGrow(t *testing.T) {
	var table Table
	now := start
	for i, want := range []time.Duration{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 8, 15, 15} {
		network := fmt.Sprint("10.0.0.", i) // another computer each time does not help
		pause := table.Count(now, Attempt{Name: "ann", Network: network})
		if pause != want*time.Minute {
			t.Fatalf("attempt %d: a pause of %s, want %d min", i+1, pause, want)
		}
		now = now.Add(pause)
		if pause > 0 && table.Count(now, Attempt{Name: "ann", Network: network}) != 0 {
			t.Fatalf("attempt %d is refused after its pause", i+1)
		}
	}

	// The pause affects neither another name nor a browser that Ann has used before.
	if table.Count(now, Attempt{Name: "eve", Network: "10.0.0.1"}) != 0 {
		t.Error("guessing the password of ann locks out eve")
	}
	own := Attempt{Name: "ann", Browser: "b1", Network: "10.0.0.1"}
	if table.Count(now, own) != 0 {
		t.Error("guessing the password of ann locks her out of her own browser")
	}

	// Her right password does not end the pause for others, but a day does.
	own.Right = true
	table.Count(now, own)
	if table.Count(now, Attempt{Name: "ann", Network: "10.0.0.99"}) == 0 {
		t.Error("ann signed in, and somebody else may guess again")
	}
	if pause := table.Count(now.Add(25*time.Hour), Attempt{Name: "ann", Network: "10.0.0.99"}); pause != 0 {
		t.Errorf("a day later there is still a pause of %s", pause)
	}
}

func TestSuccessResetsFailures(t *testing.T) {
	var table Table
	for i := range 100 { // far above a network's failure limit
		ann := Attempt{Name: "ann", Network: "10.0.0.1"}
		if pause := table.Count(start, ann); pause != 0 {
			t.Fatalf("sign-in %d waits for %s", i, pause)
		}
		ann.Right = true
		table.Count(start, ann)
	}
}

// A network may try 30 names an hour, and one every two minutes after that.
func TestLimitPerNetwork(t *testing.T) {
	var table Table
	try := func(after time.Duration, i int) time.Duration {
		return table.Count(start.Add(after), Attempt{Name: fmt.Sprint("name", i), Network: "2001:db8::/64"})
	}
	for i := range attemptsPerHour {
		if pause := try(0, i); pause != 0 {
			t.Fatalf("attempt %d: a pause of %s", i+1, pause)
		}
	}

	if pause := try(0, 100); pause != 2*time.Minute {
		t.Errorf("one more: a pause of %s, want 2 min", pause)
	}
	if pause := try(2*time.Minute, 101); pause != 0 {
		t.Errorf("two minutes later: a pause of %s", pause)
	}
	if pause := table.Count(start, Attempt{Name: "eve", Network: "10.0.0.1"}); pause != 0 {
		t.Errorf("another network: a pause of %s", pause)
	}
}

func TestTableIsBounded(t *testing.T) {
	var table Table
	for i := range 3 * maxRows {
		table.Count(start, Attempt{Name: fmt.Sprint(i), Network: fmt.Sprint(i % 2000)})
	}
	if len(table.rows) != maxRows || table.recent.Len() != maxRows {
		t.Errorf("%d rows, %d in order", len(table.rows), table.recent.Len())
	}
}
