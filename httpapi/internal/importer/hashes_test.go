package importer

import (
	"slices"
	"testing"

	"todod/fsm/todo"
)

// Without a hash, a second import would overwrite what somebody has edited in todod.
func TestEveryFieldHasAHash(t *testing.T) {
	for _, row := range todo.FieldTable {
		hashed := slices.ContainsFunc(fields, func(f field) bool { return f.set&row.Set != 0 })
		if !hashed && !row.DAV && row.Set != todo.FieldUID {
			t.Errorf("%s has no hash: add it to fields in httpapi/internal/importer/hashes.go", row.Name)
		}
	}
}

func TestEachHashHasItsOwnLetter(t *testing.T) {
	taken := []byte{headingLetter, readerLetter, wordsLetter, correctedLetter, sourceLetter,
		exportLetter, exportTimeLetter, exportMillisLetter}
	for _, f := range fields {
		if f.letter < 'a' || f.letter > 'z' || slices.Contains(taken, f.letter) {
			t.Errorf("%s cannot have the letter %c: choose a small letter other than those in %q", f.name, f.letter, taken)
		}
		taken = append(taken, f.letter)
	}
}
