package raftlog

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"testing"

	"todod/deploy/testseed"
	"todod/fsm/machine"
	"todod/server/nodeerr"
)

// A crash after any write of a vote leaves no term with the candidate of an earlier vote, and erases no vote.
func TestVoteAtEveryCrashPoint(t *testing.T) {
	dir, path := newLog(t, 3)

	// Vote twice, and copy the file after each write.
	var images [][]byte
	l, err := Open(dir, Options{NoSync: true, Step: func(string) {
		image, err := os.ReadFile(path)
		if err != nil {
			t.Error(err)
		}
		images = append(images, image)
	}})
	if err != nil {
		t.Fatal(err)
	}
	vote := func(term uint64, candidate string) error { // in the order of Raft's calls
		return errors.Join(l.SetUint64(termKey, term), l.SetUint64(voteTermKey, term), l.Set(voteKey, []byte(candidate)))
	}
	if err := errors.Join(vote(2, "n2"), vote(5, "n1"), l.Close()); err != nil {
		t.Fatal(err)
	}

	// Start from each copy. A vote writes the current term, then the candidate, and last the term of the vote.
	var got []string
	for _, image := range images {
		if err := os.WriteFile(path, image, 0o600); err != nil {
			t.Fatal(err)
		}
		l := openLog(t, dir)
		voted, _ := l.GetUint64(voteTermKey) // 0 and "" if there is none
		candidate, _ := l.Get(voteKey)
		got = append(got, fmt.Sprintf("term %d, vote %d %s", l.Term.Load(), voted, candidate))
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{
		"term 2, vote 0 ", "term 2, vote 0 ", "term 2, vote 2 n2",
		"term 5, vote 2 n2", "term 5, vote 2 n1", "term 5, vote 5 n1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// In format 2 a term and its vote take one write. The rows of format 1 stay, and count only while they are the newest.
func TestWholeVotes(t *testing.T) {
	dir, path := newLog(t, 3)
	var images [][]byte
	l, err := Open(dir, Options{NoSync: true, Step: func(string) {
		image, err := os.ReadFile(path)
		mustDo(t, err)
		images = append(images, image)
	}})
	mustDo(t, err)
	vote := func(term uint64, candidate string) error {
		return errors.Join(l.SetUint64(voteTermKey, term), l.Set(voteKey, []byte(candidate)))
	}
	mustDo(t, l.SetTermAndVote(2, []byte("n2")), vote(2, "n2"), l.RaiseFormat())
	mustDo(t, l.SetTermAndVote(3, []byte("n1")), vote(3, "n1"))
	mustDo(t, l.SetTerm(4), vote(4, "n3"))
	mustDo(t, l.SetTermAndVote(5, []byte("n1")))
	if l.VotedIn(5) {
		t.Error("the log reports a vote that Raft has not cast")
	}
	mustDo(t, vote(5, "n2"), l.Close())

	var got []string
	for _, image := range images {
		mustDo(t, os.WriteFile(path, image, 0o600))
		l := openLog(t, dir)
		term, candidate := l.CurrentVote()
		got = append(got, fmt.Sprint(term, " ", candidate))
		mustDo(t, l.Close())
	}
	want := []string{"2 ", "2 ", "2 n2", "2 n2", "3 n1", "4 ", "4 n3", "5 n1", "5 n2"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A flipped bit in the term or the vote, or in bolt's data around them, is found when the log is opened. No node returns
// to an old term or forgets its vote because of it.
func TestFlippedBitInHardState(t *testing.T) {
	dir, path := newLog(t, 3)
	storeTestVote(t, dir)
	whole, err := os.ReadFile(path)
	mustDo(t, err)

	// flip writes the file with one bit flipped. The log must be refused as damaged, or still hold the vote.
	refused := 0
	flip := func(at int, bit byte) {
		t.Helper()
		b := bytes.Clone(whole)
		b[at] ^= bit
		mustDo(t, os.WriteFile(path, b, 0o600))
		l, err := OpenReadOnly(dir)
		if err != nil {
			if !errors.Is(err, machine.ErrDamaged) {
				t.Fatalf("bit %#x of byte %d: %v", bit, at, err)
			}
			refused++
			return
		}
		defer l.Close()
		if !hasTestVote(l) {
			t.Errorf("bit %#x of byte %d: the term or the vote has changed", bit, at)
		}
	}

	// Flip a bit in each byte of each copy of a record. At least the flips in the current copy are refused.
	for _, key := range []string{string(termKey), string(voteTermKey), string(voteKey)} {
		recordLen := len(key) + 8 + crc32.Size // the key, a term and the checksum
		before, copies := refused, 0
		for at := 0; bytes.Contains(whole[at:], []byte(key)); at++ { // some are on pages of earlier transactions
			at += bytes.Index(whole[at:], []byte(key))
			copies++
			for i := range recordLen {
				flip(at+i, 1<<(i%8))
			}
		}
		if refused-before < recordLen {
			t.Errorf("of %s, which the file has %d times, %d flipped bits were found", key, copies, refused-before)
		}
	}

	const pageSize = 4096
	r := testseed.Rand(t, 2)
	for range 500 { // anywhere; every third flip is in a page header
		at := r.IntN(len(whole))
		if r.IntN(3) == 0 {
			at = at/pageSize*pageSize + r.IntN(256)
		}
		flip(at, 1<<r.IntN(8))
	}
	t.Logf("%d refused", refused)

	// Flip a bit of the transaction ID in each of bolt's two meta pages.
	const txIDOffset = 16 + 48
	for _, meta := range []int{0, pageSize} {
		before := refused
		flip(meta+txIDOffset, 1)
		if refused == before {
			t.Error("a damaged meta page was mistaken for an unfinished transaction")
		}
	}

	// Damage the current copy of the vote's term, and check the exit code of a start.
	before := refused
	for at := 0; refused == before; at++ { // until a flip hits the page that is in use
		next := bytes.Index(whole[at:], voteTermKey)
		if next < 0 {
			t.Fatal("no flipped bit of the vote was found")
		}
		at += next
		flip(at+len(voteTermKey)+3, 1)
	}
	_, err = Open(dir, Options{NoSync: true})
	if !errors.Is(err, machine.ErrDamaged) || Exit(err).Code != nodeerr.ExitUnknownEntry {
		t.Errorf("opened with %v", err)
	}
}

// A stored term must be eight bytes and a checksum that also covers its key.
func TestUnsealRefuses(t *testing.T) {
	for _, sealed := range []string{
		"", "1234567", "12345678", "12345678abcd",
		string(seal(voteKey, []byte("12345678"))),
		string(seal(termKey, []byte("123456789"))),
	} {
		if _, err := unseal(termKey, []byte(sealed)); !errors.Is(err, machine.ErrDamaged) {
			t.Errorf("a term of %q: %v", sealed, err)
		}
	}
}
