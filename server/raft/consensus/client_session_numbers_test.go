package consensus

import "testing"

// sessionNumbers counts the commands of the current client session from 1, and knows the lowest number that is not done yet.
func TestSessionNumbers(t *testing.T) {
	const earlier, session, later = 4, 5, 6 // IDs of sessions
	var n sessionNumbers
	if _, _, ok := n.next(); ok {
		t.Fatal("a number without a session")
	}

	n.start(session)
	for want := uint64(1); want <= 4; want++ {
		if s, got, ok := n.next(); !ok || s != session || got != want {
			t.Fatalf("took %d of session %d, want %d", got, s, want)
		}
	}

	n.done(session, 2) // 1 is still open
	if n.lowest() != 1 {
		t.Errorf("the lowest open number is %d, want 1", n.lowest())
	}
	n.start(session) // opened twice: the numbering continues
	n.done(session, 1)
	if n.lowest() != 3 {
		t.Errorf("the lowest open number is %d after 1 and 2 are done, want 3", n.lowest())
	}

	n.end(earlier) // does not affect the current session
	if _, got, ok := n.next(); !ok || got != 5 {
		t.Errorf("got the number %d, want 5", got)
	}
	n.end(session)
	if _, _, ok := n.next(); ok {
		t.Error("a number of a closed session")
	}

	n.start(later)
	n.done(session, 3) // late: does not affect the new session
	if s, got, _ := n.next(); s != later || got != 1 || n.lowest() != 1 {
		t.Errorf("took %d of session %d, lowest %d", got, s, n.lowest())
	}
}
