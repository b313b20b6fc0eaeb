package clientsession

import "testing"

func TestNumbers(t *testing.T) {
	var n Numbers
	if _, _, ok := n.Next(); ok {
		t.Fatal("a number without a session")
	}
	n.Start(5)
	for want := uint64(1); want <= 4; want++ {
		if s, got, ok := n.Next(); !ok || s != 5 || got != want {
			t.Fatalf("took %d of session %d, want %d", got, s, want)
		}
	}
	n.Done(5, 2) // 1 is still open
	if n.Lowest() != 1 {
		t.Errorf("lowest %d", n.Lowest())
	}
	n.Start(5) // opened twice: the numbering continues
	n.Done(5, 1)
	if n.Lowest() != 3 {
		t.Errorf("lowest %d after 1 and 2 closed", n.Lowest())
	}
	n.End(4) // another session
	if _, got, ok := n.Next(); !ok || got != 5 {
		t.Errorf("took %d", got)
	}
	n.End(5)
	if _, _, ok := n.Next(); ok {
		t.Error("a number of a closed session")
	}
	n.Start(6)
	n.Done(5, 3) // late: does not affect the new session
	if s, got, _ := n.Next(); s != 6 || got != 1 || n.Lowest() != 1 {
		t.Errorf("took %d of session %d, lowest %d", got, s, n.Lowest())
	}
}
