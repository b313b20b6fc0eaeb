package clitest

import "testing"

// A program is blamed for sharing its line with ^C only if it did not end the line.
func TestLateEchoIsNotBlamed(t *testing.T) {
	for _, test := range []struct {
		name, before, after string
		wantBlame           bool
	}{
		{"echo first", "", "^C\r\ninterrupted\r\n", false},
		{"line end first", "", "\r\n^Cinterrupted\r\n", false},
		{"line end first, at a question", "Create it? ", "\r\n^Cinterrupted\r\n", false},
		{"no line end", "", "^Cinterrupted\r\n", true},
		{"no line end, at a question", "Create it? ", "^Cinterrupted\r\n", true},
		{"no line end, below a message", "sending\r\n", "^Cinterrupted\r\n", true},
	} {
		term := &Terminal{output: []byte(test.before + test.after)}
		term.dropLateEcho(len(test.before))
		if got := blame.MatchString(term.Text()); got != test.wantBlame {
			t.Errorf("%s: the blame for %q is %v, want %v", test.name, term.Output(), got, test.wantBlame)
		}
	}
}
