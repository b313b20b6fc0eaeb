// Package advice formats the steps that a message asks an operator to take.
//
// A message is one line, so that it passes unchanged through errors, logs, pipes and HTTP: a reason, a colon, and Steps.
// Only a terminal gets a line for each step.
package advice

import (
	"fmt"
	"strings"
)

// Steps are sentences without their last full stop. Each names the machine that it is for.
//
// They end their message. So a condition for all of them, or another way, belongs in the reason before them.
type Steps []string

// String returns the steps on one line, as in "(1) Stop n1. (2) Start n2."
func (s Steps) String() string {
	var numbered []string
	for i, step := range s {
		numbered = append(numbered, mark(i+1)+step+".")
	}
	return strings.Join(numbered, " ")
}

// List returns a numbered line for each step, without a line feed after the last.
func (s Steps) List() string {
	var lines []string
	for i, step := range s {
		lines = append(lines, fmt.Sprintf("%d. %s.", i+1, step))
	}
	return strings.Join(lines, "\n")
}

func mark(number int) string { return fmt.Sprintf("(%d) ", number) }

// Unfold replaces Steps.String with Steps.List in each line of a text. It reads only the numbers, and changes no word.
func Unfold(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if reason, steps := split(line); len(steps) > 1 {
			lines[i] = reason + ":\n" + steps.List()
		}
	}
	return strings.Join(lines, "\n")
}

// split returns the reason and the steps of a message.
func split(line string) (reason string, steps Steps) {
	reason, rest, hasNext := strings.Cut(strings.TrimSuffix(line, "."), ": "+mark(1))
	for hasNext {
		var step string
		step, rest, hasNext = strings.Cut(rest, ". "+mark(len(steps)+2))
		steps = append(steps, step)
	}
	return reason, steps
}
