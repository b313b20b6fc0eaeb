package synonyms

import (
	"testing"

	"todod/httpapi/text/filter"
)

func TestTranslateFilter(t *testing.T) {
	for text, want := range map[string]string{
		"+shop -later @home":                "#shop !#later #home",
		"(rent OR tax) and not +OVERDUE":    "(rent | tax) & !overdue",
		"due.before:friday due.after:now":   "due<friday due>today",
		"due.by:3d due.any: wait.none:":     "due<=today+3d has:due no:start",
		"status:pending pri:H /milk/":       "open priority:1 milk",
		"description.has:rye end.after:eow": "title:rye completed>sunday",
		"-TAGGED recur:weekly":              "!has:tag has:repeat",
	} {
		got, found, unknown := translateFilter(text)
		if _, err := filter.Parse(got); got != want || len(found) == 0 || unknown != nil || err != nil {
			t.Errorf("%s: got %s, want %s; found %q, unknown %q, %v", text, got, want, found, unknown, err)
		}
	}
	for _, text := range []string{`"salt and pepper" | #"+t"`, "due<today + 7 & !done", "due:today-1 due: friday", "tags:a tag:b priority:3 title:or", "ann@example.org +49171 c++"} {
		if _, found, unknown := translateFilter(text); found != nil || unknown != nil {
			t.Errorf("%s is a filter, but got a hint about %q and %q", text, found, unknown)
		}
	}
	for _, text := range []string{"project:home", "+BLOCKED", "status:deleted", "description.startswith:a"} {
		if _, _, unknown := translateFilter(text); len(unknown) != 1 {
			t.Errorf("%s gets no hint", text)
		}
	}
}
