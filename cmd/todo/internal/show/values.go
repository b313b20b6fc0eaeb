package show

import (
	"errors"

	"todod/httpapi/api"
)

// ErrDescribedValue is the error of CheckEditableNotes.
var ErrDescribedValue = errors.New("the notes only describe a binary or large value, so they cannot be edited: " +
	"'todo put' replaces the value")

// CheckEditableNotes refuses an edit of notes that only describe a value. The edited line would replace the value.
func CheckEditableNotes(e api.Entry) error {
	if e.Bytes != nil {
		return ErrDescribedValue
	}
	return nil
}
