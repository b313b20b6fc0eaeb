package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// minSteps is the smallest number of steps that are worth a list.
const minSteps = 3

var (
	// stepCommand matches a quoted command of todod that does something, unlike one that prints its help.
	stepCommand = regexp.MustCompile(`'(?:sudo )?todod (?:[^' ]+ )*(?:[^' -][^' ]*|--[^h][^' ]*)'`)
	// sentenceEnd matches a full stop, and the capital letter of the next sentence.
	sentenceEnd = regexp.MustCompile(`\. [A-Z]`)
	// programPrefix matches the beginning of an error.
	programPrefix = regexp.MustCompile(`^todod?: `)
	// aside matches a sentence that offers another way, or that CloseAdvice has added.
	aside = regexp.MustCompile(`^To |^For this node, | instead\b`)
	// purpose matches the words before the steps in "To join again, run ..." and in "restore it, or run ...".
	purpose = regexp.MustCompile(`^To [^,']*, |^[^']*, or `)
	// condition matches a word on which the rest of its sentence depends.
	condition = regexp.MustCompile(`(?i)^to |\b(if|otherwise|or|unless|once)\b`)
	// nextStep matches the comma before a further step within a sentence. Its group is the step's beginning.
	nextStep = regexp.MustCompile(`, (?:and )?(then |run '|start )`)
	// firstWord matches the words with which a step begins in the middle of a sentence. A node's ID keeps its case.
	firstWord = regexp.MustCompile(`^(both|check|copy|first|if|put|restore|run|start|stop|then) `)
)

// NumberSteps gives a numbered line to each step of an operator's advice. Nodes word their advice as one line, and that
// is what scripts get, so use it only for a terminal. A line with fewer than two commands of todod stays as it is.
func NumberSteps(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if len(stepCommand.FindAllString(line, 2)) == 2 {
			lines[i] = numberLine(line)
		}
	}
	return strings.Join(lines, "\n")
}

// numberLine splits advice into its reason, its numbered steps, and the remarks after them.
func numberLine(line string) string {
	start := startOfSteps(line)
	reason := line[:start]
	all := Sentences(line[start:])

	count := 0 // of the sentences up to the last step
	for i, sentence := range all {
		if stepCommand.MatchString(sentence) && (count == 0 || !aside.MatchString(sentence)) {
			count = i + 1
		}
	}
	if words := purpose.FindString(all[0]); count == 1 && words != "" { // all steps serve that purpose
		reason += strings.TrimRight(words, ", ") + ":"
		all[0] = all[0][len(words):]
	}

	var steps []string
	for _, sentence := range all[:count] {
		steps = append(steps, stepsOf(sentence)...)
	}
	if len(steps) < minSteps {
		return line
	}
	parts := []string{strings.TrimSpace(reason), Numbered(steps), strings.Join(all[count:], " ")}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "\n")
}

// startOfSteps returns where the steps of a line begin: after the last colon that continues a sentence before the first
// command, or else with the sentence of that command.
func startOfSteps(line string) int {
	prefix := len(programPrefix.FindString(line))
	before := line[:stepCommand.FindStringIndex(line)[0]]
	for i := len(before) - 1; i >= prefix+2; i-- {
		if before[i-2:i] == ": " && before[i] >= 'a' && before[i] <= 'z' {
			return i
		}
	}
	if ends := sentenceEnd.FindAllStringIndex(before, -1); ends != nil {
		return ends[len(ends)-1][1] - 1
	}
	return prefix
}

// Sentences splits a line after each full stop that a capital letter follows.
func Sentences(line string) (sentences []string) {
	start := 0
	for _, end := range sentenceEnd.FindAllStringIndex(line, -1) {
		sentences = append(sentences, line[start:end[0]+1])
		start = end[1] - 1
	}
	return append(sentences, line[start:])
}

// stepsOf splits a sentence such as "run A, then B, and start C". A sentence with a condition stays whole, because a step
// on a line of its own would seem to hold without it.
func stepsOf(sentence string) (steps []string) {
	if condition.MatchString(sentence) {
		return []string{sentence}
	}
	start := 0
	for _, match := range nextStep.FindAllStringSubmatchIndex(sentence, -1) {
		steps = append(steps, sentence[start:match[0]])
		start = match[2]
	}
	return append(steps, sentence[start:])
}

// Numbered returns a numbered sentence for each step, without a line feed after the last.
func Numbered(steps []string) string {
	var lines []string
	for i, step := range steps {
		if firstWord.MatchString(step) {
			step = strings.ToUpper(step[:1]) + step[1:]
		}
		lines = append(lines, fmt.Sprintf("%d. %s.", i+1, strings.TrimSuffix(step, ".")))
	}
	return strings.Join(lines, "\n")
}
