package change

import (
	"slices"
	"strings"

	"todod/cmd/internal/cli"
)

// attributeAdvice says, for each attribute of Taskwarrior and its usual short forms, how todo makes that change.
var attributeAdvice = func() map[string]string {
	byName := map[string]string{}
	for names, advice := range map[string]string{
		"due":                  "use --date DATE, or --no-date",
		"wait scheduled sched": "use --start DATE, or --clear start",
		"recur":                "use --repeat RULE, or --clear repeat",
		"until":                "use --repeat with an end, such as 'every week until 31 Jan'",
		"priority prio pri":    "use --priority N, or --clear priority",
		"project proj pro":     "use 'todo mv WHICH --to LIST', or --add-tag TAG",
		"depends dep":          "use --parent ID to make a subtask",
		"tags tag":             "use --tag TAG, or --clear tags",
		"description desc":     "use --title TITLE",
		"status end":           "use --done, or --done=false",
		"start":                "use --start DATE, or --clear start",
		"entry modified":       "leave it out, because todod sets that time",
	} {
		for name := range strings.FieldsSeq(names) {
			byName[name] = advice
		}
	}
	return byName
}()

// refuseAttributes fails if an argument begins with an attribute of Taskwarrior, such as project:work or due:, that would
// become a part of the title. An attribute later in a quoted phrase is meant as text.
func refuseAttributes(args []string, title string) error {
	titleWords := strings.Fields(title)
	for _, arg := range args {
		word, rest, _ := strings.Cut(arg, " ")
		name, value, hasColon := strings.Cut(word, ":")
		advice := attributeAdvice[strings.ToLower(name)]
		if !hasColon || advice == "" || !slices.Contains(titleWords, word) {
			continue
		}

		isHeading := value == "" && (rest != "" || name != strings.ToLower(name)) // as in "Project: new kitchen"
		if isHeading && len(titleWords) > 1 {
			continue
		}
		return cli.UsageError("%q is an attribute of Taskwarrior, and nothing was changed: %s", word, advice)
	}
	return nil
}
