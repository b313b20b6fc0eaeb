package clientsession

import "testing"

// Numbers counts the commands of the current client session from 1, and knows the lowest number that is not done yet.
func TestNumbers(t *testing.T) {
	const earlier, session, later = 4, 5, 6 // IDs of sessions
	var n Numbers
	if _, _, ok := n.Next(); ok {
		t.Fatal("a number without a session")
	}

	n.Start(session)
	for want := uint64(1); want <= 4; want++ {
		if s, got, ok := n.Next(); !ok || s != session || got != want {
			t.Fatalf("took %d of session %d, want %d", got, s, want)
		}
	}

	n.Done(session, 2) // 1 is still open
	if n.Lowest() != 1 {
		t.Errorf("the lowest open number is %d, want 1", n.Lowest())
	}
	n.Start(session) // opened twice: the numbering continues
	n.Done(session, 1)
	if n.Lowest() != 3 {
		t.Errorf("the lowest open number is %d after 1 and 2 are done, want 3", n.Lowest())
	}

	n.End(earlier) // does not affect the current session
	if _, got, ok := n.Next(); !ok || got != 5 {
		t.Errorf("got the number %d, want 5", got)
	}
	n.End(session)
	if _, _, ok := n.Next(); ok {
		t.Error("a number of a closed session")
	}

	n.Start(later)
	n.Done(session, 3) // late: does not affect the new session
	if s, got, _ := n.Next(); s != later || got != 1 || n.Lowest() != 1 {
		t.Errorf("took %d of session %d, lowest %d", got, s, n.Lowest())
	}
}
