package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/journal"
	"todod/httpapi/api"
)

// maxKept limits the lines that wait on one computer. Each change rewrites their file.
const maxKept = 1000

// keptLine is a line of 'todo add' that was typed while no node could be reached.
type keptLine struct {
	Number int      `json:"number"` // for 'todo kept discard'; never reused
	ID     string   `json:"id"`     // random; the uid of the to-do, unless --uid gave one
	For    identity `json:"for"`

	// What the user typed.
	List      string         `json:"list,omitempty"`       // from --list or the settings; "" if the first word may name it
	ListGiven bool           `json:"list_given,omitempty"` // it is from --list
	Words     []string       `json:"words"`
	Parsed    int            `json:"parsed"` // the words after this many stay in the title
	Flags     api.EntryPatch `json:"flags"`
	Typed     []string       `json:"typed,omitempty"`  // the flags, for display
	Repeat    *string        `json:"repeat,omitempty"` // --repeat, which depends on the date in the words
	Parent    string         `json:"parent,omitempty"` // --parent

	// When and where it was typed.
	At        time.Time `json:"at"`
	Zone      string    `json:"zone,omitempty"`
	DateOrder string    `json:"date_order,omitempty"`
	Lang      string    `json:"lang,omitempty"`

	// Request is saved before the first attempt and never changes. So every attempt has the same list and uid.
	Request    *addRequest `json:"request,omitempty"`
	Round      int         `json:"round,omitempty"`      // counts the retries after a refusal, which need a new idempotency key
	Unanswered int         `json:"unanswered,omitempty"` // attempts that may have stored it
	FirstSent  time.Time   `json:"first_sent,omitzero"`  // when the oldest of those began
	Refused    string      `json:"refused,omitempty"`    // why only 'todo kept send' sends it
}

// keptLines is the content of the file of kept lines.
type keptLines struct {
	Last  int        `json:"last"` // the highest number so far
	Lines []keptLine `json:"lines"`
}

// stateFile returns the path of a file beside the journal, or "" without a home folder.
func (a *app) stateFile(name string) string {
	return cli.XDG(a.env, "XDG_STATE_HOME", ".local/state", name)
}

func (a *app) keptFile() string { return a.stateFile("kept.json") }

// readKept returns the kept lines, oldest first.
func (a *app) readKept() ([]keptLine, error) {
	kept, err := readState[keptLines](a.keptFile())
	return kept.Lines, err
}

// changeKept changes one line and returns it as it is saved. ok is false if another terminal has sent or discarded it.
func (a *app) changeKept(id string, change func(*keptLine)) (line keptLine, ok bool, err error) {
	saved, err := updateState(a.keptFile(), func(kept *keptLines) error {
		for i := range kept.Lines {
			if kept.Lines[i].ID == id {
				change(&kept.Lines[i])
			}
		}
		return nil
	})
	i := slices.IndexFunc(saved.Lines, func(l keptLine) bool { return l.ID == id })
	if err != nil || i < 0 {
		return line, false, err
	}
	return saved.Lines[i], true, nil
}

// removeKept removes the lines that match, and returns them.
func (a *app) removeKept(matches func(keptLine) bool) (removed []keptLine, err error) {
	_, err = updateState(a.keptFile(), func(kept *keptLines) error {
		kept.Lines = slices.DeleteFunc(kept.Lines, func(l keptLine) bool {
			if matches(l) {
				removed = append(removed, l)
			}
			return matches(l)
		})
		return nil
	})
	return removed, err
}

// readState reads a JSON file. A missing file is the zero value.
func readState[T any](file string) (state T, err error) {
	content, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return state, nil
	}
	if err != nil {
		return state, err
	}
	if json.Unmarshal(content, &state) != nil {
		return state, fmt.Errorf("%s is damaged, so repair or remove it", file)
	}
	return state, nil
}

// updateState changes a JSON file under a lock, and returns its content as any other process would read it.
// The file is on the disk when updateState returns, and only its owner can read it.
func updateState[T any](file string, change func(*T) error) (state T, err error) {
	lock, err := journal.Lock(file)
	if err != nil {
		return state, err
	}
	defer lock.Close()
	if state, err = readState[T](file); err != nil {
		return state, err
	}
	if err := change(&state); err != nil {
		return state, err
	}
	if err := cli.SaveFile(file, func(w io.Writer) error { return json.NewEncoder(w).Encode(state) }); err != nil {
		return state, err
	}
	return readState[T](file)
}
